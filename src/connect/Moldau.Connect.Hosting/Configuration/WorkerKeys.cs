using Moldau.Client;
using Moldau.Connect.Configuration;
using static Moldau.Connect.Configuration.ConfigDef;

namespace Moldau.Connect.Hosting.Configuration;

/// <summary>Declares the keys of a worker.</summary>
internal static class WorkerKeys
{
    private const string Json = "org.apache.kafka.connect.json.JsonConverter";

    /// <summary>The keys that name a converter, with the part of the record that it serves.</summary>
    public static readonly (string Key, PluginKind Kind)[] Converters =
    [
        ("key.converter", PluginKind.Converter),
        ("value.converter", PluginKind.Converter),
        ("header.converter", PluginKind.HeaderConverter),
    ];

    /// <summary>Gets the keys of a Kafka client, whose values <see cref="KafkaProperties"/> checks.</summary>
    public static ConfigDef Client { get; } =
        KafkaProperties
            .Names.Aggregate(new ConfigDef(), static (keys, name) =>
                keys.Define(name, Secrets.IsSecret(name) ? ConfigType.Password : ConfigType.String, null, "A property of the Kafka client.")
            )
            .Ignore("The format is recognized by the content.", "ssl.keystore.type", "ssl.truststore.type")
            .Ignore("Records are retried until delivery.timeout.ms is over.", "retries")
            .Ignore("The worker decides this.", "enable.auto.commit", "auto.commit.interval.ms", "transactional.id")
            .Ignore("This worker runs no Java classes.", "interceptor.classes", "metric.reporters")
            .Refuse("partitioner.class", null, "Records are partitioned as by Java's default partitioner.")
            .Refuse("partitioner.ignore.keys", "false", "Records are partitioned as by Java's default partitioner.");

    /// <summary>Returns all keys, with those of the converters that a configuration names.</summary>
    public static ConfigDef For(ConnectPlugins plugins, Properties given)
    {
        ConfigDef keys = new ConfigDef()
            .Include(Client)
            .Include(Client, "producer.")
            .Include(Client, "consumer.")
            .Include(Client, "admin.");
        AddGroup(keys);
        AddTasks(keys);
        AddRest(keys);
        AddWithoutEffect(keys);
        AddConverters(keys, plugins, given, [Json, Json, "org.apache.kafka.connect.storage.SimpleHeaderConverter"]);
        return keys;
    }

    /// <summary>Declares the three converters, and the keys of the class that each has.</summary>
    public static void AddConverters(ConfigDef keys, ConnectPlugins plugins, Properties given, string?[] defaults)
    {
        foreach (((string key, PluginKind kind), string? standard) in Converters.Zip(defaults))
        {
            keys.Define(key, ConfigType.Class, standard, $"The class that converts the {key.Split('.')[0]}s of records.", name =>
                plugins.WhyMissing(kind, (string)name)
            );
            if ((given.GetValueOrDefault(key) ?? standard) is { } name && plugins.Find(kind, name) is { } plugin)
                keys.Include(plugin.Config, key + ".");
            keys.Ignore("A worker has one version of each plug-in.", key + ".plugin.version");
        }
    }

    private static void AddGroup(ConfigDef keys)
    {
        keys.Define("bootstrap.servers", ConfigType.String, "localhost:9092", "The brokers.")
            .Require("group.id", ConfigType.String, "The name of the Connect cluster.")
            .Define("session.timeout.ms", ConfigType.Int, "10000", "After how long the tasks of a dead worker move.", Between(1))
            .Define("heartbeat.interval.ms", ConfigType.Int, "1000", "The interval of heartbeats to the group.", Between(1))
            .Define("rebalance.timeout.ms", ConfigType.Int, "60000", "How long a rebalance waits for a worker.", Between(1))
            .Define("offset.storage.partitions", ConfigType.Int, "25", "The partitions of the offsets topic.", PositiveOrDefault)
            .Define("status.storage.partitions", ConfigType.Int, "5", "The partitions of the status topic.", PositiveOrDefault)
            .Define("internal.topics.automatic.creation.enable", ConfigType.Boolean, "true", "Whether missing internal topics are created.")
            .Define("config.providers", ConfigType.List, "", "The names of the config providers.")
            .Open("config.providers.");
        foreach (string prefix in (string[])["config.storage.", "offset.storage.", "status.storage."])
        {
            keys.Define(prefix + "topic", ConfigType.String, null, "The name of the topic.")
                .Define(prefix + "replication.factor", ConfigType.Int, null, "Its replication factor.", PositiveOrDefault)
                .Ignore("The worker decides this.", prefix + "cleanup.policy")
                .Open(prefix);
        }
    }

    private static void AddTasks(ConfigDef keys) =>
        keys.Define("offset.flush.interval.ms", ConfigType.Int, "60000", "The interval at which tasks commit offsets.", Between(1))
            .Define("task.shutdown.graceful.timeout.ms", ConfigType.Int, "5000", "How long a task may take to stop.", Between(0))
            .Choose("exactly.once.source.support", "disabled", ["disabled", "preparing", "enabled"], "Whether sources write transactions.")
            .Define("topic.creation.enable", ConfigType.Boolean, "true", "Whether topic.creation.* of connectors has an effect.")
            .Define("topic.tracking.enable", ConfigType.Boolean, "true", "Whether the topics of each connector are recorded.")
            .Define("topic.tracking.allow.reset", ConfigType.Boolean, "true", "Whether requests may reset those topics.")
            .Define(OverridePolicy.Key, ConfigType.String, "All", "What connectors may override.", OverridePolicy.Check)
            .Define(OverridePolicy.AllowlistKey, ConfigType.List, "", "The keys of the policy Allowlist.")
            .Define("moldau.allowed.paths", ConfigType.String, "", "The files and directories that connectors may name.");

    private static void AddRest(ConfigDef keys) =>
        keys.Define("listeners", ConfigType.List, "", "The address of the REST API.")
            .Define("rest.host.name", ConfigType.String, null, "The host of the REST API, if listeners is not set.")
            .Define("rest.port", ConfigType.Int, "8083", "The port of the REST API, if listeners is not set.", Between(0, ushort.MaxValue))
            .Define("rest.advertised.host.name", ConfigType.String, null, "The host at which other workers reach this one.")
            .Define("rest.advertised.port", ConfigType.Int, null, "The port at which they reach it.", Between(1, ushort.MaxValue))
            .Choose("rest.advertised.listener", null, ["http", "https"], "The protocol with which they reach it.")
            .Define("moldau.rest.login", ConfigType.Boolean, "false", "Whether requests need a user of the Kafka cluster.")
            .Define(
                "moldau.rest.host.names",
                ConfigType.List,
                "",
                "Further names under which the API is served without a login. * stands for all names without a dot."
            )
            .Include(Client, RestAddress.TlsPrefix)
            .Choose("ssl.client.auth", "none", ["none", "requested", "required"], "Whether HTTPS clients need a certificate.")
            .Choose(RestAddress.TlsPrefix + "ssl.client.auth", null, ["none", "requested", "required"], "The same.")
            .Refuse("rest.extension.classes", null, "This worker runs no Java classes. For authentication, set moldau.rest.login=true.")
            .Refuse("admin.listeners", null, "The paths below /admin are served at the address in listeners.");

    private static void AddWithoutEffect(ConfigDef keys) =>
        keys.Ignore("Plug-ins are compiled into the worker.", "plugin.path", "plugin.discovery")
            .Ignore(
                "Workers are members of a classic consumer group.",
                "connect.protocol",
                "worker.sync.timeout.ms",
                "worker.unsync.backoff.ms"
            )
            .Ignore("The tasks of a worker that has left move at once.", "scheduled.rebalance.max.delay.ms")
            .Ignore("A commit waits as long as a record: producer.delivery.timeout.ms.", "offset.flush.timeout.ms")
            .Ignore("There is no standalone mode: offsets are kept in a topic.", "offset.storage.file.filename")
            .Ignore("The config topic has one partition.", "config.storage.partitions")
            .Ignore("Pages of other servers may not send requests.", "access.control.allow.origin", "access.control.allow.methods")
            .Ignore("Workers forward the credentials of a request.", "inter.worker.key.ttl.ms", "inter.worker.signature.algorithm")
            .Ignore("The internal topics are always JSON.", "internal.key.converter", "internal.value.converter")
            .Open("internal.key.converter.")
            .Open("internal.value.converter.");

    /// <summary>Checks a number of partitions or replicas.</summary>
    public static string? PositiveOrDefault(object number) =>
        number is -1 or (>= 1 and <= short.MaxValue) ? null : "must be positive, or -1 for the default of the brokers";
}
