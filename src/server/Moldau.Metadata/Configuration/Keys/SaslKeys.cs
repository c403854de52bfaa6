using static Moldau.Metadata.Configuration.Traits;
using static Moldau.Metadata.Configuration.UpdateMode;

namespace Moldau.Metadata.Configuration;

/// <summary>Declares the keys for SASL, delegation tokens and authorization.</summary>
public static class SaslKeys
{
    internal static readonly KeySection Section = new("SASL, tokens and authorization");

    public static readonly ConfigKey<string?> AuthorizerClassName = Section.String(
        "authorizer.class.name",
        "",
        ConfigRule.NonNull,
        Low(
            ReadOnly,
            "Authorizer that decides what a principal may do: `org.apache.kafka.metadata.authorizer.StandardAuthorizer`. Without one, everybody may do everything."
        )
    );

    public static readonly ConfigKey<string?> PrincipalBuilderClass = Section.Class(
        "principal.builder.class",
        "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder",
        Medium(PerBroker, "Java class that creates principals. Moldau does what Kafka's default does, and does not start with any other.")
    );

    public static readonly ConfigKey<long> DelegationTokenExpiryCheckIntervalMs = Section.Long(
        "delegation.token.expiry.check.interval.ms",
        3600000,
        ConfigRule.AtLeast(1),
        Low(ReadOnly, "How often delegation tokens are checked for expiry, in milliseconds.")
    );

    public static readonly ConfigKey<long> DelegationTokenExpiryTimeMs = Section.Long(
        "delegation.token.expiry.time.ms",
        86400000,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "How long a delegation token is valid without renewal, in milliseconds.")
    );

    public static readonly ConfigKey<long> DelegationTokenMaxLifetimeMs = Section.Long(
        "delegation.token.max.lifetime.ms",
        604800000,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "How long a delegation token can be renewed, in milliseconds.")
    );

    public static readonly ConfigKey<string?> DelegationTokenSecretKey = Section.Password(
        "delegation.token.secret.key",
        Medium(ReadOnly, "Secret that signs delegation tokens; it must be the same on every node.")
    );

    public static readonly ConfigKey<string?> SaslClientCallbackHandlerClass = Section.Class(
        "sasl.client.callback.handler.class",
        null,
        Medium(ReadOnly, "Java callback handler of SASL clients.").NoEffect()
    );

    public static readonly ConfigKey<IReadOnlyList<string>?> SaslEnabledMechanisms = Section.List(
        "sasl.enabled.mechanisms",
        ["GSSAPI"],
        ConfigRule.DistinctList,
        Medium(PerBroker, "SASL mechanisms that listeners offer: `PLAIN`, `SCRAM-SHA-256`, `SCRAM-SHA-512`, `OAUTHBEARER`, `GSSAPI`.")
    );

    public static readonly ConfigKey<string?> SaslJaasConfig = Section.Password(
        "sasl.jaas.config",
        Medium(
            PerBroker,
            "Login module of a listener, as `listener.name.NAME.MECHANISM.sasl.jaas.config`: the users of PLAIN, and the name and password with which nodes log in to each other."
        )
    );

    public static readonly ConfigKey<string?> SaslKerberosKinitCmd = Section.String(
        "sasl.kerberos.kinit.cmd",
        "/usr/bin/kinit",
        null,
        Medium(PerBroker, "Path of the kinit command.").NotYet()
    );

    public static readonly ConfigKey<long> SaslKerberosMinTimeBeforeRelogin = Section.Long(
        "sasl.kerberos.min.time.before.relogin",
        60000,
        null,
        Medium(PerBroker, "Shortest time before a Kerberos login is repeated, in milliseconds.").NotYet()
    );

    public static readonly ConfigKey<IReadOnlyList<string>?> SaslKerberosPrincipalToLocalRules = Section.List(
        "sasl.kerberos.principal.to.local.rules",
        ["DEFAULT"],
        ConfigRule.DistinctList,
        Medium(PerBroker, "Rules that map Kerberos principals to short names.")
    );

    public static readonly ConfigKey<string?> SaslKerberosServiceName = Section.String(
        "sasl.kerberos.service.name",
        null,
        null,
        Medium(PerBroker, "Kerberos service name.")
    );

    public static readonly ConfigKey<double> SaslKerberosTicketRenewJitter = Section.Double(
        "sasl.kerberos.ticket.renew.jitter",
        0.05,
        null,
        Medium(PerBroker, "Random fraction added to the renewal time of a ticket.").NotYet()
    );

    public static readonly ConfigKey<double> SaslKerberosTicketRenewWindowFactor = Section.Double(
        "sasl.kerberos.ticket.renew.window.factor",
        0.8,
        null,
        Medium(PerBroker, "Fraction of a ticket's lifetime after which it is renewed.").NotYet()
    );

    public static readonly ConfigKey<string?> SaslLoginCallbackHandlerClass = Section.Class(
        "sasl.login.callback.handler.class",
        null,
        Medium(
            ReadOnly,
            "Java callback handler of the login between nodes. Moldau does not run it, and gets access tokens from `sasl.oauthbearer.token.endpoint.url`: if nodes need them, it does not start with this key alone."
        )
    );

    public static readonly ConfigKey<string?> SaslLoginClass = Section.Class(
        "sasl.login.class",
        null,
        Medium(ReadOnly, "Java class of the login.").NoEffect()
    );

    public static readonly ConfigKey<int?> SaslLoginConnectTimeoutMs = Section.OptionalInt(
        "sasl.login.connect.timeout.ms",
        null,
        Low(ReadOnly, "How long a connection to the token endpoint of OAUTHBEARER may take, in milliseconds.")
    );

    public static readonly ConfigKey<int?> SaslLoginReadTimeoutMs = Section.OptionalInt(
        "sasl.login.read.timeout.ms",
        null,
        Low(ReadOnly, "How long an answer of the token endpoint may take, in milliseconds. If unset, 10000.")
    );

    public static readonly ConfigKey<short> SaslLoginRefreshBufferSeconds = Section.Short(
        "sasl.login.refresh.buffer.seconds",
        300,
        null,
        Medium(PerBroker, "How long before its expiry a token is refreshed at the latest, in seconds.")
    );

    public static readonly ConfigKey<short> SaslLoginRefreshMinPeriodSeconds = Section.Short(
        "sasl.login.refresh.min.period.seconds",
        60,
        null,
        Medium(PerBroker, "Shortest time between two refreshes of a token, in seconds.")
    );

    public static readonly ConfigKey<double> SaslLoginRefreshWindowFactor = Section.Double(
        "sasl.login.refresh.window.factor",
        0.8,
        null,
        Medium(PerBroker, "Fraction of a token's lifetime after which it is refreshed.")
    );

    public static readonly ConfigKey<double> SaslLoginRefreshWindowJitter = Section.Double(
        "sasl.login.refresh.window.jitter",
        0.05,
        null,
        Medium(PerBroker, "Random fraction added to the refresh time of a token.")
    );

    public static readonly ConfigKey<long> SaslLoginRetryBackoffMaxMs = Section.Long(
        "sasl.login.retry.backoff.max.ms",
        10000,
        null,
        Low(ReadOnly, "Maximum wait before the token endpoint is asked again after a failure, in milliseconds.")
    );

    public static readonly ConfigKey<long> SaslLoginRetryBackoffMs = Section.Long(
        "sasl.login.retry.backoff.ms",
        100,
        null,
        Low(ReadOnly, "Wait before the token endpoint is asked again after a failure, in milliseconds. Doubles with each further failure.")
    );

    public static readonly ConfigKey<string?> SaslMechanismControllerProtocol = Section.String(
        "sasl.mechanism.controller.protocol",
        "GSSAPI",
        null,
        High(ReadOnly, "SASL mechanism with which nodes log in to controllers.")
    );

    public static readonly ConfigKey<string?> SaslMechanismInterBrokerProtocol = Section.String(
        "sasl.mechanism.inter.broker.protocol",
        "GSSAPI",
        null,
        Medium(PerBroker, "SASL mechanism with which brokers log in to each other.")
    );

    public static readonly ConfigKey<string?> SaslServerCallbackHandlerClass = Section.Class(
        "sasl.server.callback.handler.class",
        null,
        Medium(
            ReadOnly,
            "Java callback handler of a mechanism. Moldau does what those of Apache Kafka do, and does not start with any other."
        )
    );

    public static readonly ConfigKey<int> SaslServerMaxReceiveSize = Section.Int(
        "sasl.server.max.receive.size",
        524288,
        null,
        Medium(ReadOnly, "Largest SASL token accepted before authentication, in bytes.")
    );
}
