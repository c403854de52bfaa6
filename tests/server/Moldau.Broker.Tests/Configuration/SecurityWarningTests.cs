namespace Moldau.Broker.Tests.Configuration;

/// <summary>Settings that Apache Kafka ignores with a warning must not be ignored silently: somebody relies on them.</summary>
public sealed class SecurityWarningTests
{
    private const string File = """
        node.id=1
        process.roles=broker,controller
        log.dirs=/data
        listeners=CLIENTS://:9092,INSIDE://:9094,CONTROLLER://:9093
        advertised.listeners=CLIENTS://localhost:9092,INSIDE://localhost:9094
        controller.listener.names=CONTROLLER
        controller.quorum.voters=1@localhost:9093
        inter.broker.listener.name=INSIDE
        listener.security.protocol.map=CLIENTS:SASL_SSL,INSIDE:SSL,CONTROLLER:PLAINTEXT
        sasl.enabled.mechanisms=SCRAM-SHA-512
        """;

    [Theory]
    [InlineData(
        "ssl.client.auth=required",
        "ssl.client.auth=required does not apply to listener CLIENTS, which uses SASL_SSL; to ask its clients for certificates, set listener.name.clients.ssl.client.auth"
    )]
    [InlineData(
        "sasl.jaas.config=a.B required;",
        "sasl.jaas.config has no effect: its name needs a listener and a mechanism, as in listener.name.clients.plain.sasl.jaas.config"
    )]
    [InlineData(
        "listener.name.clients.sasl.jaas.config=a.B required;",
        "listener.name.clients.sasl.jaas.config has no effect: its name needs a listener and a mechanism, as in listener.name.clients.plain.sasl.jaas.config"
    )]
    [InlineData("moldau.audit.file=/audit.log", "moldau.audit.file has no effect without an authorizer (authorizer.class.name)")]
    public void A_security_setting_that_does_not_apply_is_a_warning(string line, string warning) =>
        Assert.Equal([warning], NodeConfiguration.Load($"{File}\n{line}\n", []).Warnings);

    [Theory]
    [InlineData("ssl.client.auth=none")]
    [InlineData("ssl.client.auth=required\nlistener.name.clients.ssl.client.auth=none")]
    public void A_security_setting_that_applies_is_no_warning(string lines) =>
        Assert.Empty(NodeConfiguration.Load($"{File}\n{lines}\n", []).Warnings);
}
