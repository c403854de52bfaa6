using Moldau.Client;
using Moldau.Client.Security;
using Moldau.Protocol;

namespace Moldau.Web.Visitors;

/// <summary>Represents what an identity provider has given.</summary>
/// <param name="Access">The access token.</param>
/// <param name="Refresh">The token for which the provider gives the next access token; null if there is none.</param>
internal sealed record GrantedTokens(OAuthToken Access, string? Refresh);

/// <summary>
/// Provides the access tokens of one login to its clients and its checks. Each check so uses the refresh token, which the provider refuses
/// once it has disabled the user or ended the session. Thread-safe.
/// </summary>
/// <param name="first">What the login has brought.</param>
/// <param name="refresh">Asks the provider for the next ones.</param>
/// <param name="time">The clock.</param>
internal sealed class TokenSource(GrantedTokens first, Func<string, Task<GrantedTokens>> refresh, TimeProvider time)
{
    private readonly Lock gate = new();
    private GrantedTokens last = first;
    private Task<OAuthToken>? request;

    /// <summary>Gets the first token.</summary>
    public OAuthToken First { get; } = first.Access;

    /// <summary>Returns the first token, then a new one at each call. Without a refresh token, the first until it expires.</summary>
    /// <exception cref="KafkaException">The login cannot be extended.</exception>
    /// <exception cref="IOException">The provider does not answer.</exception>
    public Task<OAuthToken> NextAsync(CancellationToken cancellation)
    {
        // Callers share a request, and do not cancel it: a provider may accept each refresh token only once.
        lock (gate)
        {
            if (request is not { IsCompleted: false })
                request = request is null ? Task.FromResult(First) : RefreshAsync();
            return request.WaitAsync(cancellation);
        }
    }

    private async Task<OAuthToken> RefreshAsync()
    {
        if (last.Refresh is not { } token)
            return time.GetUtcNow() < First.ExpiresAt ? First : throw Ended("its access token has expired");
        try
        {
            GrantedTokens next = await refresh(token);
            last = next with { Refresh = next.Refresh ?? token };
            return last.Access;
        }
        catch (PageException e)
        {
            throw e.Status == 403 ? Ended(e.Message) : new IOException(e.Message, e);
        }
    }

    private static KafkaException Ended(string reason) => new(ErrorCode.SaslAuthenticationFailed, $"this login has ended: {reason}");
}
