namespace Moldau.Metadata.Configuration;

/// <summary>Lists the keys that can be changed for one listener while the node runs.</summary>
public static class ListenerOverrides
{
    private static readonly ConfigKey[] Logins =
    [
        SaslKeys.SaslEnabledMechanisms,
        SaslKeys.SaslJaasConfig,
        SaslKeys.SaslServerMaxReceiveSize,
        SaslKeys.SaslServerCallbackHandlerClass,
        SaslKeys.SaslKerberosPrincipalToLocalRules,
        ListenerKeys.ConnectionsMaxReauthMs,
        ListenerKeys.ConnectionFailedAuthenticationDelayMs,
        OAuthKeys.SaslOauthbearerJwksEndpointUrl,
        OAuthKeys.SaslOauthbearerExpectedIssuer,
        OAuthKeys.SaslOauthbearerExpectedAudience,
        OAuthKeys.SaslOauthbearerAllowUnverifiedIssuer,
        OAuthKeys.SaslOauthbearerAllowUnverifiedAudience,
        OAuthKeys.SaslOauthbearerSubClaimName,
        OAuthKeys.SaslOauthbearerClockSkewSeconds,
        OAuthKeys.SaslOauthbearerJwksEndpointRefreshMs,
        OAuthKeys.SaslOauthbearerJwksEndpointRetryBackoffMs,
        OAuthKeys.SaslOauthbearerJwksEndpointRetryBackoffMaxMs,
        OAuthKeys.SaslOauthbearerScopeClaimName,
        OAuthKeys.SaslOauthbearerJwtValidatorClass,
        // How nodes log in to the listener.
        SaslKeys.SaslLoginCallbackHandlerClass,
        SaslKeys.SaslLoginConnectTimeoutMs,
        SaslKeys.SaslLoginReadTimeoutMs,
        SaslKeys.SaslLoginRetryBackoffMs,
        SaslKeys.SaslLoginRetryBackoffMaxMs,
        SaslKeys.SaslLoginRefreshBufferSeconds,
        SaslKeys.SaslLoginRefreshMinPeriodSeconds,
        SaslKeys.SaslLoginRefreshWindowFactor,
        SaslKeys.SaslLoginRefreshWindowJitter,
        SaslKeys.SaslMechanismInterBrokerProtocol,
        SaslKeys.SaslMechanismControllerProtocol,
        SaslKeys.SaslKerberosServiceName,
        OAuthKeys.SaslOauthbearerTokenEndpointUrl,
        OAuthKeys.SaslOauthbearerScope,
        OAuthKeys.SaslOauthbearerClientCredentialsClientId,
        OAuthKeys.SaslOauthbearerClientCredentialsClientSecret,
    ];

    /// <summary>Returns whether a key is for the logins or the TLS of listeners.</summary>
    public static bool IsSecurity(ConfigKey key) => Logins.Contains(key) || SslKeys.Contains(key);

    /// <summary>
    /// Returns whether a key decides who can log in, and as whom. While a node runs it cannot be changed: the right to alter configurations
    /// must not be enough to become a super user.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="isOfListener">Whether the key is set for one listener, not for the node.</param>
    internal static bool DecidesLogins(ConfigKey key, bool isOfListener) =>
        isOfListener
            ? IsSecurity(key) && !SslKeys.IsOfKeyStore(key)
            : key == SslKeys.SslClientAuth || key == SaslKeys.SaslKerberosPrincipalToLocalRules;

    /// <summary>
    /// Returns whether a stored key for one listener is in effect. Earlier versions also accepted changes of those that decide logins, and
    /// Kafka those of <c>num.network.threads</c>, which has no effect here.
    /// </summary>
    internal static bool IsDynamic(ConfigKey key) =>
        IsSecurity(key)
        || key == ListenerKeys.MaxConnections
        || key == ListenerKeys.MaxConnectionCreationRate
        || key == NodeKeys.NumNetworkThreads;
}
