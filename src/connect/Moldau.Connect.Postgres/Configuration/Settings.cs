using System.Text;

namespace Moldau.Connect.Postgres;

/// <summary>Represents a connector's configuration, with old keys resolved. A present key wins over the one that it has replaced.</summary>
internal sealed class Settings
{
    /// <exception cref="ConfigException">Keys contradict each other, or a value is invalid.</exception>
    public Settings(ConnectConfig config)
    {
        Config = config;
        Prefix = Text("topic.prefix") ?? Text("database.server.name") ?? throw new ConfigException("topic.prefix", "needs a value");
        if (Names.Topic(Prefix) != Prefix)
            throw new ConfigException("topic.prefix", "may have only letters, digits, hyphens, dots and underscores");
        Partition = new Dictionary<string, object?> { ["server"] = Prefix };
        (Schemas, Tables) = (NameFilter.Read(config, "schema"), NameFilter.Read(config, "table"));
        (Columns, MessagePrefixes) = (NameFilter.Read(config, "column"), NameFilter.Read(config, "message.prefix"));
        SnapshotTables = new("snapshot.include.collection.list", Text("snapshot.include.collection.list"));
        Keys = [.. Split("message.key.columns", ';').SelectMany(ParseKeyColumns)];
        Identities = [.. Split("replica.identity.autoset.values", ',').Select(ParseIdentity)];
        Rules = new(config);
        Placeholder = ParsePlaceholder(Renamed("unavailable.value.placeholder", "toasted.value.placeholder"));
        HashSet<string> skipped = [.. config.GetList("skipped.operations")];
        if (Text("truncate.handling.mode") == "skip")
            skipped.Add("t");
        else if (Text("truncate.handling.mode") == "include" && !config.IsSet("skipped.operations"))
            skipped.Remove("t");
        Skipped = skipped;
    }

    public ConnectConfig Config { get; }

    public string Prefix { get; }

    public IReadOnlyDictionary<string, object?> Partition { get; }

    public NameFilter Schemas { get; }

    public NameFilter Tables { get; }

    public NameFilter Columns { get; }

    public NameFilter MessagePrefixes { get; }

    public NamePatterns SnapshotTables { get; }

    public ColumnRuleSet Rules { get; }

    /// <summary>Gets an entry for each column in <c>message.key.columns</c>.</summary>
    public IReadOnlyList<(NamePatterns Table, NamePatterns Column)> Keys { get; }

    /// <summary>
    /// Gets the replica identities to set: <c>DEFAULT</c>, <c>FULL</c>, <c>NOTHING</c>, or <c>INDEX</c> with the name of one.
    /// </summary>
    public IReadOnlyList<(NamePatterns Table, string Kind, string? Index)> Identities { get; }

    /// <summary>Gets the letters of the operations that are left out.</summary>
    public IReadOnlySet<string> Skipped { get; }

    /// <summary>Gets whether the configuration explicitly sets how truncations are handled.</summary>
    public bool DecidesTruncations => Config.IsSet("skipped.operations") || Text("truncate.handling.mode") is not null;

    public byte[] Placeholder { get; }

    public string SlotName => Config.GetString("slot.name");

    // Debezium writes the name into its statements without quotes.
    public string PublicationName => Config.GetString("publication.name").ToLowerInvariant();

    public string SnapshotMode => Config.GetString("snapshot.mode");

    public bool IsStreaming => SnapshotMode != "initial_only";

    public bool DropsSlotOnStop => Config.GetBoolean("slot.drop.on.stop");

    public bool ConfirmsSlot => Text("lsn.flush.mode") is { } mode ? mode != "manual" : Config.GetBoolean("flush.lsn.source");

    public TimeSpan HeartbeatInterval => TimeSpan.FromMilliseconds(Config.GetInt("heartbeat.interval.ms"));

    public string? HeartbeatQuery => Text("heartbeat.action.query");

    /// <summary>Gets how long a poll waits for changes before it attends to the slot and to heartbeats.</summary>
    public TimeSpan Tick =>
        TimeSpan.FromMilliseconds(
            new[] { 1000, Config.GetInt("status.update.interval.ms"), Config.GetInt("heartbeat.interval.ms") }
                .Where(static ms => ms > 0)
                .Min()
        );

    public string HeartbeatTopic =>
        Text("topic.heartbeat.name") ?? Topic(Renamed("topic.heartbeat.prefix", "heartbeat.topics.prefix"), Prefix);

    public string TransactionTopic =>
        !Config.IsSet("topic.transaction") && Text("transaction.topic") is { } old
            ? old.Replace("${database.server.name}", Prefix, StringComparison.Ordinal)
            : Topic(Prefix, Config.GetString("topic.transaction"));

    // Only 1.x accepts a configuration without topic.prefix, and its default was avro.
    public string SchemaNameMode => Text("schema.name.adjustment.mode") ?? (Text("topic.prefix") is null ? "avro" : "none");

    public string FieldNameMode => Text("field.name.adjustment.mode") ?? (Config.GetBoolean("sanitize.field.names") ? "avro" : "none");

    /// <summary>Gets what is allowed, but easily does harm.</summary>
    public IEnumerable<ConfigProblem> Warnings
    {
        get
        {
            if (Text("plugin.name") is not (null or "pgoutput"))
                yield return new(
                    "plugin.name",
                    "pgoutput is used instead, which needs a publication and a slot of its own.",
                    IsWarning: true
                );
            if (!ConfirmsSlot)
                yield return new(
                    "lsn.flush.mode",
                    "the slot is never confirmed, so PostgreSQL keeps all WAL until you advance it.",
                    IsWarning: true
                );
            if (DropsSlotOnStop)
                yield return new(
                    "slot.drop.on.stop",
                    "changes are lost whenever the task is stopped or moves to another worker.",
                    IsWarning: true
                );
        }
    }

    /// <summary>Returns the value of a key, or null if it has none or an empty one.</summary>
    public string? Text(string key) => Config.GetStringOrNull(key) is { Length: > 0 } text ? text : null;

    public string Topic(params string[] parts) => Names.Topic(string.Join(Config.GetString("topic.delimiter"), parts));

    public bool Captures(string schema, string table) =>
        (table != "spatial_ref_sys" || !Config.GetBoolean("table.ignore.builtin"))
        && Schemas.Admits(schema)
        && Tables.Admits($"{schema}.{table}");

    public bool NeedsSnapshot(bool isFinished, bool hasGap) =>
        SnapshotMode switch
        {
            "always" => true,
            "no_data" or "never" => false,
            "when_needed" => !isFinished || hasGap,
            _ => !isFinished,
        };

    /// <summary>Returns the columns that <c>message.key.columns</c> makes the key of a table.</summary>
    public IEnumerable<string> KeyColumns(string table, IEnumerable<string> columns) =>
        Keys.Where(entry => entry.Table.Matches(table)).SelectMany(entry => columns.Where(entry.Column.Matches)).Distinct();

    private static IEnumerable<(NamePatterns, NamePatterns)> ParseKeyColumns(string entry)
    {
        const string key = "message.key.columns";
        return entry.Split(':', 2) is [var table, var columns]
            ? columns.Split(',').Select(column => (new NamePatterns(key, table), new NamePatterns(key, column)))
            : throw new ConfigException(key, $"'{entry}' must be written as TABLE:COLUMN,COLUMN");
    }

    private static (NamePatterns, string, string?) ParseIdentity(string entry)
    {
        const string key = "replica.identity.autoset.values";
        int colon = entry.LastIndexOf(':');
        string[] words = entry[(colon + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        string? kind = words.FirstOrDefault()?.ToUpperInvariant();
        return colon > 0 && (kind, words.Length) is ("DEFAULT" or "FULL" or "NOTHING", 1) or ("INDEX", 2)
            ? (new(key, entry[..colon]), kind, words.ElementAtOrDefault(1))
            : throw new ConfigException(key, $"'{entry}' must be a table, a colon, and DEFAULT, FULL, NOTHING or INDEX with a name");
    }

    private static byte[] ParsePlaceholder(string text)
    {
        try
        {
            return text.StartsWith("hex:", StringComparison.Ordinal) ? Convert.FromHexString(text.AsSpan(4)) : Encoding.UTF8.GetBytes(text);
        }
        catch (FormatException)
        {
            throw new ConfigException("unavailable.value.placeholder", "needs pairs of hexadecimal digits after hex:");
        }
    }

    private string Renamed(string key, string oldKey) => (Config.IsSet(key) ? null : Text(oldKey)) ?? Config.GetString(key);

    private string[] Split(string key, char separator) =>
        (Text(key) ?? "").Split(separator, StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
}
