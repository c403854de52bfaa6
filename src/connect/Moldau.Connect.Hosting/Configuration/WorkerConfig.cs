using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Configuration;
using Moldau.Connect.Configuration;
using Moldau.Connect.Converters;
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
        ConnectConfig values = keys.Parse(resolved);
        Resolved = resolved;
        Secrets = Secrets.None.With(keys, given, resolved);
        Warnings = [.. keys.Validate(resolved).Select(static problem => problem.ToString())];
        GroupId = values.GetString("group.id");
        Client = ClientSettings.Read("", resolved, properties =>
            properties.ApplyTo(ClientOptions.For(values.GetString("bootstrap.servers")))
        );
        HasClientId = values.IsSet("client.id");
        Group = ClientSettings.Read("", resolved, properties => ReadGroup(values, properties));
        Rest = new RestAddress(values, Client.Security.UsesSasl);
        Overrides = new(values);
        Converters = ConverterChoice.Roles.ToDictionary(static role => role, role => ConverterChoice.Read(values, role));
        IsExactlyOnce = values.GetString("exactly.once.source.support") == "enabled";
        TracksTopics = values.GetBoolean("topic.tracking.enable");
        AllowsTopicsReset = values.GetBoolean("topic.tracking.allow.reset");
        CreatesSourceTopics = values.GetBoolean("topic.creation.enable");
        CreatesInternalTopics = values.GetBoolean("internal.topics.automatic.creation.enable");
        CommitInterval = ReadTime(values, "offset.flush.interval.ms");
        StopTime = ReadTime(values, "task.shutdown.graceful.timeout.ms");
        ConfigTopic = ReadTopic(values, "config.storage.", "configs", 1);
        OffsetTopic = ReadTopic(values, "offset.storage.", "offsets", values.GetInt("offset.storage.partitions"));
        StatusTopic = ReadTopic(values, "status.storage.", "status", values.GetInt("status.storage.partitions"));
        allowed = ReadAllowedPaths(values);
        ClientSettings.OfWorker(this).Check();
        if (new[] { ConfigTopic.Name, OffsetTopic.Name, StatusTopic.Name }.Distinct().Count() < 3)
            throw new ConfigException("config.storage.topic", "the topics for configurations, offsets and statuses must differ");
        if (resolved.ContainsKey("security.protocol") && !resolved.ContainsKey("producer.security.protocol"))
            Warnings.Add("security.protocol: as in Kafka, connectors do not inherit it. Set it also behind producer. and consumer.");
    }

    /// <summary>Gets the properties without placeholders, from which clients and config providers read their own.</summary>
    public Properties Resolved { get; }

    /// <summary>Gets the secrets among them.</summary>
    public Secrets Secrets { get; }

    /// <summary>Gets what is accepted, but probably not meant.</summary>
    public List<string> Warnings { get; }

    /// <summary>Gets how the worker itself connects to the cluster.</summary>
    public ClientOptions Client { get; }

    /// <summary>Gets how it takes part in its group.</summary>
    public ConsumerOptions Group { get; }

    public RestAddress Rest { get; }

    public OverridePolicy Overrides { get; }

    /// <summary>Gets the converters for connectors that name none.</summary>
    public IReadOnlyDictionary<ConverterRoles, ConverterChoice> Converters { get; }

    public string GroupId { get; }

    public bool HasClientId { get; }

    public bool IsExactlyOnce { get; }

    public bool TracksTopics { get; }

    public bool AllowsTopicsReset { get; }

    public bool CreatesSourceTopics { get; }

    public bool CreatesInternalTopics { get; }

    public TimeSpan CommitInterval { get; }

    public TimeSpan StopTime { get; }

    public NewTopic ConfigTopic { get; }

    public NewTopic OffsetTopic { get; }

    public NewTopic StatusTopic { get; }

    /// <summary>Returns a value of a connector's configuration with its placeholders replaced.</summary>
    /// <exception cref="ConfigException">A placeholder cannot be resolved.</exception>
    public string Resolve(string key, string value)
    {
        if (!value.Contains("${", StringComparison.Ordinal))
            return value;
        Dictionary<string, string> sent = new() { [key] = value };
        Resolve(complaints => ConfigProviders.ResolveSent(sent, Resolved, Sources, complaints));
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
    private static string? Locate(string full)
    {
        if (Sources.RealPath(full) is { } existing)
            return existing;
        if (new FileInfo(full).LinkTarget is not null || Path.GetDirectoryName(full) is not { } folder)
            return null;
        return Locate(folder) is { } real ? Path.Join(real, Path.GetFileName(full)) : null;
    }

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

    private static AllowedPaths ReadAllowedPaths(ConnectConfig values)
    {
        try
        {
            return new AllowedPaths(Sources, values.GetString("moldau.allowed.paths"), isRequired: true);
        }
        catch (UnresolvedException e)
        {
            throw new ConfigException("moldau.allowed.paths", e.Message);
        }
    }

    private static TimeSpan ReadTime(ConnectConfig values, string key) => TimeSpan.FromMilliseconds(values.GetInt(key));

    private ConsumerOptions ReadGroup(ConnectConfig values, KafkaProperties properties)
    {
        TimeSpan session = ReadTime(values, "session.timeout.ms");
        TimeSpan heartbeat = ReadTime(values, "heartbeat.interval.ms");
        if (heartbeat >= session)
            throw new ConfigException("heartbeat.interval.ms", "must be less than session.timeout.ms");
        return new()
        {
            GroupId = GroupId,
            Rack = properties["client.rack"],
            AutoCommit = false,
            AllowTopicCreation = false,
            SessionTimeout = session,
            HeartbeatInterval = heartbeat,
            PollIntervalMax = ReadTime(values, "rebalance.timeout.ms"),
        };
    }

    private NewTopic ReadTopic(ConnectConfig values, string prefix, string suffix, int partitions)
    {
        Dictionary<string, string> configs = values.WithPrefix(prefix).ToDictionary();
        foreach (string key in (string[])["topic", "partitions", "replication.factor", "file.filename"])
            configs.Remove(key);
        configs["cleanup.policy"] = "compact";
        // Every worker reads the active segment, which is never compacted.
        configs.TryAdd("segment.bytes", "16777216");
        return new NewTopic(
            values.GetStringOrNull(prefix + "topic") is { Length: > 0 } name ? name : $"{GroupId}-{suffix}",
            partitions,
            values.IsSet(prefix + "replication.factor") ? (short)values.GetInt(prefix + "replication.factor") : (short)0
        )
        {
            Configs = configs,
        };
    }
}
