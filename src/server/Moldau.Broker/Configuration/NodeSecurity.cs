using Moldau.Client.Security;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Security.Sasl;
using Moldau.Security.Sasl.Jaas;

namespace Moldau.Broker.Configuration;

/// <summary>
/// Determines how this node connects to others: with the security protocol of their listener, and with the keys of that listener, as a
/// client.
/// </summary>
internal static class NodeSecurity
{
    /// <summary>The class with which nodes log in to each other with tokens without signature.</summary>
    public const string UnsecuredLogin =
        "org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredLoginCallbackHandler";

    /// <summary>Returns the name of the listener at which nodes reach brokers.</summary>
    public static string ListenerOfBrokers(ConfigValues values) =>
        values.Get(ListenerKeys.InterBrokerListenerName) ?? values.Get(ListenerKeys.SecurityInterBrokerProtocol) ?? "PLAINTEXT";

    /// <summary>Returns the options of connections to brokers.</summary>
    /// <exception cref="ConfigException">The login is missing or malformed.</exception>
    public static ClientSecurity ToBrokers(ConfigValues values) =>
        Of(values, ListenerOfBrokers(values), SaslKeys.SaslMechanismInterBrokerProtocol);

    /// <summary>Returns the options of connections to controllers.</summary>
    /// <exception cref="ConfigException">The login is missing or malformed.</exception>
    public static ClientSecurity ToControllers(ConfigValues values) =>
        values.Get(ListenerKeys.ControllerListenerNames) is [var listener, ..]
            ? Of(values, listener, SaslKeys.SaslMechanismControllerProtocol)
            : new ClientSecurity();

    private static ClientSecurity Of(ConfigValues values, string listener, ConfigKey<string?> mechanismKey)
    {
        var own = new ListenerValues(values, listener);
        string protocol = ListenerOptions.ProtocolOf(values, listener),
            mechanism = own.Get(mechanismKey) ?? "";
        string? login = protocol.StartsWith("SASL_", StringComparison.Ordinal) ? LoginOf(own, mechanism, mechanismKey) : null;
        try
        {
            return ClientSecurity.FromProperties(name =>
                name switch
                {
                    "security.protocol" => protocol,
                    "sasl.mechanism" => mechanism,
                    "sasl.jaas.config" => login,
                    _ => own.Text(name, mechanism),
                }
            );
        }
        catch (FormatException e)
        {
            throw new ConfigException(
                ListenerKeys.ListenerSecurityProtocolMap.Name,
                protocol,
                $"nodes cannot connect to listener {listener}: {e.Message}"
            );
        }
    }

    private static string? LoginOf(ListenerValues own, string mechanism, ConfigKey mechanismKey)
    {
        if (mechanism == SaslMechanisms.OAuthBearer)
            CheckTokenSource(own);
        IReadOnlyList<JaasEntry> logins = JaasLogins.OfListener(own, mechanism);
        JaasEntry? login = mechanism is SaslMechanisms.OAuthBearer or SaslMechanisms.Gssapi
            ? logins.FirstOrDefault(static login => login.IsOAuth || login.IsKerberos)
            : logins.FirstOrDefault(static login => login.Option("username") is not null && login.Option("password") is not null)
                ?? throw ConfigException.Missing(
                    own.NameOf(mechanism, SaslKeys.SaslJaasConfig),
                    $"nodes log in to each other with {mechanismKey.Name}={mechanism}, which needs a login module with username and password"
                );
        return login is null ? null : JaasText.Write(login);
    }

    // A Java class that gets the tokens cannot run here. Without an endpoint, the node would present unsecured tokens or none.
    private static void CheckTokenSource(ListenerValues own)
    {
        ConfigKey<string?> key = SaslKeys.SaslLoginCallbackHandlerClass;
        if (own.Get(OAuthKeys.SaslOauthbearerTokenEndpointUrl, SaslMechanisms.OAuthBearer) is { Length: > 0 })
            return;
        if (own.Get(key, SaslMechanisms.OAuthBearer) is null or "" or UnsecuredLogin)
            return;
        throw ConfigException.Missing(
            own.NameOf(SaslMechanisms.OAuthBearer, OAuthKeys.SaslOauthbearerTokenEndpointUrl),
            $"nodes log in to each other with access tokens, which Moldau gets from this endpoint; it cannot run the Java class in {own.NameInForce(SaslMechanisms.OAuthBearer, key)}"
        );
    }
}
