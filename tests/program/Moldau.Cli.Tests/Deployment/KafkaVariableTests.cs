using System.Text;
using Moldau.Broker;
using Moldau.Broker.Configuration;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Runtime.Files;
using Moldau.ServiceSupport.Providers;
using Moldau.Starting;
using Moldau.Starting.Images;

namespace Moldau.Cli.Tests.Deployment;

/// <summary>Translates the variables of Kafka's images, in a container whose files are a table.</summary>
public sealed class KafkaVariableTests
{
    private const string Apache =
            """
                KAFKA_NODE_ID=1
                KAFKA_PROCESS_ROLES=broker,controller
                KAFKA_LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9093
                KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:9092
                KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
                KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:9093
                """,
        Bitnami =
            """
                KAFKA_CFG_NODE_ID=0
                KAFKA_CFG_PROCESS_ROLES=controller,broker
                KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://:9092,CONTROLLER://:9093
                KAFKA_CFG_ADVERTISED_LISTENERS=SASL_PLAINTEXT://kafka:9092
                KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:SASL_PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT
                KAFKA_CFG_CONTROLLER_LISTENER_NAMES=CONTROLLER
                KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=0@kafka:9093
                KAFKA_CFG_INTER_BROKER_LISTENER_NAME=SASL_PLAINTEXT
                KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL=PLAIN
                KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL=PLAIN
                """;

    private readonly Container container = new();

    private StartSettings settings = new(null, null, null, [])
    {
        Image = new ImageDefaults
        {
            Directory = "/app/data",
            Listeners = "PLAINTEXT://0.0.0.0:9092",
            AdvertisedListeners = "PLAINTEXT://localhost:9092",
            Metrics = "0.0.0.0:9404",
        },
    };

    [Theory]
    [InlineData("KAFKA_ZOOKEEPER_CONNECT=zookeeper:2181", "ZooKeeper is not supported")]
    [InlineData("KAFKA_CFG_ZOOKEEPER_CONNECT=zookeeper:2181", "ZooKeeper is not supported")]
    [InlineData("KAFKA_NODE_ID_COMMAND=hostname", "no shell")]
    [InlineData("KAFKA_LOG_RETENTION_HOUR=-1", "did you mean the key log.retention.hours")]
    [InlineData("KAFKA_SSL_CLIENT_AUT=required", "did you mean the key ssl.client.auth")]
    [InlineData("KAFKA_CONFLUENT_AUTHORIZER_ACCESS_RULE_PROVIDERS=CONFLUENT", "Confluent Server")]
    [InlineData("KAFKA_AUTHORIZER_CLASS_NAME=com.example.Authorizer", "authorizer.class.name")]
    [InlineData("KAFKA_LOG_RETENTION_HOURS=forever", "log.retention.hours")]
    [InlineData("KAFKA_CFG_LOG_RETENTION_HOURS=1", "only Bitnami's image reads it")]
    [InlineData("KAFKA_CFG_LOG_DIRS=/bitnami/kafka/data", "only Bitnami's image reads it")]
    [InlineData("KAFKA_AUTHORIZER_CLASS=kafka.security.authorizer.AclAuthorizer", "no key authorizer.class")]
    [InlineData("KAFKA_LOG_RETENTION_DAYS=30", "no key log.retention.days")]
    [InlineData("KAFKA_SSL_ENABLED=true", "no key ssl.enabled")]
    [InlineData("KAFKA_SASL_REQUIRED=true", "no key sasl.required")]
    [InlineData("KAFKA_RETENTION_MS=-1", "did you mean log.retention.ms")]
    [InlineData("KAFKA_CLEANUP_POLICY=compact", "did you mean log.cleanup.policy")]
    public void A_variable_for_security_or_data_that_cannot_take_effect_stops_the_start_with_its_name(string variable, string reason)
    {
        string message = Assert.Throws<ConfigException>(() => Load(Apache, variable)).Message;
        Assert.Contains(variable.Split('=')[0], message, StringComparison.Ordinal);
        Assert.Contains(reason, message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("KAFKA_", "KAFKA_BROKER_ID=7", 7)]
    [InlineData("KAFKA_", "KAFKA_BROKER_ID=-1", 1001)]
    [InlineData("KAFKA_", "KAFKA_NODE_ID=3\nKAFKA_CONTROLLER_QUORUM_VOTERS=3@localhost:9094", 3)]
    [InlineData("KAFKA_CFG_", "KAFKA_BROKER_ID=0", 0)]
    public void A_broker_for_ZooKeeper_is_a_whole_node_that_warns_that_it_is_alone(string prefix, string id, int nodeId)
    {
        NodeConfiguration loaded = Load(
            $"{prefix}ZOOKEEPER_CONNECT=zookeeper:2181",
            $"{prefix}ZOOKEEPER_SET_ACL=true",
            $"{prefix}ADVERTISED_LISTENERS=PLAINTEXT://kafka:9092",
            $"{prefix}AUTHORIZER_CLASS_NAME=kafka.security.authorizer.AclAuthorizer",
            $"{prefix}DEFAULT_REPLICATION_FACTOR=1",
            id
        );
        IReadOnlyDictionary<string, string> given = loaded.Options.Values.Given;
        Assert.Equal(nodeId, loaded.Options.NodeId);
        Assert.Equal("kafka", Assert.Single(loaded.Options.Listeners).AdvertisedHost);
        Assert.Equal(("1", "broker,controller"), (given["offsets.topic.replication.factor"], given["process.roles"]));
        Assert.True(AuthorizerOptions.From(loaded.Options.Values).IsEnabled);
        Assert.Contains("is alone", Assert.Single(loaded.Warnings, static each => each.Contains("ZOOKEEPER", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_broker_for_ZooKeeper_advertises_the_host_name_of_old_files()
    {
        ListenerOptions listener = Assert.Single(
            Load("KAFKA_ZOOKEEPER_CONNECT=zk", "KAFKA_ADVERTISED_HOST_NAME=10.0.0.5", "KAFKA_ADVERTISED_PORT=19092").Options.Listeners
        );
        Assert.Equal((9092, "10.0.0.5", 19092), (listener.Port, listener.AdvertisedHost, listener.AdvertisedPort));
    }

    [Theory]
    [InlineData("KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=3")]
    [InlineData("KAFKA_CFG_DEFAULT_REPLICATION_FACTOR=2")]
    [InlineData("KAFKA_CONFLUENT_LICENSE_TOPIC_REPLICATION_FACTOR=3")]
    [InlineData("KAFKA_MIN_INSYNC_REPLICAS=2")]
    public void One_of_several_brokers_for_ZooKeeper_is_refused_with_the_variables_for_a_quorum(string variable)
    {
        string message = Refusal("KAFKA_ZOOKEEPER_CONNECT=zookeeper:2181", variable);
        Assert.Contains(variable, message, StringComparison.Ordinal);
        Assert.Contains("KAFKA_CONTROLLER_QUORUM_VOTERS", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=3", "KAFKA_BROKER_ID=1")]
    [InlineData("KAFKA_CONFLUENT_LICENSE_TOPIC_REPLICATION_FACTOR=3", "KAFKA_BROKER_ID=1")]
    [InlineData("KAFKA_MIN_INSYNC_REPLICAS=2", "KAFKA_NODE_ID=1\nKAFKA_PROCESS_ROLES=broker,controller")]
    public void One_of_several_brokers_without_ZooKeeper_or_a_quorum_is_refused(string variable, string identity)
    {
        string message = Refusal(variable, identity, "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka1:9092");
        Assert.Contains($"would be alone, but {variable}", message, StringComparison.Ordinal);
        Assert.Contains("KAFKA_CONTROLLER_QUORUM_VOTERS", message, StringComparison.Ordinal);
        Assert.DoesNotContain(Load(Apache, variable).Warnings, static each => each.Contains("alone", StringComparison.Ordinal));
    }

    [Fact]
    public void A_broker_with_only_an_id_warns_that_it_is_alone() =>
        Assert.Single(Load("KAFKA_BROKER_ID=1").Warnings, static each => each.Contains("is alone", StringComparison.Ordinal));

    [Theory]
    [InlineData(MountTable.Declared, true)]
    [InlineData("/var/lib/kafka", true)]
    [InlineData("/var/lib/kafka/data", false)]
    [InlineData("/tmp/kraft-combined-logs", false)]
    public void The_first_start_says_that_earlier_topics_may_be_in_the_anonymous_volume_of_cp_kafka(string volume, bool isWarned)
    {
        container.Files[$"{volume}/."] = "";
        container.Files["/proc/self/mounts"] = $"/dev/vda {volume} ext4 rw 0 0\n";
        if (volume == MountTable.Declared)
            container.Link = ("/var/lib/kafka/data", MountTable.Declared);
        bool IsWarned() => Load(Apache).Warnings.Any(static each => each.Contains("earlier topics may be", StringComparison.Ordinal));
        Assert.Equal(isWarned, IsWarned());

        container.Files[$"{(volume == "/var/lib/kafka" ? "/var/lib/kafka/data" : volume)}/meta.properties"] = "";
        Assert.False(IsWarned());
    }

    [Fact]
    public void A_broker_for_ZooKeeper_continues_its_own_data_but_not_those_of_Kafka()
    {
        const string ZooKeeper = "KAFKA_ZOOKEEPER_CONNECT=zookeeper:2181\nKAFKA_BROKER_ID=1";
        container.Files["/var/lib/kafka/data/meta.properties"] = "node.id=1\nversion=1\n";
        Assert.Equal(["/var/lib/kafka/data"], Load(ZooKeeper).Options.LogDirs);
        Assert.Contains("3.9", Refusal(ZooKeeper, "KAFKA_ZOOKEEPER_METADATA_MIGRATION_ENABLE=true"), StringComparison.Ordinal);
        container.Files["/var/lib/kafka/data/meta.properties"] = "#\r\nbroker.id=1\r\nversion=0\r\n";
        Assert.Contains("/var/lib/kafka/data has data of a broker with ZooKeeper", Refusal(ZooKeeper), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, "/var/lib/kafka/data")]
    [InlineData("/app/data", "/app/data")]
    [InlineData("/tmp/kraft-combined-logs", "/tmp/kraft-combined-logs")]
    [InlineData("/bitnami/kafka", "/bitnami/kafka/data")]
    [InlineData("/var/lib/kafka", "/var/lib/kafka/data")]
    [InlineData("/var/lib/kafka/data", "/var/lib/kafka/data")]
    public void A_volume_of_the_user_wins_over_the_declared_one(string? volume, string directory)
    {
        string[] points = [.. volume is null ? [] : (string[])[volume], MountTable.Declared];
        foreach (string point in points)
            container.Files[$"{point}/."] = "";
        container.Files["/proc/self/mounts"] = string.Concat(points.Select(static point => $"/dev/vda {point} ext4 rw 0 0\n"));
        if (volume?.StartsWith("/var/lib/kafka", StringComparison.Ordinal) != true)
            container.Link = ("/var/lib/kafka/data", MountTable.Declared);
        bool IsWarned() => Load(Apache).Warnings.Any(static each => each.Contains(MountTable.Declared, StringComparison.Ordinal));
        Assert.Equal([directory], Load(Apache).Options.LogDirs);
        Assert.False(IsWarned());

        // The earlier container had no volume.
        container.Files[$"{MountTable.Declared}/meta.properties"] = "";
        Assert.Equal([directory], Load(Apache).Options.LogDirs);
        Assert.Equal(volume is not null, IsWarned());

        container.Files[$"{directory}/meta.properties"] = "";
        Assert.Equal([directory], Load(Apache).Options.LogDirs);
        Assert.False(IsWarned());
    }

    [Fact]
    public void Bitnamis_prefix_has_no_effect_among_the_variables_for_another_image()
    {
        NodeConfiguration loaded = Load(Apache, "KAFKA_DEFAULT_REPLICATION_FACTOR=1", "KAFKA_CFG_DEFAULT_REPLICATION_FACTOR=3");
        Assert.Equal("1", loaded.Options.Values.Given["default.replication.factor"]);
        Assert.Contains(loaded.Warnings, static each =>
            each.StartsWith("KAFKA_CFG_DEFAULT_REPLICATION_FACTOR is", StringComparison.Ordinal)
        );
        Assert.Contains("Different values", Refusal(Bitnami, "KAFKA_NODE_ID=2"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Bitnami)]
    [InlineData("KAFKA_CFG_NUM_PARTITIONS=2")]
    public void Among_Bitnamis_variables_only_its_aliases_count_without_the_prefix(string others)
    {
        Assert.Contains(
            "KAFKA_LOG_RETENTION_MS: other variables are for Bitnami's image",
            Refusal(others, "KAFKA_CFG_LOG_RETENTION_HOURS=-1", "KAFKA_LOG_RETENTION_MS=60000"),
            StringComparison.Ordinal
        );
        NodeConfiguration loaded = Load(
            others,
            "KAFKA_LOG_RETENTION_HOURS=5",
            "KAFKA_LOG_ROLL_HOURS=1",
            "KAFKA_MOLDAU_DURABILITY=pagecache"
        );
        IReadOnlyDictionary<string, string> given = loaded.Options.Values.Given;
        Assert.Equal(
            ("5", "pagecache", false),
            (given["log.retention.hours"], given["moldau.durability"], given.ContainsKey("log.roll.hours"))
        );
        Assert.Contains(loaded.Warnings, static each => each.StartsWith("KAFKA_LOG_ROLL_HOURS is ignored", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(Apache, "KAFKA_CLEANUP_POLICY=delete")]
    [InlineData(Apache, "KAFKA_RETENTION_MS=7200000", "KAFKA_LOG_RETENTION_HOURS=2")]
    [InlineData(Apache, "KAFKA_SEGMENT_MS=5")]
    [InlineData(Apache, "KAFKA_LISTENER_NAME_PLAINTEXT_SASL_MECHANISM=PLAIN")]
    [InlineData(Apache, "KAFKA_SSL_ENABLED=false")]
    [InlineData(Apache, "KAFKA_SSL_KEYSTORE_FILENAME=node.jks")]
    [InlineData(Bitnami, "KAFKA_SASL_MECHANISM=PLAIN")]
    [InlineData(Bitnami, "KAFKA_MIN_INSYNC_REPLICAS=1")]
    [InlineData(Bitnami, "KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER")]
    [InlineData(Bitnami, "KAFKA_LOG_RETENTION_CHECK_INTERVALS_MS=1000")]
    public void A_leftover_that_loses_nothing_gets_a_warning_with_its_name(string others, string variable, params string[] more) =>
        Assert.Contains(Load([others, variable, .. more]).Warnings, each =>
            each.StartsWith(variable.Split('=')[0], StringComparison.Ordinal)
        );

    [Fact]
    public void Users_without_a_SASL_listener_for_clients_get_a_warning_that_the_broker_is_open()
    {
        bool Warns(string others) =>
            Load(others, "KAFKA_CLIENT_USERS=ann", "KAFKA_CLIENT_PASSWORDS=one")
                .Warnings.Any(static each => each.Contains("the broker is open", StringComparison.Ordinal));
        Assert.True(Warns(Apache));
        Assert.True(Warns(Bitnami.Replace("SASL_PLAINTEXT:SASL_PLAINTEXT", "SASL_PLAINTEXT:PLAINTEXT", StringComparison.Ordinal)));
        Assert.False(Warns(Bitnami));
    }

    [Fact]
    public void Bitnamis_variables_are_recognized_with_its_other_name_for_the_roles()
    {
        container.Files["/bitnami/"] = "";
        Assert.Equal(
            ["/bitnami/kafka/data"],
            Load(Bitnami.Replace("CFG_PROCESS_ROLES", "PROCESS_ROLES", StringComparison.Ordinal)).Options.LogDirs
        );
    }

    [Fact]
    public void A_misspelled_key_of_SASL_stops_only_a_node_that_uses_it()
    {
        const string Misspelled = "KAFKA_SSL_ENABLED_MECHANISMS=PLAIN";
        Assert.Contains(
            "KAFKA_SSL_ENABLED_MECHANISMS is ignored: did you mean the key sasl.enabled.mechanisms?",
            Load(Apache, Misspelled).Warnings
        );
        Assert.Contains("did you mean the key sasl.enabled.mechanisms", Refusal(Bitnami, Misspelled), StringComparison.Ordinal);
    }

    [Fact]
    public void Variables_that_are_no_settings_change_nothing()
    {
        NodeConfiguration loaded = Load(
            """
            KAFKA_PORT=tcp://10.0.0.1:9092
            KAFKA_PORT_9092_TCP_ADDR=10.0.0.1
            KAFKA_SERVICE_HOST=10.0.0.1
            KAFKA_ZOOKEEPER_SERVICE_PORT_CLIENT=2181
            KAFKA_HEAP_OPTS=-Xmx1g
            KAFKA_JMX_HOSTNAME=localhost
            KAFKA_NUM_PARTITION=3
            KAFKA_CONFLUENT_LICENSE_TOPIC_REPLICATION_FACTOR=1
            """
        );

        Assert.Equal(settings.WithVolume(container).Load().Options.Values.Given.Order(ByKey), loaded.Options.Values.Given.Order(ByKey));
        Assert.True(loaded.Options.FormatsOnStart);
        Assert.Equal(
            [
                "KAFKA_NUM_PARTITION is ignored: did you mean the key num.partitions?",
                "KAFKA_HEAP_OPTS, KAFKA_JMX_HOSTNAME: for Java, and ignored",
                "KAFKA_CONFLUENT_LICENSE_TOPIC_REPLICATION_FACTOR: for no key of a Kafka 4 node, and ignored",
            ],
            loaded.Warnings.Except(settings.Load().Warnings)
        );
    }

    [Fact]
    public void Variables_without_roles_add_to_the_defaults_of_the_image()
    {
        NodeOptions node = Load("KAFKA_LOG_RETENTION_HOURS=-1", "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:19092").Options;
        Assert.Equal(("-1", "PLAINTEXT://0.0.0.0:19092"), (node.Values.Given["log.retention.hours"], node.Values.Given["listeners"]));
        Assert.Equal(["/app/data"], node.LogDirs);
    }

    [Fact]
    public void Variables_with_roles_have_Kafkas_defaults_and_Bitnamis_those_of_its_file()
    {
        Assert.Equal(3, Load(Apache).Options.Values.Get(OffsetKeys.OffsetsTopicReplicationFactor));
        Assert.Equal(1, Load(Bitnami).Options.Values.Get(OffsetKeys.OffsetsTopicReplicationFactor));
    }

    [Theory]
    [InlineData(Apache, "KAFKA_LISTENER_NAME_SASL__PLAINTEXT_SCRAM___SHA___512_SASL_JAAS_CONFIG")]
    [InlineData(Bitnami, "KAFKA_CFG_LISTENER_NAME_SASL_PLAINTEXT_SCRAM-SHA-512_SASL_JAAS_CONFIG")]
    public void Underscores_and_the_escapes_of_a_properties_file_are_read_as_the_images_do(string others, string variable)
    {
        var variables = new KafkaVariables(
            [.. Parse(others), new(variable, "Module required \\\n  user=\"a\\\\b\"\npassword=\"c\";\n")],
            container
        );
        Assert.Equal(
            "Module required user=\"a\\b\"\npassword=\"c\";",
            variables["listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config"]
        );
    }

    [Fact]
    public void Arguments_and_the_file_win_and_a_warning_names_the_variables()
    {
        string file = Path.GetTempFileName();
        File.WriteAllText(file, "num.partitions=5\nlog.dirs=/from/file");
        settings = settings with { ConfigFile = file, Sets = ["log.retention.hours=7"] };
        NodeConfiguration loaded = Load(Apache, "KAFKA_NUM_PARTITIONS=2", "KAFKA_LOG_RETENTION_HOURS=1", "KAFKA_LOG_DIRS=/x");
        File.Delete(file);

        IReadOnlyDictionary<string, string> given = loaded.Options.Values.Given;
        Assert.Equal(("5", "7", "/from/file"), (given["num.partitions"], given["log.retention.hours"], given["log.dirs"]));
        Assert.Contains(loaded.Warnings, static each => each.Contains("num.partitions (KAFKA_NUM_PARTITIONS)", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(Apache, "/app/data")]
    [InlineData(Apache, "/var/lib/kafka/data", "/var/lib/kafka/data/")]
    [InlineData(Apache, "/tmp/kafka-logs", "/var/lib/kafka/data/", "/tmp/kafka-logs/meta.properties")]
    [InlineData(Apache, "/app/data", "/var/lib/kafka/data/", "/app/data/meta.properties")]
    [InlineData(Bitnami, "/bitnami/kafka/data", "/bitnami/")]
    [InlineData("KAFKA_CFG_NUM_PARTITIONS=2", "/bitnami/kafka/data", "/bitnami/kafka/data/meta.properties")]
    [InlineData("KAFKA_CFG_NUM_PARTITIONS=2", "/app/data", "/bitnami/kafka/data/meta.properties", "/app/data/meta.properties")]
    public void The_directory_is_the_one_that_holds_a_node_or_else_the_volume(string variables, string expected, params string[] files)
    {
        Array.ForEach(files, path => container.Files[path] = "");
        Assert.Equal([expected], Load(variables).Options.LogDirs);
    }

    [Theory]
    [InlineData("/bitnami/kafka/config/certs", "/app/data")]
    [InlineData("/bitnami", "/bitnami/kafka/data")]
    [InlineData("/bitnami/kafka/data", "/bitnami/kafka/data")]
    public void A_folder_that_only_leads_to_mounted_certificates_is_no_volume(string mounted, string expected)
    {
        container.Files[$"{mounted}/"] = "";
        container.Files["/proc/self/mounts"] = $"overlay / overlay rw 0 0\n/dev/sda1 {mounted} ext4 rw 0 0\n";
        Assert.Equal([expected], Load(Bitnami).Options.LogDirs);
    }

    [Fact]
    public void A_start_without_variables_continues_the_node_that_it_finds()
    {
        container.Files["/bitnami/kafka/data/meta.properties"] = "";
        Assert.Equal(["/bitnami/kafka/data"], Load().Options.LogDirs);
        container.Files["/app/data/meta.properties"] = "";
        Assert.Equal(["/app/data"], Load().Options.LogDirs);
    }

    [Theory]
    [InlineData(null, null)]
    [InlineData("a:9092,b:9092,c:9092", 2)]
    public void Data_in_the_home_directory_is_not_left_behind_for_the_default_of_the_image(string? cluster, int? node)
    {
        settings = settings with { Cluster = cluster, Node = node };
        container.Files[Path.Join(settings.HomeDirectory, "meta.properties")] = "";
        Assert.Equal([settings.HomeDirectory], Load().Options.LogDirs);
        Assert.Equal([settings.HomeDirectory], Load("KAFKA_NUM_PARTITIONS=2").Options.LogDirs);
        container.Files["/app/data/meta.properties"] = "";
        Assert.Contains("each hold a node", Refusal(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("num.partitions=2", "0.0.0.0:9092", "localhost:9092")]
    [InlineData("advertised.listeners=PLAINTEXT://far:19092", "0.0.0.0:9092", "far:19092")]
    [InlineData("listeners=PLAINTEXT://kafka:9094", "kafka:9094", "kafka:9094")]
    public void The_default_listeners_apply_only_if_none_is_configured(string set, string bound, string advertised)
    {
        settings = settings with { Sets = [set] };
        NodeOptions node = Load().Options;
        ListenerOptions listener = Assert.Single(node.Listeners);
        Assert.Equal((bound, advertised), ($"{listener.Host}:{listener.Port}", $"{listener.AdvertisedHost}:{listener.AdvertisedPort}"));
        Assert.Equal(["/app/data"], node.LogDirs);
    }

    [Theory]
    [InlineData("PLAINTEXT://:9092")]
    [InlineData("PLAINTEXT://:9092,")]
    [InlineData("")]
    public void A_listener_without_a_host_advertises_the_host_name(string advertised) =>
        Assert.Equal(OwnAddress.MachineName, Load(Apache, $"KAFKA_ADVERTISED_LISTENERS={advertised}").Options.Listeners[0].AdvertisedHost);

    [Theory]
    [InlineData("data", "ext4 rw", null, true)]
    [InlineData("kafka-logs-1", "ext4 rw,noatime", "meta.properties", true)]
    [InlineData("data", "ext4 rw", "samples.json", false)]
    [InlineData("data", "ext4 ro", null, false)]
    [InlineData("data", "tmpfs rw", null, false)]
    [InlineData("secrets", "ext4 rw", null, false)]
    public void A_volume_for_data_is_reported_only_while_the_data_is_outside_all_volumes(
        string name,
        string mount,
        string? file,
        bool isForData
    )
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("moldau-volume-");
        string volume = folder.CreateSubdirectory(name).FullName;
        if (file is not null)
            File.WriteAllText(Path.Join(volume, file), "");
        container.Files["/proc/self/mounts"] = $"overlay / overlay rw 0 0\ndisk {volume} {mount} 0 0\ndisk /other xfs rw 0 0\n";
        MountTable mounts = MountTable.Read(container)!;
        Assert.Equal(isForData ? volume : null, VolumeChecks.FindUnused(mounts, ["/app/data"])?.Volume);
        Assert.Null(VolumeChecks.FindUnused(mounts, [$"{volume}/node"]));
        Assert.Null(VolumeChecks.FindUnused(mounts, ["/other/node"]));
        folder.Delete(recursive: true);
    }

    [Fact]
    public void A_node_does_not_leave_its_data_and_does_not_choose_between_two()
    {
        container.Files["/app/data/meta.properties"] = "";
        Assert.Contains("KAFKA_LOG_DIRS: the node has its data in /app/data", Refusal("KAFKA_LOG_DIRS=/data"), StringComparison.Ordinal);
        Assert.Equal(["/app/data", "/more"], Load(Apache, "KAFKA_LOG_DIRS=/app/data,/more").Options.LogDirs);

        container.Files["/var/lib/kafka/data/meta.properties"] = "";
        Assert.Contains("/app/data and /var/lib/kafka/data each hold a node", Refusal(Apache), StringComparison.Ordinal);
    }

    [Fact]
    public void Bitnamis_users_become_login_modules_and_its_default_password_is_reported()
    {
        container.Files["/run/secrets/passwords"] = "one,t\"wo\n";
        NodeConfiguration loaded = Load(
            Bitnami,
            "KAFKA_CLIENT_USERS=ann;bob",
            "KAFKA_CLIENT_PASSWORDS_FILE=/run/secrets/passwords",
            "KAFKA_INTER_BROKER_USER=node",
            "KAFKA_INTER_BROKER_PASSWORD=secret"
        );

        Assert.EndsWith(
            """ username="node" password="secret" user_ann="one" user_bob="t\"wo" user_node="secret";""",
            loaded.Options.Values.Others["listener.name.sasl_plaintext.plain.sasl.jaas.config"],
            StringComparison.Ordinal
        );
        Assert.Equal(
            ["the user controller_user has Bitnami's default password"],
            loaded.Warnings.Where(static each => each.Contains("Bitnami", StringComparison.Ordinal))
        );
        Assert.Contains("KAFKA_CLIENT_PASSWORDS", Refusal(Bitnami, "KAFKA_CLIENT_USERS=ann,bob"), StringComparison.Ordinal);
    }

    [Fact]
    public void Leftovers_of_Bitnamis_variables_give_another_image_no_default_user()
    {
        string[] variables =
        [
            Apache.Replace("PLAINTEXT:", "SASL_PLAINTEXT:", StringComparison.Ordinal),
            "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
            "KAFKA_INTER_BROKER_LISTENER_NAME=SASL_PLAINTEXT",
            "KAFKA_SASL_ENABLED_MECHANISMS=PLAIN",
            "KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL=PLAIN",
            "KAFKA_INTER_BROKER_USER=node",
            "KAFKA_CLIENT_USERS=ann",
            "KAFKA_CLIENT_PASSWORDS=one",
        ];
        Assert.Contains("sasl.jaas.config", Refusal(variables), StringComparison.Ordinal);
    }

    [Fact]
    public void The_files_of_keys_and_passwords_are_found_where_the_images_look()
    {
        container.Files["/etc/kafka/secrets/node.jks"] = container.Files["/bitnami/kafka/config/certs/kafka.keystore.jks"] = "";
        container.Files["/etc/kafka/secrets/password"] = "secret\r\n";
        string listeners = "KAFKA_LISTENERS=OUT://:9094\nKAFKA_LISTENER_SECURITY_PROTOCOL_MAP=OUT:SSL";
        var apache = new KafkaVariables(
            Parse(listeners, "KAFKA_SSL_KEYSTORE_FILENAME=node.jks", "KAFKA_SSL_KEY_CREDENTIALS=password"),
            container
        );
        ApacheRules.Apply(apache);
        Assert.Equal(("/etc/kafka/secrets/node.jks", "secret"), (apache["ssl.keystore.location"], apache["ssl.key.password"]));
        Assert.Contains("KAFKA_SSL_KEY_CREDENTIALS", Refusal(listeners, "KAFKA_SSL_KEY_CREDENTIALS=absent"), StringComparison.Ordinal);

        var bitnami = new KafkaVariables(
            Parse(listeners, "KAFKA_CERTIFICATE_PASSWORD=secret", "KAFKA_TLS_OUT_CLIENT_AUTH=none"),
            container
        );
        new BitnamiRules(bitnami).Apply();
        Assert.Equal(
            ["/bitnami/kafka/config/certs/kafka.keystore.jks", "secret", "required", "none"],
            ((string[])["ssl.keystore.location", "ssl.keystore.password", "ssl.client.auth", "listener.name.out.ssl.client.auth"]).Select(
                key => bitnami[key]
            )
        );
    }

    [Theory]
    [InlineData("/mnt/shared/config/server.properties", "2")]
    [InlineData("/bitnami/kafka/config/server.properties", "5")]
    public void A_mounted_file_has_the_precedence_of_its_image(string path, string partitions)
    {
        container.Files[path] =
            string.Join(
                '\n',
                Parse(Apache).Select(static each => $"{each.Key["KAFKA_".Length..].ToLowerInvariant().Replace('_', '.')}={each.Value}")
            ) + "\nnum.partitions=5";
        IReadOnlyDictionary<string, string> given = Load("KAFKA_NUM_PARTITIONS=2").Options.Values.Given;
        Assert.Equal((partitions, "1@localhost:9093"), (given["num.partitions"], given["controller.quorum.voters"]));
    }

    [Fact]
    public void The_default_file_of_Apaches_image_applies_only_without_other_keys()
    {
        container.Files[ApacheRules.DefaultFile] = "num.partitions=5";
        Assert.Equal("5", Load("KAFKA_HEAP_OPTS=-Xmx1G").Options.Values.Given["num.partitions"]);

        NodeConfiguration withVariables = Load(Apache);
        Assert.DoesNotContain("num.partitions", withVariables.Options.Values.Given.Keys);
        Assert.Contains(withVariables.Warnings, static each => each.StartsWith(ApacheRules.DefaultFile, StringComparison.Ordinal));
    }

    [Fact]
    public void The_folder_that_is_mounted_for_Bitnamis_image_stands_for_that_of_its_configuration()
    {
        const string Jaas =
            """KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b" user_a="b"; };""";
        container.Files["/conf/kafka_jaas.conf"] = Jaas;
        container.Files["/conf/certs/ca.jks"] = "";
        container.Files["/conf/server.properties"] =
            string.Join(
                '\n',
                Parse(Bitnami).Select(static each => $"{each.Key["KAFKA_CFG_".Length..].ToLowerInvariant().Replace('_', '.')}={each.Value}")
            ) + "\nsasl.enabled.mechanisms=PLAIN\nssl.truststore.location=/opt/bitnami/kafka/config/certs/ca.jks";
        IReadOnlyDictionary<string, string> given = Load("KAFKA_MOUNTED_CONF_DIR=/conf").Options.Values.Given;
        Assert.Equal(("/conf/certs/ca.jks", Jaas), (given["ssl.truststore.location"], given["moldau.jaas.config"]));
    }

    private static Comparer<KeyValuePair<string, string>> ByKey =>
        Comparer<KeyValuePair<string, string>>.Create(static (left, right) => string.CompareOrdinal(left.Key, right.Key));

    private static KeyValuePair<string, string>[] Parse(params string[] lines) =>
        [.. lines.SelectMany(static text => text.Split('\n')).Select(NodeConfiguration.ParseSet)];

    private NodeConfiguration Load(params string[] lines) =>
        new KafkaEnvironment(Parse(lines), container).Load(settings, new PhysicalFileSystem());

    private string Refusal(params string[] lines) => Assert.Throws<ConfigException>(() => Load(lines)).Message;

    private sealed class Container : IConfigSources
    {
        public Dictionary<string, string> Files { get; } = [];

        public (string Path, string Target)? Link { get; set; }

        public string? Variable(string name) => null;

        public byte[]? File(string path) => Files.TryGetValue(path, out string? text) ? Encoding.UTF8.GetBytes(text) : null;

        public string? RealPath(string path)
        {
            string real = Link is var (link, target) ? path.Replace(link, target, StringComparison.Ordinal) : path;
            return Files.Keys.Any(each => each == real || each.StartsWith($"{real}/", StringComparison.Ordinal)) ? real : null;
        }
    }
}
