using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Security.Sasl.Jaas;

namespace Moldau.Broker.Configuration;

/// <summary>The configuration of signed access tokens (OAUTHBEARER) on a listener.</summary>
internal sealed record SaslTokenOptions
{
    /// <summary><c>sasl.oauthbearer.jwks.endpoint.url</c></summary>
    public required Uri Keys { get; init; }

    /// <summary><c>sasl.oauthbearer.expected.issuer</c>; null: not checked.</summary>
    public string? Issuer { get; init; }

    /// <summary><c>sasl.oauthbearer.expected.audience</c>; empty: not checked.</summary>
    public IReadOnlyList<string> Audiences { get; init; } = [];

    /// <summary><c>sasl.oauthbearer.sub.claim.name</c></summary>
    public required string SubjectClaim { get; init; }

    /// <summary><c>sasl.oauthbearer.clock.skew.seconds</c></summary>
    public TimeSpan ClockSkew { get; init; }

    /// <summary><c>sasl.oauthbearer.jwks.endpoint.refresh.ms</c></summary>
    public TimeSpan KeysMaxAge { get; init; }

    /// <summary><c>sasl.oauthbearer.jwks.endpoint.retry.backoff.ms</c></summary>
    public TimeSpan KeysRetryPause { get; init; }

    /// <summary><c>sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms</c></summary>
    public TimeSpan KeysRetryPauseMax { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary><c>sasl.oauthbearer.scope.claim.name</c></summary>
    public string ScopeClaim { get; init; } = "scope";

    /// <summary>
    /// Gets the login module of the listener, whose <c>ssl.…</c> options apply to requests for the keys, as in Kafka; null if there is
    /// none.
    /// </summary>
    public JaasEntry? Login { get; init; }

    /// <summary>Reads the options of a listener; null if there are no keys to verify tokens.</summary>
    /// <exception cref="ConfigException">The callback handler requires signed tokens or is unknown, the URL is invalid, or issuer or
    /// audience are neither set nor exempted. Without them, a token for any other service would be accepted.</exception>
    public static SaslTokenOptions? From(ListenerValues own, string mechanism)
    {
        if (own.Get(OAuthKeys.SaslOauthbearerJwksEndpointUrl, mechanism) is not { Length: > 0 } url)
        {
            if (SaslServerHandlers.Find(own, mechanism) is null or SaslServerHandlers.UnsecuredTokens)
                return null;
            throw ConfigException.Missing(
                OAuthKeys.SaslOauthbearerJwksEndpointUrl.Name,
                $"{SaslKeys.SaslServerCallbackHandlerClass.Name} requires signed tokens, which cannot be verified without the keys of the issuer"
            );
        }

        if (!Uri.TryCreate(url, UriKind.Absolute, out Uri? keys) || keys.Scheme is not ("file" or "http" or "https"))
            throw new ConfigException(
                OAuthKeys.SaslOauthbearerJwksEndpointUrl.Name,
                url,
                "a URL is needed that begins with https:, http: or file:"
            );
        string? issuer = own.Get(OAuthKeys.SaslOauthbearerExpectedIssuer, mechanism);
        IReadOnlyList<string> audiences = own.Get(OAuthKeys.SaslOauthbearerExpectedAudience, mechanism) ?? [];
        if (issuer is null && !own.Get(OAuthKeys.SaslOauthbearerAllowUnverifiedIssuer, mechanism))
            throw Unchecked(OAuthKeys.SaslOauthbearerExpectedIssuer, OAuthKeys.SaslOauthbearerAllowUnverifiedIssuer);
        if (audiences.Count == 0 && !own.Get(OAuthKeys.SaslOauthbearerAllowUnverifiedAudience, mechanism))
            throw Unchecked(OAuthKeys.SaslOauthbearerExpectedAudience, OAuthKeys.SaslOauthbearerAllowUnverifiedAudience);
        return new SaslTokenOptions
        {
            Keys = keys,
            Issuer = issuer,
            Audiences = audiences,
            SubjectClaim = own.Get(OAuthKeys.SaslOauthbearerSubClaimName, mechanism) ?? "sub",
            ClockSkew = TimeSpan.FromSeconds(own.Get(OAuthKeys.SaslOauthbearerClockSkewSeconds, mechanism)),
            KeysMaxAge = own.Duration(OAuthKeys.SaslOauthbearerJwksEndpointRefreshMs, mechanism, minMs: 1),
            KeysRetryPause = own.Duration(OAuthKeys.SaslOauthbearerJwksEndpointRetryBackoffMs, mechanism),
            KeysRetryPauseMax = own.Duration(OAuthKeys.SaslOauthbearerJwksEndpointRetryBackoffMaxMs, mechanism),
            ScopeClaim = own.Get(OAuthKeys.SaslOauthbearerScopeClaimName, mechanism) ?? "scope",
            Login = JaasLogins.OfListener(own, mechanism).FirstOrDefault(static login => login.IsOAuth),
        };
    }

    private static ConfigException Unchecked(ConfigKey key, ConfigKey exemption) =>
        ConfigException.Missing(key.Name, $"tokens for other services would be accepted; set {exemption.Name}=true if that is intended");
}
