using Moldau.Client;
using Moldau.Client.Security;
using Moldau.Security.Sasl;

namespace Moldau.Mirroring;

/// <summary>Tells which client properties, and which options of a login module, a mirror uses for its source. Pure.</summary>
internal static class SourceKeys
{
    public const string Jaas = "sasl.jaas.config",
        TokenEndpoint = "sasl.oauthbearer.token.endpoint.url",
        RegistryLogin = "basic.auth.user.info",
        RegistryToken = "bearer.auth.token",
        RegistryPrefix = "schema.registry.";

    private static readonly string[] Connecting =
    [
        "client.id",
        "connections.max.idle.ms",
        "socket.connection.setup.timeout.ms",
        "request.timeout.ms",
        "default.api.timeout.ms",
    ];

    /// <summary>Returns whether the value of a property or an option is a secret, and so has to be a reference.</summary>
    public static bool IsSecret(string name) =>
        name is "password" or "clientSecret" or RegistryToken or RegistryLogin
        || EndsWith(name, ".password", ".secret", "ssl.keystore.key");

    /// <summary>Returns whether a value is PEM text with certificates, which may be a reference. No message quotes it.</summary>
    public static bool IsCertificates(string name) => EndsWith(name, "ssl.truststore.certificates", "ssl.keystore.certificate.chain");

    /// <summary>Returns whether a value is the path of a file on the nodes.</summary>
    public static bool IsLocation(string name) => EndsWith(name, "store.location");

    /// <summary>Returns why a property has no effect, as a clause; null if it has one.</summary>
    /// <exception cref="MirrorException">The connection would be another one than the property asks for.</exception>
    public static string? WhyUnused(string key, string value, ClientSecurity security, bool hasRegistry)
    {
        if (key == "schema.registry.url")
            return "the mirror's definition names the schema registry";
        if (StartsWith(key, "basic.auth.", "bearer.auth.", RegistryPrefix))
            return hasRegistry ? CheckRegistry(key, value) : "the mirror copies no schemas from a registry's URL";
        if (!StartsWith(key, "security.", "ssl.", "sasl."))
        {
            return Connecting.Contains(key) ? null
                : key == "bootstrap.servers" ? "the mirror's definition names the source"
                : "a mirror uses only client.id, the timeouts of connections and requests, and the properties for TLS and SASL";
        }

        if (StartsWith(key, "ssl.") && !security.UsesTls)
            return "security.protocol has no TLS";
        if (StartsWith(key, "sasl.") && !security.UsesSasl)
            return "security.protocol has no SASL";
        if (StartsWith(key, "sasl.kerberos."))
            return "sasl.mechanism is not GSSAPI";
        if (KafkaProperties.Exact([new(key, value)]).UnknownNames.Count > 0)
            throw Unsupported(key);
        bool isOfTokens = StartsWith(key, "sasl.oauthbearer.", "sasl.login.");
        return isOfTokens && security.Sasl.Mechanism != SaslMechanisms.OAuthBearer ? "sasl.mechanism is not OAUTHBEARER" : null;
    }

    /// <summary>Returns whether an option of the login module has an effect.</summary>
    public static bool IsOption(string name, string mechanism) =>
        mechanism == SaslMechanisms.OAuthBearer
            ? name is "clientId" or "clientSecret" or "scope" || StartsWith(name, "extension_", "unsecuredLogin") || IsOfTls(name)
            : name is "username" or "password" || (name == "tokenauth" && mechanism != SaslMechanisms.Plain);

    private static bool IsOfTls(string name) => StartsWith(name, "ssl.") && KafkaProperties.Names.Contains(name);

    private static string? CheckRegistry(string key, string value) =>
        (key, value.ToUpperInvariant()) switch
        {
            (RegistryLogin or RegistryToken, _) => null,
            ("basic.auth.credentials.source", "USER_INFO") or ("bearer.auth.credentials.source", "STATIC_TOKEN") => null,
            _ when StartsWith(key, RegistryPrefix) && IsOfTls(key[RegistryPrefix.Length..]) => null,
            _ => throw MirrorException.Invalid(
                $"{key}: a mirror reaches a schema registry with {RegistryLogin} (USER_INFO), bearer.auth.token (STATIC_TOKEN) "
                    + $"and {RegistryPrefix}ssl.*"
            ),
        };

    private static MirrorException Unsupported(string key) =>
        MirrorException.Invalid(
            EndsWith(key, ".class")
                ? $"{key}: a mirror loads no Java classes, and uses no credentials of the nodes' machines (metadata services, MSK IAM)"
                : $"{key} is not supported; remove it, or use the properties of Java's client, such as {Jaas} and ssl.truststore.location"
        );

    private static bool StartsWith(string name, params string[] prefixes) =>
        Array.Exists(prefixes, each => name.StartsWith(each, StringComparison.Ordinal));

    private static bool EndsWith(string name, params string[] suffixes) =>
        Array.Exists(suffixes, each => name.EndsWith(each, StringComparison.Ordinal));
}
