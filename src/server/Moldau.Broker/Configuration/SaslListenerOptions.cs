using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Security.Sasl;
using Moldau.Security.Sasl.Jaas;
using Moldau.Security.Sasl.Kerberos;

namespace Moldau.Broker.Configuration;

/// <summary>The configuration of a SASL mechanism on a listener.</summary>
/// <param name="Name">The name of the mechanism.</param>
/// <param name="Logins">The login modules of the mechanism; empty if none is configured.</param>
/// <param name="SessionMax"><c>connections.max.reauth.ms</c>; zero: no limit.</param>
internal sealed record SaslMechanismOptions(string Name, IReadOnlyList<JaasEntry> Logins, TimeSpan SessionMax)
{
    /// <summary>Gets the rules for signed access tokens; null for other mechanisms, and if there are no keys to verify them.</summary>
    public SaslTokenOptions? Tokens { get; init; }

    /// <summary>Gets whether access tokens without signature are accepted if <see cref="Tokens"/> is null.</summary>
    public bool AcceptsUnsecuredTokens { get; init; }

    /// <summary>Gets the rules that map Kerberos principals to users; null for other mechanisms.</summary>
    public PrincipalRules? Principals { get; init; }
}

/// <summary>The configuration of SASL on a listener.</summary>
internal sealed record SaslListenerOptions
{
    private static readonly string[] Supported =
    [
        SaslMechanisms.Plain,
        SaslMechanisms.ScramSha256,
        SaslMechanisms.ScramSha512,
        SaslMechanisms.OAuthBearer,
        SaslMechanisms.Gssapi,
    ];

    /// <summary>Gets the name of the listener.</summary>
    public required string Listener { get; init; }

    /// <summary><c>sasl.enabled.mechanisms</c></summary>
    public required IReadOnlyList<SaslMechanismOptions> Mechanisms { get; init; }

    /// <summary><c>sasl.server.max.receive.size</c></summary>
    public required int ReceiveBytesMax { get; init; }

    /// <summary><c>connection.failed.authentication.delay.ms</c></summary>
    public required TimeSpan FailureDelay { get; init; }

    /// <summary>Reads the options of a listener.</summary>
    /// <exception cref="ConfigException">A value is invalid, or a mechanism is unknown, lacks its login or needs a Java class that Apache
    /// Kafka does not have.</exception>
    public static SaslListenerOptions From(ConfigValues values, string listener)
    {
        var own = new ListenerValues(values, listener);
        IReadOnlyList<string> names = own.Get(SaslKeys.SaslEnabledMechanisms) ?? [];
        if (names.Count == 0)
            throw new ConfigException(
                SaslKeys.SaslEnabledMechanisms.Name,
                "",
                $"listener {listener} uses SASL and needs at least one mechanism"
            );
        return new SaslListenerOptions
        {
            Listener = listener,
            Mechanisms = [.. names.Select(name => Mechanism(own, name))],
            ReceiveBytesMax = own.Get(SaslKeys.SaslServerMaxReceiveSize),
            FailureDelay = TimeSpan.FromMilliseconds(own.Get(ListenerKeys.ConnectionFailedAuthenticationDelayMs)),
        };
    }

    /// <summary>Returns the options of an enabled mechanism; null if it is not enabled.</summary>
    public SaslMechanismOptions? Find(string mechanism) => Mechanisms.FirstOrDefault(enabled => enabled.Name == mechanism);

    /// <summary>Gets whether the listener has OAUTHBEARER, but no way to check access tokens. All of them are refused.</summary>
    public bool LacksTokenKeys => Find(SaslMechanisms.OAuthBearer) is { Tokens: null, AcceptsUnsecuredTokens: false };

    private static SaslMechanismOptions Mechanism(ListenerValues own, string name)
    {
        if (!Supported.Contains(name, StringComparer.Ordinal))
            throw new ConfigException(
                SaslKeys.SaslEnabledMechanisms.Name,
                name,
                $"listener {own.Listener} can use {string.Join(", ", Supported)}"
            );
        SaslServerHandlers.Find(own, name);
        if (name == SaslMechanisms.OAuthBearer)
            SaslServerHandlers.CheckValidator(own);
        IReadOnlyList<JaasEntry> logins = JaasLogins.OfListener(own, name);
        if (name == SaslMechanisms.Plain && !logins.Any(static login => login.IsPlain))
            throw ConfigException.Missing(
                own.NameOf(name, SaslKeys.SaslJaasConfig),
                "PLAIN needs a login module with the users, such as org.apache.kafka.common.security.plain.PlainLoginModule required user_alice=\"…\";"
            );
        return new SaslMechanismOptions(name, logins, own.Duration(ListenerKeys.ConnectionsMaxReauthMs, name))
        {
            Tokens = name == SaslMechanisms.OAuthBearer ? SaslTokenOptions.From(own, name) : null,
            AcceptsUnsecuredTokens = name == SaslMechanisms.OAuthBearer && SaslServerHandlers.AsksForUnsecuredTokens(own, logins),
            Principals = name == SaslMechanisms.Gssapi ? Rules(own, name, logins) : null,
        };
    }

    private static PrincipalRules Rules(ListenerValues own, string mechanism, IReadOnlyList<JaasEntry> logins)
    {
        IReadOnlyList<string> rules = own.Get(SaslKeys.SaslKerberosPrincipalToLocalRules, mechanism) ?? [];
        try
        {
            return new PrincipalRules(rules, KerberosRealm.Find(logins));
        }
        catch (FormatException e)
        {
            throw new ConfigException(SaslKeys.SaslKerberosPrincipalToLocalRules.Name, string.Join(',', rules), e.Message);
        }
    }
}
