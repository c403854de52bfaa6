using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Security.Sasl;
using Moldau.Security.Sasl.Jaas;

namespace Moldau.Broker.Configuration;

/// <summary>
/// Reads which Java classes decide about the logins of a listener (<c>sasl.server.callback.handler.class</c>,
/// <c>sasl.oauthbearer.jwt.validator.class</c>). Moldau does what the classes of Apache Kafka do. It cannot run any other, and must not
/// replace one either: that would admit clients that the class refuses.
/// </summary>
internal static class SaslServerHandlers
{
    /// <summary>The class that accepts access tokens without signature.</summary>
    public const string UnsecuredTokens = Package + "oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler";

    private const string Package = "org.apache.kafka.common.security.",
        SignedTokens = Package + "oauthbearer.OAuthBearerValidatorCallbackHandler";

    private static readonly string[] Validators =
    [
        Package + "oauthbearer.DefaultJwtValidator",
        Package + "oauthbearer.BrokerJwtValidator",
        Package + "oauthbearer.ClientJwtValidator",
    ];

    private static readonly (string Mechanism, string Class)[] OfKafka =
    [
        (SaslMechanisms.Plain, Package + "plain.internals.PlainServerCallbackHandler"),
        (SaslMechanisms.ScramSha256, Package + "scram.internals.ScramServerCallbackHandler"),
        (SaslMechanisms.ScramSha512, Package + "scram.internals.ScramServerCallbackHandler"),
        (SaslMechanisms.Gssapi, Package + "authenticator.SaslServerCallbackHandler"),
        (SaslMechanisms.OAuthBearer, UnsecuredTokens),
        (SaslMechanisms.OAuthBearer, SignedTokens),
        // Its name before Kafka 4.0.
        (SaslMechanisms.OAuthBearer, Package + "oauthbearer.secured.OAuthBearerValidatorCallbackHandler"),
    ];

    /// <summary>Returns the class for a mechanism of a listener; null if none is set.</summary>
    /// <exception cref="ConfigException">Apache Kafka has no such class for the mechanism.</exception>
    public static string? Find(ListenerValues own, string mechanism)
    {
        ConfigKey<string?> key = SaslKeys.SaslServerCallbackHandlerClass;
        if (own.Get(key, mechanism) is not { Length: > 0 } handler)
            return null;
        if (OfKafka.Contains((mechanism, handler)))
            return handler;
        // A key without the name of a mechanism can be meant for another one.
        if (own.FindOf(mechanism, key) is null && OfKafka.Any(known => known.Class == handler))
            return null;
        throw new ConfigException(own.NameInForce(mechanism, key), handler, $"Moldau cannot run this Java class; {Remedy(mechanism)}");
    }

    /// <summary>
    /// Returns whether a listener accepts access tokens without signature. Anyone can log in as anyone with them, so that one of Kafka's
    /// settings for them is needed: a class, or an option of the login module. In Kafka a login module without options is enough.
    /// </summary>
    public static bool AsksForUnsecuredTokens(ListenerValues own, IReadOnlyList<JaasEntry> logins) =>
        Find(own, SaslMechanisms.OAuthBearer) == UnsecuredTokens
        || own.Get(SaslKeys.SaslLoginCallbackHandlerClass, SaslMechanisms.OAuthBearer) == NodeSecurity.UnsecuredLogin
        || logins.Any(static login =>
            login.IsOAuth && login.Options.Keys.Any(static option => option.StartsWith("unsecured", StringComparison.Ordinal))
        );

    /// <summary>Checks the class that validates the access tokens of a listener.</summary>
    /// <exception cref="ConfigException">Apache Kafka has no such class.</exception>
    public static void CheckValidator(ListenerValues own)
    {
        ConfigKey<string?> key = OAuthKeys.SaslOauthbearerJwtValidatorClass;
        if (own.Get(key, SaslMechanisms.OAuthBearer) is not { Length: > 0 } validator || Validators.Contains(validator))
            return;
        throw new ConfigException(
            own.NameInForce(SaslMechanisms.OAuthBearer, key),
            validator,
            "Moldau cannot run this Java class; remove the key if it is enough to check the signature, issuer, audience and expiry of tokens"
        );
    }

    private static string Remedy(string mechanism) =>
        mechanism switch
        {
            SaslMechanisms.OAuthBearer =>
                $"to accept the tokens that an identity provider has signed, set {SignedTokens} and {OAuthKeys.SaslOauthbearerJwksEndpointUrl.Name}",
            SaslMechanisms.Plain => $"remove the key to accept the users in {SaslKeys.SaslJaasConfig.Name}",
            SaslMechanisms.Gssapi => "remove the key to accept everyone whom Kerberos knows",
            _ => "remove the key to accept the users that are stored in the cluster",
        };
}
