using Moldau.Broker.Configuration;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Tests.Configuration;

public sealed class NodeConfigurationTests
{
    private const string Combined = """
        process.roles=broker,controller
        node.id=1
        controller.quorum.bootstrap.servers=localhost:9093
        listeners=PLAINTEXT://:9092,CONTROLLER://:9093
        inter.broker.listener.name=PLAINTEXT
        advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
        controller.listener.names=CONTROLLER
        listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL
        log.dirs=/tmp/kraft-combined-logs
        """;

    [Theory]
    [InlineData("", null)]
    [InlineData("zone-a", "zone-a")]
    public void An_empty_rack_is_no_rack(string given, string? rack) =>
        Assert.Equal(rack, NodeConfiguration.Load(Combined, [new("broker.rack", given)]).Options.Rack);

    [Theory]
    [InlineData("log.retension.ms=1", "Unknown configuration log.retension.ms: did you mean log.retention.ms?")]
    [InlineData("num.partition=1", "Unknown configuration num.partition: did you mean num.partitions?")]
    [InlineData("LOG_RETENTION_MS=1", "Unknown configuration LOG_RETENTION_MS: did you mean log.retention.ms?")]
    [InlineData("num.partitions=many", "Invalid value many for configuration num.partitions: Not a number of type INT")]
    [InlineData("broker.id=2", "Invalid value 2 for configuration broker.id: it must be the same as node.id, which is 1")]
    [InlineData("process.roles=", "Invalid value  for configuration process.roles: List must not be empty; it takes: broker, controller")]
    [InlineData("node.id=one", "Invalid value one for configuration node.id: Not a number of type INT")]
    [InlineData(
        "cordoned.log.dirs=*,/tmp/kraft-combined-logs",
        "Invalid value *,/tmp/kraft-combined-logs for configuration cordoned.log.dirs: * stands for all directories and goes with no other"
    )]
    [InlineData(
        "process.roles=broker,observer",
        "Invalid value broker,observer for configuration process.roles: 'observer' is not one of: broker, controller"
    )]
    [InlineData(
        "moldau.journal.dir=journal",
        "Invalid value journal for configuration moldau.journal.dir: it must be one absolute path of at most 1000 characters"
    )]
    [InlineData(
        "moldau.journal.dir=/tmp/kraft-combined-logs/journal",
        "Invalid value /tmp/kraft-combined-logs/journal for configuration moldau.journal.dir: it must be outside of the log directory /tmp/kraft-combined-logs, on a volume of its own"
    )]
    [InlineData("log.dirs=", "Invalid value  for configuration log.dirs: at least one directory is required")]
    [InlineData(
        "authorizer.class.name=kafka.security.authorizer.AclAuthorizer",
        "Invalid value kafka.security.authorizer.AclAuthorizer for configuration authorizer.class.name: only org.apache.kafka.metadata.authorizer.StandardAuthorizer is available; remove the key to start a node that allows everything to everybody"
    )]
    [InlineData(
        "super.users=User:a,b;carl",
        "Invalid value carl for configuration super.users: each user needs a type, as in User:admin, and they are separated by semicolons"
    )]
    [InlineData(
        "offsets.topic.compression.codec=5",
        "Invalid value 5 for configuration offsets.topic.compression.codec: it must be 0 (none), 1 (gzip), 2 (snappy), 3 (lz4) or 4 (zstd)"
    )]
    [InlineData(
        "controller.quorum.voters=localhost:9093",
        "Invalid value localhost:9093 for configuration controller.quorum.voters: expected id@host:port"
    )]
    [InlineData("controller.quorum.voters=@a:1", "Invalid value @a:1 for configuration controller.quorum.voters: expected id@host:port")]
    [InlineData(
        "controller.quorum.voters=one@a:1",
        "Invalid value one@a:1 for configuration controller.quorum.voters: expected id@host:port"
    )]
    [InlineData(
        "controller.quorum.voters=-1@a:1",
        "Invalid value -1@a:1 for configuration controller.quorum.voters: expected id@host:port"
    )]
    [InlineData("controller.quorum.voters=1@a", "Invalid value 1@a for configuration controller.quorum.voters: expected id@host:port")]
    [InlineData("controller.quorum.voters=1@:1", "Invalid value 1@:1 for configuration controller.quorum.voters: expected id@host:port")]
    [InlineData("controller.quorum.voters=1@a:0", "Invalid value 1@a:0 for configuration controller.quorum.voters: expected id@host:port")]
    [InlineData(
        "controller.quorum.voters=1@a:65536",
        "Invalid value 1@a:65536 for configuration controller.quorum.voters: expected id@host:port"
    )]
    [InlineData(
        "controller.quorum.voters=1@a: 1",
        "Invalid value 1@a: 1 for configuration controller.quorum.voters: expected id@host:port"
    )]
    [InlineData(
        "controller.quorum.voters=2@localhost:9093",
        "Invalid value 2@localhost:9093 for configuration controller.quorum.voters: the node is a controller, so its node.id, 1, must be among the voters"
    )]
    [InlineData(
        "controller.quorum.voters=1@a:1,1@b:2",
        "Invalid value 1@a:1,1@b:2 for configuration controller.quorum.voters: duplicate voter"
    )]
    [InlineData(
        "controller.quorum.bootstrap.servers=localhost",
        "Invalid value localhost for configuration controller.quorum.bootstrap.servers: expected host:port"
    )]
    [InlineData(
        "controller.quorum.bootstrap.servers=:9093",
        "Invalid value :9093 for configuration controller.quorum.bootstrap.servers: expected host:port"
    )]
    [InlineData(
        "controller.quorum.bootstrap.servers=a:65536",
        "Invalid value a:65536 for configuration controller.quorum.bootstrap.servers: expected host:port"
    )]
    [InlineData(
        "listeners=PLAINTEXT://:9092",
        "Invalid value PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093 for configuration advertised.listeners: listener CONTROLLER is not in listeners"
    )]
    [InlineData(
        "listeners=PLAINTEXT://:9092,CONTROLLER://:9092",
        "Invalid value PLAINTEXT,CONTROLLER for configuration listeners: each listener needs its own port, but 9092 is used twice"
    )]
    [InlineData(
        "listeners=PLAINTEXT://:9092,OTHER://:9094,CONTROLLER://:9093",
        "Invalid value null for configuration listener.security.protocol.map: no security protocol for listener OTHER"
    )]
    [InlineData(
        "controller.listener.names=QUORUM\nlistener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,QUORUM:PLAINTEXT",
        "Invalid value QUORUM for configuration controller.listener.names: the node is a controller, so QUORUM must be among its listeners"
    )]
    [InlineData(
        "controller.listener.names=CONTROLLER,PLAINTEXT",
        "Invalid value PLAINTEXT://:9092,CONTROLLER://:9093 for configuration listeners: a broker needs a listener for clients, but all listeners are in controller.listener.names"
    )]
    [InlineData(
        "advertised.listeners=PLAINTEXT://0.0.0.0:9092",
        "Invalid value PLAINTEXT for configuration advertised.listeners: clients cannot connect to 0.0.0.0; set the address at which they reach the node"
    )]
    [InlineData("advertised.listeners=", "Invalid value  for configuration advertised.listeners: List must not be empty")]
    [InlineData(
        "advertised.listeners=PLAINTEXT://my host:9092",
        "Invalid value PLAINTEXT://my host:9092 for configuration advertised.listeners: 'my host' is not a valid host name; letters, digits, '-', '.' and '_' are allowed"
    )]
    [InlineData(
        "advertised.listeners=PLAINTEXT:// myhost:9092",
        "Invalid value PLAINTEXT:// myhost:9092 for configuration advertised.listeners: ' myhost' is not a valid host name; letters, digits, '-', '.' and '_' are allowed"
    )]
    [InlineData(
        "advertised.listeners=PLAINTEXT://myhost: 9092",
        "Invalid value PLAINTEXT://myhost: 9092 for configuration advertised.listeners: expected NAME://host:port"
    )]
    [InlineData(
        "advertised.listeners=PLAINTEXT://a:9092,PLAINTEXT://b:9092",
        "Invalid value PLAINTEXT://a:9092,PLAINTEXT://b:9092 for configuration advertised.listeners: duplicate listener PLAINTEXT"
    )]
    [InlineData(
        "advertised.listeners=CONTROLLER://localhost:9093",
        "Invalid value CONTROLLER://localhost:9093 for configuration advertised.listeners: a broker needs an advertised listener for clients"
    )]
    [InlineData(
        "advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://0.0.0.0:9093",
        "Invalid value CONTROLLER for configuration advertised.listeners: clients cannot connect to 0.0.0.0; set the address at which they reach the node"
    )]
    [InlineData(
        "inter.broker.listener.name=CONTROLLER",
        "Invalid value CONTROLLER for configuration inter.broker.listener.name: it must be an advertised listener for clients: PLAINTEXT"
    )]
    [InlineData(
        "security.inter.broker.protocol=PLAINTEXT",
        "Invalid value PLAINTEXT for configuration inter.broker.listener.name: only one of inter.broker.listener.name and security.inter.broker.protocol can be set"
    )]
    [InlineData(
        "listener.name.plaintext.max.connections=some",
        "Invalid value some for configuration listener.name.plaintext.max.connections: a number from 0 is needed"
    )]
    [InlineData(
        "listener.name.PLAINTEXT.ssl.client.auth=required\nlistener.name.plaintext.ssl.client.auth=none",
        "Different values for one configuration: listener.name.PLAINTEXT.ssl.client.auth and listener.name.plaintext.ssl.client.auth"
    )]
    [InlineData(
        "log.flush.interval.ms=-1",
        "Invalid value -1 for configuration log.flush.interval.ms: Value must be at least 0, as the default of a topic's flush.ms"
    )]
    public void An_invalid_value_is_reported_with_its_key(string line, string message) =>
        Assert.Equal(message, Assert.Throws<ConfigException>(() => NodeConfiguration.Load($"{Combined}\n{line}\n", [])).Message);

    [Theory]
    [InlineData("node.id", "Missing configuration node.id: every node of a cluster needs a unique id")]
    [InlineData("process.roles", "Missing configuration process.roles: it must be broker, controller, or both")]
    public void A_missing_required_key_is_an_error(string key, string message)
    {
        string file = string.Join('\n', Combined.Split('\n').Where(line => !line.StartsWith(key, StringComparison.Ordinal)));
        Assert.Equal(message, Assert.Throws<ConfigException>(() => NodeConfiguration.Load(file, [])).Message);
    }

    [Theory]
    [InlineData(
        "process.roles=controller",
        "Invalid value PLAINTEXT for configuration listeners: the node is only a controller, so all its listeners must be in controller.listener.names"
    )]
    [InlineData(
        "process.roles=broker",
        "Invalid value CONTROLLER for configuration controller.listener.names: the node is only a broker, so CONTROLLER must not be among its listeners"
    )]
    [InlineData(
        "process.roles=broker\ncontroller.listener.names=QUORUM\ncontroller.quorum.voters=1@a:1\nlistener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,QUORUM:PLAINTEXT",
        "Invalid value 1@a:1 for configuration controller.quorum.voters: the node is only a broker, so its node.id, 1, must not be among the voters"
    )]
    public void Listeners_and_voters_must_match_the_roles(string lines, string message) =>
        Assert.Equal(message, Assert.Throws<ConfigException>(() => NodeConfiguration.Load($"{Combined}\n{lines}\n", [])).Message);

    [Fact]
    public void A_malformed_file_is_reported_with_the_line() =>
        Assert.Equal(
            "The configuration file cannot be read: line 2: \\u must be followed by four hexadecimal digits",
            Assert.Throws<ConfigException>(() => NodeConfiguration.Load("node.id=1\nbroker.rack=\\u12", [])).Message
        );

    [Theory]
    [InlineData("novalue")]
    [InlineData("=1")]
    public void A_setting_without_key_or_equals_sign_is_refused(string text) =>
        Assert.Throws<ConfigException>(() => NodeConfiguration.ParseSet(text));

    [Fact]
    public void The_example_file_of_Kafka_is_valid()
    {
        NodeConfiguration configuration = NodeConfiguration.Load(Combined, []);
        Assert.Equal(1, configuration.Options.NodeId);
        Assert.Equal(["/tmp/kraft-combined-logs"], configuration.Options.LogDirs);
        Assert.Equal(["PLAINTEXT", "CONTROLLER"], configuration.Options.Listeners.Select(listener => listener.Name));
        Assert.False(configuration.Options.FormatsOnStart);
        Assert.Empty(configuration.Warnings);
    }

    [Fact]
    public void Without_a_file_a_node_listens_on_loopback_and_formats_its_directories()
    {
        NodeConfiguration configuration = NodeConfiguration.Load(null, []);
        ListenerOptions listener = Assert.Single(configuration.Options.Listeners);
        Assert.Equal(("127.0.0.1", 9092, true, true), (listener.Host, listener.Port, listener.ServesBroker, listener.ServesController));
        Assert.True(configuration.Options.FormatsOnStart);
        Assert.Equal(1, configuration.Options.Values.Get(OffsetKeys.OffsetsTopicReplicationFactor));
        Assert.Empty(configuration.Warnings);
    }

    [Fact]
    public void The_command_line_overrides_the_file()
    {
        NodeConfiguration configuration = NodeConfiguration.Load(
            Combined,
            [
                NodeConfiguration.ParseSet("num.partitions=3"),
                NodeConfiguration.ParseSet("log.dirs=/a,/b"),
                NodeConfiguration.ParseSet("num.partitions=4"),
            ]
        );
        Assert.Equal(4, configuration.Options.Values.Get(TopicDefaultKeys.NumPartitions));
        Assert.Equal(["/a", "/b"], configuration.Options.LogDirs);
    }

    [Fact]
    public void Listeners_and_mechanisms_can_be_named_in_any_letter_case()
    {
        NodeConfiguration configuration = NodeConfiguration.Load(
            $"{Combined}\nlistener.name.PLAINTEXT.ssl.client.auth=required\nlistener.name.PlainText.PLAIN.connections.max.reauth.ms=5\n",
            [NodeConfiguration.ParseSet("listener.name.Plaintext.ssl.client.auth=requested")]
        );
        var listener = new ListenerValues(configuration.Options.Values, "PLAINTEXT");
        Assert.Equal("requested", listener.Get(SslKeys.SslClientAuth));
        Assert.Equal(5, listener.Get(ListenerKeys.ConnectionsMaxReauthMs, "PLAIN"));
        Assert.Empty(configuration.Warnings);
    }

    [Fact]
    public void Broker_id_is_a_synonym_of_node_id()
    {
        string file = Combined.Replace("node.id", "broker.id", StringComparison.Ordinal);
        Assert.Equal(1, NodeConfiguration.Load(file, []).Options.NodeId);
    }

    [Fact]
    public void All_errors_in_a_file_are_reported_together()
    {
        string message = Assert
            .Throws<ConfigException>(() =>
                NodeConfiguration.Load(
                    $"{Combined}\nnum.partitions=many\nlog.retension.ms=1\nprocess.roles=\nlog.retention.hours=0\nmax.connections.per.ip=0\nauthorizer.class.name=a.B\n",
                    []
                )
            )
            .Message;
        Assert.Equal(
            [
                "6 settings are wrong:",
                "  Unknown configuration log.retension.ms: did you mean log.retention.ms?",
                "  Invalid value many for configuration num.partitions: Not a number of type INT",
                "  Invalid value  for configuration process.roles: List must not be empty; it takes: broker, controller",
                "  Invalid value a.B for configuration authorizer.class.name: only org.apache.kafka.metadata.authorizer.StandardAuthorizer is available; remove the key to start a node that allows everything to everybody",
                "  Invalid value 0 for configuration log.retention.hours: it must be at least 1, or -1 for no limit",
                "  Invalid value 0 for configuration max.connections.per.ip: it can be 0 only where max.connections.per.ip.overrides lets somebody in",
            ],
            message.Split('\n')
        );
    }

    [Fact]
    public void Keys_of_other_versions_and_programs_are_ignored_with_one_warning()
    {
        NodeConfiguration configuration = NodeConfiguration.Load(
            $"{Combined}\nzookeeper.connect=localhost:2181\nconfluent.license.topic=x\ninter.broker.protocol.version=3.4\nretention.ms=5\nport=9092\nhost.name=h\n",
            []
        );
        Assert.Equal(
            [
                "confluent.license.topic, host.name, inter.broker.protocol.version, port, retention.ms (a topic's key; the node's is log.retention.ms), zookeeper.connect: "
                    + "no keys of a Kafka 4 node, and ignored",
            ],
            configuration.Warnings
        );
        Assert.Empty(configuration.Options.Values.Others);
    }

    [Theory]
    [InlineData("process.roles=broker,controller,broker")]
    [InlineData("listeners=PLAINTEXT://:9092,CONTROLLER://:9093,PLAINTEXT://:9092")]
    [InlineData("controller.listener.names=CONTROLLER,CONTROLLER")]
    [InlineData("compression.type=gzip \t")]
    [InlineData("inter.broker.listener.name=PLAINTEXT ")]
    [InlineData("listener.security.protocol.map=PLAINTEXT: PLAINTEXT, CONTROLLER : PLAINTEXT")]
    public void Duplicate_list_entries_and_whitespace_are_accepted_as_in_Kafka(string line) =>
        Assert.Empty(NodeConfiguration.Load($"{Combined}\n{line}\n", []).Warnings);

    [Fact]
    public void Without_a_protocol_map_controller_listeners_use_plaintext()
    {
        string file = string.Join(
            '\n',
            Combined
                .Replace("CONTROLLER", "QUORUM", StringComparison.Ordinal)
                .Split('\n')
                .Where(line => !line.StartsWith("listener.security", StringComparison.Ordinal))
        );
        Assert.Equal(["PLAINTEXT", "QUORUM"], NodeConfiguration.Load(file, []).Options.Listeners.Select(listener => listener.Name));
    }

    [Theory]
    [InlineData("listeners=SSL://:9092,CONTROLLER://:9093\nadvertised.listeners=SSL://localhost:9092\ninter.broker.listener.name=SSL")]
    [InlineData("process.roles=broker\nlisteners=SSL://:9092\nadvertised.listeners=SSL://localhost:9092\ninter.broker.listener.name=SSL")]
    [InlineData(
        "process.roles=broker\nlisteners=PLAINTEXT://:9092\nadvertised.listeners=PLAINTEXT://localhost:9092\ncontroller.listener.names=CONTROLLER,SASL_SSL"
    )]
    [InlineData(
        "process.roles=broker\nlisteners=CLIENTS://:9092\nadvertised.listeners=CLIENTS://localhost:9092\ninter.broker.listener.name=CLIENTS\nlistener.security.protocol.map=CLIENTS:PLAINTEXT"
    )]
    public void Controllers_are_not_reached_in_plaintext_because_a_mapping_is_missing(string lines)
    {
        string file = string.Join(
            '\n',
            Combined.Split('\n').Where(line => !line.StartsWith("listener.security", StringComparison.Ordinal))
        );
        Assert.Contains(
            "no security protocol for listener CONTROLLER",
            Assert.Throws<ConfigException>(() => NodeConfiguration.Load($"{file}\n{lines}\n", [])).Message
        );
    }

    [Fact]
    public void Only_listeners_in_advertised_listeners_are_advertised()
    {
        const string lines =
            "listeners=PLAINTEXT://:9092,INSIDE://0.0.0.0:9094,CONTROLLER://:9093\nadvertised.listeners=PLAINTEXT://public:9092\nlistener.security.protocol.map=PLAINTEXT:PLAINTEXT,INSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT";
        NodeConfiguration configuration = NodeConfiguration.Load($"{Combined}\n{lines}\n", []);
        Assert.Equal(
            ["PLAINTEXT"],
            configuration.Options.Listeners.Where(listener => listener.IsAdvertised).Select(listener => listener.Name)
        );
    }

    [Theory]
    [InlineData("create.topic.policy.class.name", "use a topic policy instead")]
    [InlineData("alter.config.policy.class.name", "use a topic policy instead")]
    [InlineData("principal.builder.class", "ssl.principal.mapping.rules")]
    [InlineData("listener.name.plaintext.principal.builder.class", "ssl.principal.mapping.rules")]
    [InlineData("client.quota.callback.class", "moldau quota set")]
    [InlineData("ssl.engine.factory.class", "ssl.keystore.")]
    public void A_class_that_would_guard_something_stops_the_start_unless_its_key_is_emptied(string key, string instead)
    {
        ConfigException refusal = Assert.Throws<ConfigException>(() => NodeConfiguration.Load(null, [new(key, "com.example.Guard")]));
        Assert.Contains(instead, refusal.Message, StringComparison.Ordinal);
        Assert.NotNull(NodeConfiguration.Load(null, [new(key, "")]).Options);
    }

    [Theory]
    [InlineData("num.io.threads=8", "num.io.threads is accepted and has no effect here")]
    [InlineData("super.users=User:admin", "super.users is accepted and has no effect here")]
    [InlineData(
        "listener.name.plaintext.num.network.threads=5",
        "listener.name.plaintext.num.network.threads is accepted and has no effect here"
    )]
    [InlineData("replica.socket.receive.buffer.bytes=65536", "replica.socket.receive.buffer.bytes is accepted and has no effect yet")]
    public void Keys_without_effect_are_accepted_with_a_warning(string line, string warning)
    {
        NodeConfiguration configuration = NodeConfiguration.Load($"{Combined}\n{line}\n", []);
        Assert.Equal([warning], configuration.Warnings);
    }

    [Fact]
    public void An_IPv4_and_an_IPv6_listener_may_share_a_port() =>
        Assert.Equal(
            3,
            NodeConfiguration
                .Load(
                    $"{Combined}\nlisteners=PLAINTEXT://127.0.0.1:9092,SECOND://[::1]:9092,CONTROLLER://:9093\nlistener.security.protocol.map=PLAINTEXT:PLAINTEXT,SECOND:PLAINTEXT,CONTROLLER:PLAINTEXT\n",
                    []
                )
                .Options.Listeners.Length
        );
}
