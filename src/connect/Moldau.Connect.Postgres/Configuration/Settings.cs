namespace Moldau.Connect.Postgres;

/// <summary>Represents one column in <c>message.key.columns</c>.</summary>
internal sealed record KeyRule(NamePatterns Table, NamePatterns Column);

/// <summary>
/// Represents a connector's configuration, parsed once. Old keys are resolved: a present key wins over the one that it has replaced.
/// </summary>
internal sealed class Settings
{
    private static readonly TimeSpan TickMax = TimeSpan.FromSeconds(1);

    private readonly string delimiter;
    private readonly bool ignoresBuiltIn;

    /// <exception cref="ConfigException">Keys contradict each other, or a value is invalid.</exception>
    public Settings(ConnectConfig config)
    {
        Prefix = ReadPrefix(config);
        Partition = new Dictionary<string, object?> { ["server"] = Prefix };
        delimiter = config.GetString("topic.delimiter");
        ignoresBuiltIn = config.GetBoolean("table.ignore.builtin");
        Connection = new(config);
        Slot = new(config);
        Publication = new(config);
        Snapshot = new(config);
        Signals = new(config, Prefix);
        Values = new(config);
        Reselect = ReselectSettings.Read(config);
        Schemas = NameFilter.Read(config, "schema");
        Tables = NameFilter.Read(config, "table");
        Columns = NameFilter.Read(config, "column");
        MessagePrefixes = NameFilter.Read(config, "message.prefix");
        Rules = new(config);
        Keys = [.. config.Split("message.key.columns", ';').SelectMany(ParseKeyColumns)];
        Skipped = ReadSkipped(config);
        SkipsUnchanged = config.GetBoolean("skip.messages.without.change");
        HasTombstones = config.GetBoolean("tombstones.on.delete");
        HasContextHeaders = config.GetBoolean("extended.headers.enabled");
        BatchRecords = config.GetInt("max.batch.size");
        HeartbeatInterval = TimeSpan.FromMilliseconds(config.GetInt("heartbeat.interval.ms"));
        HeartbeatQuery = config.Text("heartbeat.action.query");
        HeartbeatTopic = config.Text("topic.heartbeat.name")
            ?? Topic(config.Renamed("topic.heartbeat.prefix", "heartbeat.topics.prefix"), Prefix);
        TransactionTopic = config.GetBoolean("provide.transaction.metadata") ? ReadTransactionTopic(config) : null;
        TimeSpan[] intervals = [TickMax, TimeSpan.FromMilliseconds(config.GetInt("status.update.interval.ms")), HeartbeatInterval];
        Tick = intervals.Where(static interval => interval > TimeSpan.Zero).Min();
        // Only 1.x accepts a configuration without topic.prefix, and its default was avro.
        SchemaNames = config.Mode("schema.name.adjustment.mode", config.Text("topic.prefix") is null ? NameMode.Avro : NameMode.None);
        FieldNames = config.Mode("field.name.adjustment.mode", config.GetBoolean("sanitize.field.names") ? NameMode.Avro : NameMode.None);
    }

    public string Prefix { get; }

    public IReadOnlyDictionary<string, object?> Partition { get; }

    public ConnectionSettings Connection { get; }

    public SlotSettings Slot { get; }

    public PublicationSettings Publication { get; }

    public SnapshotSettings Snapshot { get; }

    public SignalSettings Signals { get; }

    public ValueSettings Values { get; }

    public ReselectSettings? Reselect { get; }

    public NameFilter Schemas { get; }

    public NameFilter Tables { get; }

    public NameFilter Columns { get; }

    public NameFilter MessagePrefixes { get; }

    public ColumnRuleSet Rules { get; }

    public IReadOnlyList<KeyRule> Keys { get; }

    public Operations Skipped { get; }

    public bool SkipsUnchanged { get; }

    public bool HasTombstones { get; }

    public bool HasContextHeaders { get; }

    public int BatchRecords { get; }

    public TimeSpan HeartbeatInterval { get; }

    public string? HeartbeatQuery { get; }

    public string HeartbeatTopic { get; }

    /// <summary>Gets the topic of transaction metadata; null if there is none.</summary>
    public string? TransactionTopic { get; }

    /// <summary>Gets how long a poll waits for changes before it attends to the slot and to heartbeats.</summary>
    public TimeSpan Tick { get; }

    public NameMode SchemaNames { get; }

    public NameMode FieldNames { get; }

    public bool IsStreaming => Snapshot.Mode != SnapshotMode.InitialOnly;

    /// <summary>Gets the patterns of the columns whose values must not be sent: the masked ones and the excluded ones.</summary>
    public IEnumerable<NamePatterns> HiddenColumns => Rules.MaskPatterns.Append(Columns.Excluded).Where(static list => !list.IsEmpty);

    public bool Skips(Operations operation) => (Skipped & operation) != Operations.None;

    public string Topic(params string[] parts) => Names.Topic(string.Join(delimiter, parts));

    /// <summary>Returns whether the filters match a table. As in Debezium, they always match the table of signals.</summary>
    public bool Captures(string schema, string table)
    {
        string name = $"{schema}.{table}";
        bool isBuiltIn = ignoresBuiltIn && table == "spatial_ref_sys";
        return Signals.IsSignalTable(name) || (!isBuiltIn && Schemas.Admits(schema) && Tables.Admits(name));
    }

    /// <summary>Returns the key of a table's records: the columns that <c>message.key.columns</c> names, or else its own key.</summary>
    public IReadOnlyList<string> KeyOf(string table, IEnumerable<string> columns, IReadOnlyList<string> ownKey)
    {
        string[] chosen =
        [
            .. Keys.Where(rule => rule.Table.Matches(table)).SelectMany(rule => columns.Where(rule.Column.Matches)).Distinct(),
        ];
        return chosen.Length > 0 ? chosen : ownKey;
    }

    private static string ReadPrefix(ConnectConfig config)
    {
        const string key = "topic.prefix";
        string prefix = config.Text(key) ?? config.Text("database.server.name") ?? throw new ConfigException(key, "needs a value");
        return Names.Topic(prefix) == prefix
            ? prefix
            : throw new ConfigException(key, "may have only letters, digits, hyphens, dots and underscores");
    }

    private static Operations ReadSkipped(ConnectConfig config)
    {
        Operations skipped = config.Text("truncate.handling.mode") == "skip" ? Operations.Truncate : Operations.None;
        foreach (string letter in config.GetList("skipped.operations"))
        {
            skipped |= letter switch
            {
                "c" => Operations.Insert,
                "u" => Operations.Update,
                "d" => Operations.Delete,
                "t" => Operations.Truncate,
                _ => Operations.None,
            };
        }
        return skipped;
    }

    private static IEnumerable<KeyRule> ParseKeyColumns(string entry)
    {
        const string key = "message.key.columns";
        return entry.Split(':', 2) is [var table, var columns]
            ? columns.Split(',').Select(column => new KeyRule(new(key, table), new(key, column)))
            : throw new ConfigException(key, $"'{entry}' must be written as TABLE:COLUMN,COLUMN");
    }

    private string ReadTransactionTopic(ConnectConfig config) =>
        !config.IsSet("topic.transaction") && config.Text("transaction.topic") is { } old
            ? old.Replace("${database.server.name}", Prefix, StringComparison.Ordinal)
            : Topic(Prefix, config.GetString("topic.transaction"));
}
