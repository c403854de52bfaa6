using System.Text.Json;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Moldau.Broker.Configuration;
using Moldau.Security.Sasl;
using Moldau.Security.Sasl.OAuth;

namespace Moldau.Broker.Requests.Authentication.OAuth;

/// <summary>
/// Validates signed access tokens: signature, issuer, audience and lifetime. Blocking, because it may fetch the keys of the issuer.
/// </summary>
/// <param name="options">The rules.</param>
/// <param name="time">The clock.</param>
/// <param name="previous">The validation with the previous rules, whose keys are kept if they are from the same place: their issuer may
/// be out of reach now.</param>
internal sealed class SignedTokens(SaslTokenOptions options, TimeProvider time, SignedTokens? previous = null)
{
    private readonly JsonWebTokenHandler handler = new() { MapInboundClaims = false };
    private readonly IssuerKeys keys =
        previous?.Options.Keys.OriginalString == options.Keys.OriginalString ? previous.keys : new IssuerKeys(options.Keys, time);

    /// <summary>Gets the rules.</summary>
    public SaslTokenOptions Options { get; } = options;

    public TokenVerdict Validate(string token)
    {
        if (!handler.CanReadToken(token))
            return TokenVerdict.Refuse("the token is no JSON Web Token");
        JsonWebToken parsed;
        try
        {
            parsed = handler.ReadJsonWebToken(token);
        }
        catch (Exception malformed) when (malformed is ArgumentException or SecurityTokenException)
        {
            return TokenVerdict.Refuse("the token is malformed");
        }

        KeySet known = keys.Get(parsed.Kid is { Length: > 0 } id ? id : null, Options);
        if (known.IsEmpty && keys.Failure is { } failure)
            return TokenVerdict.Refuse(failure);
        if (Outdated(parsed) is { } reason)
            return TokenVerdict.RefuseOpenly(reason);
        if (Verify(parsed, known) is { } invalid)
            return Refuse(invalid, parsed, known);
        if (ScopeProblem(parsed) is { } problem)
            return TokenVerdict.Refuse(problem);
        return parsed.TryGetPayloadValue(Options.SubjectClaim, out string? subject) && subject?.Trim() is { Length: > 0 } name
            ? new TokenVerdict(new SaslLogin(name) { ExpiresAtMs = new DateTimeOffset(parsed.ValidTo).ToUnixTimeMilliseconds() }, null)
            : TokenVerdict.Refuse($"the token has no claim {Options.SubjectClaim}");
    }

    /// <summary>Reads the keys if that is due. Returns what is wrong with them, and whether there are any; null if nothing is.</summary>
    public (string Reason, bool HasKeys)? CheckKeys()
    {
        KeySet known = keys.Get(null, Options);
        return keys.Failure is { } failure ? (failure, !known.IsEmpty) : null;
    }

    // Returns what is wrong with the signature, the issuer or the audience; null if nothing is.
    private Exception? Verify(JsonWebToken token, KeySet known)
    {
        TokenValidationParameters rules = Rules(known.Standard);
        if (EdwardsSignatures.IsAlgorithm(token.Alg))
        {
            JsonWebKey[] candidates = [.. known.Edwards.Where(key => token.Kid is not { Length: > 0 } id || key.Kid == id)];
            if (candidates.Length == 0)
                return new SecurityTokenSignatureKeyNotFoundException();
            if (token.IsEncrypted || !candidates.Any(key => EdwardsSignatures.Verify(token, key)))
                return new SecurityTokenInvalidSignatureException();
            rules.SignatureValidator = (_, _) => token;
        }

        // Completes at once: the keys are given.
        TokenValidationResult result = handler.ValidateTokenAsync(token, rules).GetAwaiter().GetResult();
        return result.IsValid ? null : result.Exception ?? new SecurityTokenException();
    }

    // As in Kafka, a string is one scope, also with spaces, and scopes grant nothing.
    private string? ScopeProblem(JsonWebToken token)
    {
        using JsonDocument claims = JsonDocument.Parse(Base64UrlEncoder.DecodeBytes(token.EncodedPayload));
        if (!claims.RootElement.TryGetProperty(Options.ScopeClaim, out JsonElement scope))
            return null;
        JsonElement[] scopes = scope.ValueKind switch
        {
            JsonValueKind.String => [scope],
            JsonValueKind.Array => [.. scope.EnumerateArray()],
            _ => [],
        };
        string[] names = [.. scopes.Select(static item => item.ValueKind == JsonValueKind.String ? item.GetString()!.Trim() : "")];
        return names.Contains("") || names.Distinct(StringComparer.Ordinal).Count() < names.Length
            ? $"the claim {Options.ScopeClaim} of the token has empty or repeated scopes"
            : null;
    }

    private TokenValidationParameters Rules(IList<SecurityKey> known) =>
        new()
        {
            IssuerSigningKeys = known,
            // That would check the dates of a key's x5c certificate. As in Kafka, a key counts while its issuer publishes it.
            ValidateIssuerSigningKey = false,
            RequireSignedTokens = true,
            ValidIssuer = Options.Issuer,
            ValidateIssuer = Options.Issuer is not null,
            ValidAudiences = Options.Audiences,
            ValidateAudience = Options.Audiences.Count > 0,
            // Checked with the clock of the node.
            ValidateLifetime = false,
        };

    // Null if the token is valid now.
    private string? Outdated(JsonWebToken token)
    {
        if (token.ValidTo == DateTime.MinValue || token.IssuedAt == DateTime.MinValue)
            return "the token has no expiry time or no time of issue";
        DateTime now = time.GetUtcNow().UtcDateTime;
        // The skew is applied to the present only: a stranger chooses the other times, which may be the last or first that can be
        // represented.
        if (token.ValidTo <= now - Options.ClockSkew)
            return $"the token has expired {(now - token.ValidTo).TotalSeconds:0} s ago; if it is new, check the clocks of node and issuer";
        DateTime from = token.ValidFrom > token.IssuedAt ? token.ValidFrom : token.IssuedAt;
        return from > now + Options.ClockSkew
            ? $"the token is valid only in {(from - now).TotalSeconds:0} s: check the clocks of node and issuer"
            : null;
    }

    // The library's own messages are long, and hide what the operator needs.
    private TokenVerdict Refuse(Exception failure, JsonWebToken token, KeySet known) =>
        failure switch
        {
            SecurityTokenSignatureKeyNotFoundException when known.Find(token.Kid) is { } key => TokenVerdict.RefuseOpenly(
                $"the key {SafeText.Quote(token.Kid)} (kty {SafeText.Quote(key.Kty ?? "")}, use {SafeText.Quote(key.Use ?? "sig")}) "
                    + $"cannot verify the algorithm {SafeText.Quote(token.Alg)}: RSA, ECDSA and EdDSA keys for signatures are supported"
            ),
            SecurityTokenSignatureKeyNotFoundException => TokenVerdict.Refuse(
                $"the token is signed with the key {SafeText.Quote(token.Kid ?? "")}, which {Options.Keys} does not have"
            ) with
            {
                Description = "the token is signed with an unknown key",
            },
            SecurityTokenInvalidIssuerException => TokenVerdict.RefuseOpenly(
                $"the token is from the issuer {SafeText.Quote(token.Issuer ?? "")}, not {Options.Issuer}"
            ),
            SecurityTokenInvalidAudienceException => TokenVerdict.RefuseOpenly(
                $"the token is for {SafeText.Quote(string.Join(", ", token.Audiences))}, not {string.Join(", ", Options.Audiences)}"
            ),
            SecurityTokenInvalidSignatureException => TokenVerdict.RefuseOpenly("the signature of the token is invalid"),
            _ => TokenVerdict.Refuse($"the token is invalid ({failure.GetType().Name})"),
        };
}
