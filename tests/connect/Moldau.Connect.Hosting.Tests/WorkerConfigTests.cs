using System.Text;
using Moldau.Client.Consuming;
using Moldau.Connect.Configuration;
using Moldau.Connect.Hosting.Configuration;
using Moldau.Connect.Hosting.Storage;
using Moldau.Protocol;

namespace Moldau.Connect.Hosting.Tests;

public sealed class WorkerConfigTests
{
    [Theory]
    [InlineData("group.id= ", "group.id")]
    [InlineData("listeners=8083", "listeners")]
    [InlineData("listeners=http://:1,https://:2", "listeners")]
    [InlineData("bootstrap.servers=nowhere:port", "bootstrap.servers")]
    [InlineData("heartbeat.interval.ms=10000", "heartbeat.interval.ms")]
    [InlineData("value.converter=com.example.JavaConverter", "value.converter")]
    [InlineData("value.converter.schemas.enable=perhaps", "value.converter.schemas.enable")]
    [InlineData("producer.linger.ms=soon", "producer.linger.ms")]
    [InlineData(
        "rest.extension.classes=org.apache.kafka.connect.rest.basic.auth.extension.BasicAuthSecurityRestExtension",
        "rest.extension.classes"
    )]
    [InlineData("moldau.rest.login=true", "moldau.rest.login")]
    [InlineData("moldau.allowed.paths=relative", "moldau.allowed.paths")]
    [InlineData("status.storage.topic=g-configs", "config.storage.topic")]
    public void An_invalid_property_is_named(string property, string key) =>
        Assert.Equal(key, Assert.Throws<ConfigException>(() => Read(property)).Key);

    [Fact]
    public void The_defaults_listen_on_loopback_and_move_the_tasks_of_a_dead_worker_within_15_seconds()
    {
        WorkerConfig config = Read();

        Assert.Empty(config.Warnings.Concat(config.Rest.Warnings));
        Assert.InRange((config.Group.SessionTimeout + (2 * config.Group.HeartbeatInterval)).TotalSeconds, 6, 13);
        Assert.Equal(config.Group.SessionTimeout, ClientSettings.OfWorker(config).ConsumerOptions("sink").SessionTimeout);
        Assert.Single(Read("listeners=HTTP://:8083").Rest.Warnings);
    }

    [Fact]
    public void A_key_without_an_effect_gets_a_warning() =>
        Assert.Collection(
            Read("plugin.path=/usr/share/java", "offset.flush.intervall.ms=1", "offset.storage.min.insync.replicas=2").Warnings,
            static each => Assert.StartsWith("plugin.path: this key has no effect", each),
            static each => Assert.EndsWith("Did you mean offset.flush.interval.ms?", each)
        );

    [Fact]
    public void Connectors_get_the_workers_credentials_only_for_administration_of_its_cluster()
    {
        WorkerConfig config = Read("security.protocol=SSL", "consumer.max.poll.records=7", "consumer.client.rack=a");
        ClientSettings own = new(config, Scene.Pairs("consumer.override.client.rack=b")),
            elsewhere = new(config, Scene.Pairs("admin.override.bootstrap.servers=other:9092"));

        Assert.Equal([false, false, true], ClientSettings.Kinds.Select(kind => own.Client(kind, "id").Security.UsesTls));
        Assert.False(elsewhere.Client(ClientSettings.Admin, "id").Security.UsesTls);
        Assert.True(own.ConsumerOptions("k") is { GroupId: "connect-k", PollRecordsMax: 7, Rack: "b" });
    }

    [Fact]
    public void A_client_gets_neither_the_keys_of_the_worker_nor_those_that_are_reported_as_unknown()
    {
        WorkerConfig config = Read("offset.flush.interval.ms=1", "producer.partitioner=fnv1a");

        Assert.Empty(ClientSettings.Read("", config.Resolved, static properties => properties.UnknownNames));
        Assert.StartsWith("producer.partitioner: this key is unknown", Assert.Single(config.Warnings));
        Assert.Null(ClientSettings.OfWorker(config).ProducerOptions(new()).Partitioner);
    }

    [Fact]
    public void The_variables_of_both_images_are_read()
    {
        Dictionary<string, string> variables = Scene.Pairs(
            "BOOTSTRAP_SERVERS=kafka:9092",
            "CONFIG_STORAGE_TOPIC=configs",
            "CONNECT_VALUE_CONVERTER_SCHEMAS_ENABLE=false",
            "CONNECT_A__B___C=x",
            "CONNECT_LOG4J_ROOT_LOGLEVEL=INFO",
            "CONNECT_PORT=tcp://10.0.0.1:8083",
            "CONNECT_SERVICE_HOST=10.0.0.1"
        );

        Assert.Equal(
            Scene.Pairs(
                "bootstrap.servers=kafka:9092",
                "config.storage.topic=configs",
                "group.id=1",
                "value.converter.schemas.enable=false",
                "a_b-c=x"
            ),
            WorkerProperties.Merge(null, variables)
        );
        Assert.Equal(
            Scene.Pairs("group.id=g", "value.converter.schemas.enable=false", "a_b-c=x"),
            WorkerProperties.Merge("group.id=g\r\na_b-c=y", variables)
        );
    }

    [Fact]
    public void A_compacted_or_damaged_config_topic_gives_no_half_set_of_tasks()
    {
        const string Properties = """{"properties":{"a":"b"}}""";
        ConfigState state = new();
        (string Key, string? Value)[] records =
        [
            ("session-key", "{}"),
            ("target-state-x-1", """{"state":"PAUSED"}"""),
            ("connector-x-1", Properties),
            ("task-x-1-1", Properties),
            ("commit-x-1", """{"tasks":2}"""),
            ("commit-deleted", """{"tasks":0}"""),
            ("connector-x-1", """{"properties":"password"""),
            ("task-x", Properties),
        ];

        string?[] problems =
        [
            .. records.Select(
                (each, offset) =>
                    ConfigLog.Apply(
                        state,
                        new ConsumedRecord(
                            new TopicPartition("t", 0),
                            offset,
                            Encoding.UTF8.GetBytes(each.Key),
                            Encoding.UTF8.GetBytes(each.Value!)
                        )
                    )
            ),
        ];

        Assert.Equal(["the value of connector-x-1 is malformed", "its key names no task"], problems.OfType<string>());
        Assert.True(Assert.Single(state.Entries.Values) is { Name: "x-1", Target: TargetState.Paused, Tasks: [], Config.Count: 1 });
    }

    private static WorkerConfig Read(params string[] properties) => new(Scene.Pairs(["group.id=g", .. properties]), new ConnectPlugins());
}
