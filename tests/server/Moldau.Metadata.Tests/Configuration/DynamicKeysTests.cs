using Moldau.Metadata.Configuration;

namespace Moldau.Metadata.Tests.Configuration;

public sealed class DynamicKeysTests
{
    [Theory]
    [InlineData("node.id", "2", true, "Cannot update these configs dynamically: [node.id]")]
    [InlineData("num.partitions", "2", false, "Cannot update these configs dynamically: [num.partitions]")]
    [InlineData("log.retention.hours", "2", false, "Cannot update these configs dynamically: [log.retention.hours]")]
    [InlineData(
        "ssl.keystore.location",
        "/k",
        true,
        "These security configs can be dynamically updated only per-listener using the listener prefix: [ssl.keystore.location]"
    )]
    [InlineData(
        "sasl.enabled.mechanisms",
        "PLAIN",
        false,
        "Cannot update these configs at default cluster level, broker id must be specified: [sasl.enabled.mechanisms]"
    )]
    [InlineData(
        "listener.name.external.ssl.keystore.location",
        "/k",
        false,
        "Cannot update these configs at default cluster level, broker id must be specified: [listener.name.external.ssl.keystore.location]"
    )]
    [InlineData("log.segment.bytes", "9", false, "Invalid value 9 for configuration log.segment.bytes: Value must be at least 1048576")]
    [InlineData(
        "listener.name.external.max.connections",
        "x",
        true,
        "Invalid value x for configuration max.connections: Not a number of type INT"
    )]
    [InlineData(
        "max.connections",
        "0",
        false,
        "Invalid value 0 for configuration max.connections: it must be at least 1 when it is set on a running node"
    )]
    [InlineData(
        "listener.name.external.max.connections",
        " 0",
        true,
        "Invalid value  0 for configuration listener.name.external.max.connections: it must be at least 1 when it is set on a running node"
    )]
    [InlineData(
        "listener.name.external.max.connection.creation.rate",
        "0",
        false,
        "Invalid value 0 for configuration listener.name.external.max.connection.creation.rate: it must be at least 1 when it is set on a running node"
    )]
    [InlineData(
        "log.cleaner.threads",
        "0",
        false,
        "Invalid value 0 for configuration log.cleaner.threads: it must be at least 1 when it is set on a running node"
    )]
    [InlineData(
        "listener.name.outside.max.connections.per.ip",
        "20",
        false,
        "Configs cannot be updated dynamically for an existing listener: [listener.name.outside.max.connections.per.ip]; set them in the node's configuration and restart it"
    )]
    [InlineData(
        "listener.name.outside.moldau.anonymous.principal",
        "User:guest",
        true,
        "Configs cannot be updated dynamically for an existing listener: [listener.name.outside.moldau.anonymous.principal]; set them in the node's configuration and restart it"
    )]
    [InlineData(
        "listener.name.external.scram-sha-256.sasl.jaas.config",
        "x",
        true,
        "Configs cannot be updated dynamically for an existing listener: [listener.name.external.scram-sha-256.sasl.jaas.config]; set them in the node's configuration and restart it"
    )]
    [InlineData(
        "ssl.client.auth",
        "none",
        true,
        "Cannot update these configs dynamically: [ssl.client.auth]; it decides who clients are, so set it in the node's configuration and restart it"
    )]
    [InlineData(
        "listener.name.external.ssl.keystore.locaton",
        "/k",
        true,
        "Unknown configuration listener.name.external.ssl.keystore.locaton: did you mean listener.name.external.ssl.keystore.location?"
    )]
    [InlineData(
        "replica.alter.log.dirs.io.max.bytes.per.second",
        "10MB",
        true,
        "Invalid value 10MB for configuration replica.alter.log.dirs.io.max.bytes.per.second: Not a number of type LONG"
    )]
    [InlineData(
        "leader.replication.throttled.rate",
        "-1",
        false,
        "Invalid value -1 for configuration leader.replication.throttled.rate: Value must be at least 0"
    )]
    public void Returns_why_a_key_cannot_be_set_dynamically(string name, string value, bool isPerBroker, string reason) =>
        Assert.Equal(reason, DynamicKeys.Objection(name, value, isPerBroker));

    [Theory]
    [InlineData("log.segment.bytes", "1048576", true)]
    [InlineData("log.segment.bytes", "1048576", false)]
    [InlineData("sasl.enabled.mechanisms", "PLAIN", true)]
    [InlineData("listener.name.external.ssl.keystore.location", "/k", true)]
    [InlineData("background.threads", "4", false)]
    [InlineData("max.connections.per.ip", "0", false)]
    [InlineData("listener.name.external.max.connections", "1", true)]
    [InlineData("listener.name.external.num.network.threads", "5", true)]
    [InlineData("leader.replication.throttled.rate", "1000", true)]
    public void Accepts_dynamic_keys(string name, string value, bool isPerBroker) =>
        Assert.Null(DynamicKeys.Objection(name, value, isPerBroker));
}
