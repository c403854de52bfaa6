using Moldau.Client;

namespace Moldau.Connect.Postgres;

/// <summary>Represents the keys that decide when the rows of tables are read, and which.</summary>
internal sealed class SnapshotSettings(ConnectConfig config)
{
    public const string OverridesKey = "snapshot.select.statement.overrides";

    public SnapshotMode Mode { get; } =
        config.GetString("snapshot.mode") switch
        {
            "never" => SnapshotMode.NoData,
            "exported" => SnapshotMode.Initial,
            var word => ConfigValues.ModeOf<SnapshotMode>(word),
        };

    public NamePatterns Tables { get; } = new("snapshot.include.collection.list", config.Text("snapshot.include.collection.list"));

    public int ChunkRows { get; } = config.GetInt("incremental.snapshot.chunk.size");

    /// <summary>Gets the queries that replace those of some tables, by the names of the tables.</summary>
    public IReadOnlyDictionary<string, string> Overrides { get; } = ReadOverrides(config);

    /// <summary>Gets the columns by which <c>EventRouter</c> routes. A table with such a column is an outbox.</summary>
    public IReadOnlyList<string> OutboxColumns { get; } =
    [
        .. from alias in (config.Originals.GetValueOrDefault("transforms") ?? "").Split(',', StringSplitOptions.TrimEntries)
        let keys = config.WithPrefix($"transforms.{alias}.")
        where keys.GetValueOrDefault("type", "").Trim().EndsWith("EventRouter", StringComparison.Ordinal)
        select keys.GetValueOrDefault("route.by.field", EventRouter.DefaultRouteColumn).Trim(),
    ];

    /// <summary>Returns whether the rows of a table are to be read without a request.</summary>
    public bool Includes(string table) => Mode != SnapshotMode.NoData && (Tables.IsEmpty || Tables.Matches(table));

    /// <summary>Returns whether a task begins with a snapshot of all tables.</summary>
    public bool IsDue(bool isFinished, bool hasGap) =>
        Mode switch
        {
            SnapshotMode.Always => true,
            SnapshotMode.NoData => false,
            SnapshotMode.WhenNeeded => !isFinished || hasGap,
            _ => !isFinished,
        };

    private static Dictionary<string, string> ReadOverrides(ConnectConfig config)
    {
        Dictionary<string, string> overrides = new(StringComparer.OrdinalIgnoreCase);
        foreach (string table in config.GetList(OverridesKey))
        {
            string key = $"{OverridesKey}.{table}";
            string query = config.Originals.GetValueOrDefault(key, "").Trim().TrimEnd(';');
            if (query.Length == 0)
                throw new ConfigException(key, $"needs a SELECT statement, because {OverridesKey} names the table");
            overrides[table.Replace("\"", "", StringComparison.Ordinal)] = query;
        }
        return overrides;
    }
}

/// <summary>Represents the topic from which signals are read.</summary>
/// <param name="Client">The properties of the consumer, with its brokers and group.</param>
internal sealed record SignalTopic(string Name, IReadOnlyDictionary<string, string> Client);

/// <summary>Represents the keys <c>signal.*</c>.</summary>
internal sealed class SignalSettings
{
    public const string ClientPrefix = "signal.consumer.";

    private const string ServersKey = "signal.kafka.bootstrap.servers";

    public SignalSettings(ConnectConfig config, string prefix)
    {
        IReadOnlyList<string> channels = config.GetList("signal.enabled.channels");
        if (channels.Contains("source"))
            Table = config.Text("signal.data.collection")?.Replace("\"", "", StringComparison.Ordinal);
        if (!channels.Contains("kafka"))
            return;
        // A client would also apply the properties of librdkafka, whose files the worker does not check against its allowed paths.
        Dictionary<string, string> client = new(
            config.WithPrefix(ClientPrefix).Where(static entry => KafkaProperties.Names.Contains(entry.Key))
        );
        client.TryAdd("group.id", config.GetString("signal.kafka.groupId"));
        if (config.Text(ServersKey) is { } servers)
            client.TryAdd("bootstrap.servers", servers);
        if (!client.ContainsKey("bootstrap.servers"))
            throw new ConfigException(ServersKey, "needs a value, because signal.enabled.channels has kafka");
        Topic = new(config.Text("signal.kafka.topic") ?? $"{prefix}-signal", client);
    }

    /// <summary>Gets the table whose inserts are signals, as SCHEMA.TABLE; null if there is none.</summary>
    public string? Table { get; }

    /// <summary>Gets the topic of signals; null if that channel is off.</summary>
    public SignalTopic? Topic { get; }

    /// <summary>Returns the type of a property of the consumer.</summary>
    public static ConfigType TypeOf(string property) =>
        Array.Exists(["password", "secret", "jaas.config", "keystore.key"], part => property.Contains(part, StringComparison.Ordinal))
            ? ConfigType.Password
            : ConfigType.String;

    public bool IsSignalTable(string name) => string.Equals(name, Table, StringComparison.OrdinalIgnoreCase);
}
