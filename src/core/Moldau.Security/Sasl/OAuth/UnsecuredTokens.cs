using System.Globalization;
using System.Text.Json;
using Moldau.Security.Sasl.Jaas;

namespace Moldau.Security.Sasl.OAuth;

/// <summary>
/// Validates tokens without a signature, as Kafka's default handler does. Anyone can log in as anyone with them: they are for tests and
/// development. The options of the login module begin with <c>unsecuredValidator</c>.
/// </summary>
/// <param name="login">The login module.</param>
public sealed class UnsecuredTokens(JaasEntry? login)
{
    private const string Prefix = "unsecuredValidator";

    private readonly string principalClaim = Text(login, "PrincipalClaimName") ?? "sub",
        scopeClaim = Text(login, "ScopeClaimName") ?? "scope";
    private readonly string[] requiredScopes = Text(login, "RequiredScope")?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [];
    private readonly long skewMs = long.TryParse(
        Text(login, "AllowableClockSkewMs"),
        NumberStyles.None,
        CultureInfo.InvariantCulture,
        out long skew
    )
        ? skew
        : 0;

    /// <summary>Validates a token.</summary>
    /// <param name="token">The token.</param>
    /// <param name="nowMs">The time, in milliseconds since the Unix epoch.</param>
    public TokenVerdict Validate(string token, long nowMs)
    {
        if (token.Split('.') is not [var head, var payload, ""])
            return TokenVerdict.Refuse(
                "the token is not an unsecured JSON Web Token; for signed ones, set sasl.oauthbearer.jwks.endpoint.url"
            );
        using JsonDocument? header = TokenClaims.Parse(head),
            claims = TokenClaims.Parse(payload);
        if (
            header is null
            || claims is null
            || !header.RootElement.TryGetProperty("alg", out JsonElement algorithm)
            || algorithm.ValueKind != JsonValueKind.String
            || algorithm.GetString() != "none"
        )
            return TokenVerdict.Refuse("the token is malformed");
        JsonElement root = claims.RootElement;
        if (
            !root.TryGetProperty(principalClaim, out JsonElement principal)
            || principal.ValueKind != JsonValueKind.String
            || principal.GetString() is not { Length: > 0 } name
        )
            return TokenVerdict.Refuse($"the token has no claim {principalClaim}");
        if (TokenClaims.Time(root, "exp") is not { } expiry)
            return TokenVerdict.Refuse("the token has no expiry time");
        if (expiry + skewMs <= nowMs)
            return TokenVerdict.RefuseOpenly($"the token has expired {(nowMs - expiry) / 1000} s ago");
        if (TokenClaims.Time(root, "iat") is { } issued && issued - skewMs > nowMs)
            return TokenVerdict.RefuseOpenly($"the token was issued {(issued - nowMs) / 1000} s in the future: check the clocks");
        string[] scopes = Scopes(root);
        return requiredScopes.FirstOrDefault(scope => !scopes.Contains(scope, StringComparer.Ordinal)) is { } missing
            ? TokenVerdict.Refuse($"the token lacks the scope {missing}") with
            {
                MissingScope = string.Join(' ', requiredScopes),
            }
            : new TokenVerdict(new SaslLogin(name) { ExpiresAtMs = expiry }, null);
    }

    private string[] Scopes(JsonElement claims)
    {
        if (!claims.TryGetProperty(scopeClaim, out JsonElement scope))
            return [];
        if (scope.ValueKind == JsonValueKind.String)
            return scope.GetString()!.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return scope.ValueKind == JsonValueKind.Array
            ?
            [
                .. scope
                    .EnumerateArray()
                    .Where(static item => item.ValueKind == JsonValueKind.String)
                    .Select(static item => item.GetString()!),
            ]
            : [];
    }

    private static string? Text(JaasEntry? login, string name) =>
        login?.Option(Prefix + name)?.Trim() is { Length: > 0 } text ? text : null;
}
