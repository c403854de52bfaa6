using System.Security.Cryptography;
using System.Text;
using Moldau.Client.Security;
using Moldau.Http;
using Moldau.Security.Sasl;
using Moldau.Security.Sasl.OAuth;

namespace Moldau.Web.Visitors;

/// <summary>Represents the login that a program sends with a request, in the header Authorization.</summary>
/// <param name="Id">The same for the same login, which cannot be read from it.</param>
/// <param name="User">The name of the user, as far as it is known.</param>
/// <param name="Identify">Adds the login to the options of a client.</param>
/// <param name="ExpiresAt">When its access token expires; null if it has none, or that cannot be read.</param>
internal sealed record SentLogin(string Id, string User, Func<SaslOptions, SaslOptions> Identify, DateTimeOffset? ExpiresAt)
{
    private const string Basic = "Basic ",
        Bearer = "Bearer ";

    // What the client is told about a token that only the identity provider can read. The client then asks for it again.
    private static readonly TimeSpan UnknownLifetime = TimeSpan.FromHours(1);

    /// <summary>Reads the login of a request. Returns null if it has none.</summary>
    /// <exception cref="PageException">The header is damaged, or its token has expired.</exception>
    public static SentLogin? Read(HttpRequest request, TimeProvider time)
    {
        if (request.Header("authorization") is not { } header)
            return null;
        // No cookie has a semicolon, so that passwords cannot be tried with cookies, which have no pause after a failure.
        string id = $";{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(header)))}";
        return header.StartsWith(Basic, StringComparison.OrdinalIgnoreCase) ? ReadPassword(id, header[Basic.Length..])
            : header.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase) ? ReadToken(id, header[Bearer.Length..].Trim(), time)
            : null;
    }

    /// <summary>
    /// Returns whether a mechanism checks a password. The others can ignore it, and log in with the server's own ticket or token.
    /// </summary>
    public static bool ChecksPasswords(string mechanism) =>
        mechanism is SaslMechanisms.Plain or SaslMechanisms.ScramSha256 or SaslMechanisms.ScramSha512;

    /// <summary>Returns what adds a name and a password to the options of a client, or throws if they would not be checked.</summary>
    public static Func<SaslOptions, SaslOptions> WithPassword(string user, string password) =>
        sasl =>
        {
            if (!ChecksPasswords(sasl.Mechanism))
                throw new PageException(403, "The cluster takes no passwords here, only access tokens.");
            return sasl with { UserName = user, Password = password, JaasConfig = null };
        };

    private static SentLogin ReadPassword(string id, string encoded)
    {
        byte[] pair = new byte[encoded.Length];
        if (!Convert.TryFromBase64String(encoded, pair, out int length))
            throw new PageException(400, "The header Authorization is damaged.");
        string text = Encoding.UTF8.GetString(pair, 0, length);
        int colon = text.IndexOf(':', StringComparison.Ordinal);
        if (colon <= 0)
            throw new PageException(400, "The header Authorization has no user.");
        return new SentLogin(id, text[..colon], WithPassword(text[..colon], text[(colon + 1)..]), ExpiresAt: null);
    }

    private static SentLogin ReadToken(string id, string token, TimeProvider time)
    {
        if (token.Length == 0 || !token.All(static letter => letter is > ' ' and <= '~'))
            throw new PageException(400, "The header Authorization is damaged.");
        DateTimeOffset? expiresAt = TokenClaims.ExpiryOf(token) is { } expiry
            ? DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(expiry, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()))
            : null;
        if (expiresAt <= time.GetUtcNow())
            throw new PageException(403, "The access token has expired.");
        Task<OAuthToken> Provide(CancellationToken _) =>
            Task.FromResult(new OAuthToken(token, expiresAt ?? time.GetUtcNow() + UnknownLifetime));
        return new SentLogin(
            id,
            TokenClaims.TextOf(token, "sub") ?? "the user of the token",
            sasl => sasl with { Mechanism = SaslMechanisms.OAuthBearer, JaasConfig = null, TokenProvider = Provide },
            expiresAt
        );
    }
}
