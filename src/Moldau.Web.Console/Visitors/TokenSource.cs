using Moldau.Client;
using Moldau.Client.Security;
using Moldau.Protocol;

namespace Moldau.Web.Visitors;

/// <summary>Represents what an identity provider has given.</summary>
/// <param name="Access">The access token.</param>
/// <param name="Refresh">The token for which the provider gives the next access token; null if there is none.</param>
internal sealed record GrantedTokens(OAuthToken Access, string? Refresh);

/// <summary>Provides the access tokens of one login. The client asks for them one at a time.</summary>
/// <param name="first">What the login has brought.</param>
/// <param name="refresh">Asks the provider for the next ones.</param>
internal sealed class TokenSource(GrantedTokens first, Func<string, CancellationToken, Task<GrantedTokens>> refresh)
{
    private GrantedTokens last = first;
    private bool isFirstTaken;

    /// <summary>Gets the first token.</summary>
    public OAuthToken First { get; } = first.Access;

    /// <summary>Returns the first token, and then another one at each call.</summary>
    /// <exception cref="KafkaException">The login cannot be extended.</exception>
    public async Task<OAuthToken> NextAsync(CancellationToken cancellation)
    {
        if (!isFirstTaken)
        {
            isFirstTaken = true;
            return First;
        }

        if (last.Refresh is not { } token)
            throw new KafkaException(ErrorCode.SaslAuthenticationFailed, "this login has ended; log out, and log in again");
        GrantedTokens next = await refresh(token, cancellation);
        last = next with { Refresh = next.Refresh ?? token };
        return last.Access;
    }
}
