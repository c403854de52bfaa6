using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Configuration;
using Moldau.Connect.Configuration;
using Moldau.ServiceSupport.Providers;
using ConfigException = Moldau.Connect.Configuration.ConfigException;

namespace Moldau.Connect.Hosting.Configuration;

/// <summary>Represents the checked properties of a worker. Immutable.</summary>
internal sealed class WorkerConfig
{
    private static readonly HostConfigSources Sources = new();

    private readonly AllowedPaths allowed;

    /// <summary>Resolves and checks the properties.</summary>
    /// <exception cref="ConfigException">A property is invalid.</exception>
    public WorkerConfig(Properties given, ConnectPlugins plugins)
    {
        Dictionary<string, string> resolved = new(given);
        Resolve(complaints => ConfigProviders.Resolve(resolved, Sources, complaints));
        ConfigDef keys = WorkerKeys.For(plugins, resolved);
        Values = keys.Parse(resolved);
        Secrets = Secrets.None.With(keys, given, resolved);
        Warnings = [.. keys.Validate(resolved).Select(static problem => problem.ToString())];
        Client = ClientSettings.Read("", resolved, properties =>
            properties.ApplyTo(ClientOptions.For(Values.GetString("bootstrap.servers")))
        );
        Group = ClientSettings.Read("", resolved, ReadGroup);
        Rest = new RestAddress(Values, Client.Security.UsesSasl);
        allowed = ReadAllowedPaths();
        ClientSettings.OfWorker(this).Check();
        if (new[] { ConfigTopic.Name, OffsetTopic.Name, StatusTopic.Name }.Distinct().Count() < 3)
            throw new ConfigException("config.storage.topic", "the topics for configurations, offsets and statuses must differ");
        if (resolved.ContainsKey("security.protocol") && !resolved.ContainsKey("producer.security.protocol"))
            Warnings.Add("security.protocol: as in Kafka, connectors do not inherit it. Set it also behind producer. and consumer.");
    }

    /// <summary>Gets the values.</summary>
    public ConnectConfig Values { get; }

    /// <summary>Gets the secrets among them.</summary>
    public Secrets Secrets { get; }

    /// <summary>Gets what is accepted, but probably not meant.</summary>
    public List<string> Warnings { get; }

    /// <summary>Gets how the worker itself connects to the cluster.</summary>
    public ClientOptions Client { get; }

    /// <summary>Gets how it takes part in its group.</summary>
    public ConsumerOptions Group { get; }

    public RestAddress Rest { get; }

    public string GroupId => Values.GetString("group.id");

    public bool IsExactlyOnce => Values.GetString("exactly.once.source.support") == "enabled";

    public bool TracksTopics => Values.GetBoolean("topic.tracking.enable");

    public bool CreatesInternalTopics => Values.GetBoolean("internal.topics.automatic.creation.enable");

    public TimeSpan CommitInterval => Time("offset.flush.interval.ms");

    public TimeSpan StopTime => Time("task.shutdown.graceful.timeout.ms");

    public NewTopic ConfigTopic => Topic("config.storage.", "configs", 1);

    public NewTopic OffsetTopic => Topic("offset.storage.", "offsets", Values.GetInt("offset.storage.partitions"));

    public NewTopic StatusTopic => Topic("status.storage.", "status", Values.GetInt("status.storage.partitions"));

    /// <summary>Returns a value of a connector's configuration with its placeholders replaced.</summary>
    /// <exception cref="ConfigException">A placeholder cannot be resolved.</exception>
    public string Resolve(string key, string value)
    {
        if (!value.Contains("${", StringComparison.Ordinal))
            return value;
        Dictionary<string, string> sent = new() { [key] = value };
        Resolve(complaints => ConfigProviders.ResolveSent(sent, Values.Originals, Sources, complaints));
        return sent[key];
    }

    /// <inheritdoc cref="IConnectorContext.AllowedPath"/>
    public string AllowedPath(string path) =>
        Locate(Path.GetFullPath(path)) is { } real && allowed.Contains(real)
            ? real
            : throw new ConnectException($"the worker's moldau.allowed.paths does not allow {path}: add its directory there");

    /// <summary>Logs the warnings.</summary>
    public void Warn(ILogger logger)
    {
        foreach (string warning in Warnings.Concat(Rest.Warnings))
            logger.ConfigWarning(Secrets.Hide(warning));
    }

    // A sink names a file that does not exist yet. A link to a missing target has no known place.
    private static string? Locate(string full) =>
        Sources.RealPath(full)
        ?? (
            new FileInfo(full).LinkTarget is null && Path.GetDirectoryName(full) is { } folder && Locate(folder) is { } real
                ? Path.Join(real, Path.GetFileName(full))
                : null
        );

    private static void Resolve(Action<Complaints> resolve)
    {
        try
        {
            Complaints complaints = new();
            resolve(complaints);
            complaints.ThrowIfAny();
        }
        catch (Moldau.Configuration.ConfigException e)
        {
            throw new ConfigException(e.Key, e.Message);
        }
    }

    private AllowedPaths ReadAllowedPaths()
    {
        try
        {
            return new AllowedPaths(Sources, Values.GetString("moldau.allowed.paths"), isRequired: true);
        }
        catch (UnresolvedException e)
        {
            throw new ConfigException("moldau.allowed.paths", e.Message);
        }
    }

    private ConsumerOptions ReadGroup(KafkaProperties properties) =>
        Time("heartbeat.interval.ms") >= Time("session.timeout.ms")
            ? throw new ConfigException("heartbeat.interval.ms", "must be less than session.timeout.ms")
            : new ConsumerOptions
            {
                GroupId = GroupId,
                Rack = properties["client.rack"],
                AutoCommit = false,
                AllowTopicCreation = false,
                SessionTimeout = Time("session.timeout.ms"),
                HeartbeatInterval = Time("heartbeat.interval.ms"),
                PollIntervalMax = Time("rebalance.timeout.ms"),
            };

    private TimeSpan Time(string key) => TimeSpan.FromMilliseconds(Values.GetInt(key));

    private NewTopic Topic(string prefix, string suffix, int partitions)
    {
        Dictionary<string, string> configs = Values.WithPrefix(prefix).ToDictionary();
        foreach (string key in (string[])["topic", "partitions", "replication.factor", "file.filename"])
            configs.Remove(key);
        configs["cleanup.policy"] = "compact";
        // Every worker reads the active segment, which is never compacted.
        configs.TryAdd("segment.bytes", "16777216");
        return new NewTopic(
            Values.GetStringOrNull(prefix + "topic") is { Length: > 0 } name ? name : $"{GroupId}-{suffix}",
            partitions,
            Values.IsSet(prefix + "replication.factor") ? (short)Values.GetInt(prefix + "replication.factor") : (short)0
        )
        {
            Configs = configs,
        };
    }
}
