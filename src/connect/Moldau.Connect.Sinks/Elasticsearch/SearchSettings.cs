namespace Moldau.Connect.Sinks.Elasticsearch;

/// <summary>Specifies what a tombstone does.</summary>
internal enum TombstoneAction
{
    Fail,
    Ignore,
    Delete,
}

/// <summary>Holds the settings of the sink for Elasticsearch.</summary>
internal sealed class SearchSettings(ConnectConfig config)
{
    public const string LossyKey = "moldau.lossy.fields";

    private readonly HashSet<string> lossyFields = [.. config.GetList(LossyKey)];
    private readonly bool ignoresKeys = config.GetBoolean("key.ignore");
    private readonly bool ignoresSchemas = config.GetBoolean("schema.ignore");
    private readonly HashSet<string> keylessTopics = [.. config.GetList("topic.key.ignore")];
    private readonly HashSet<string> schemalessTopics = [.. config.GetList("topic.schema.ignore")];

    public ConnectionSettings Connection { get; } = new(config);

    public bool IsUpsert { get; } = config.GetString("write.method") == "upsert";

    public bool HasCompactMaps { get; } = config.GetBoolean("compact.map.entries");

    public TombstoneAction Tombstones { get; } = Settings.Choice<TombstoneAction>(config, "behavior.on.null.values");

    /// <summary>Gets whether a document that the index refuses is skipped, whatever <c>errors.tolerance</c> says.</summary>
    public bool SkipsMalformed { get; } = config.GetString("behavior.on.malformed.documents") != "fail";

    /// <summary>Gets whether a record that cannot become a document is skipped, whatever <c>errors.tolerance</c> says.</summary>
    public bool SkipsInvalid { get; } = config.GetBoolean("drop.invalid.message");

    public int BulkRecordsMax { get; } = config.GetInt("batch.size");

    public int BulkBytesMax { get; } = config.GetInt("bulk.size.bytes") is >= 0 and var bytes ? bytes : int.MaxValue;

    public int RetriesMax { get; } = config.GetInt("max.retries");

    public long RetryBackoffMs { get; } = config.GetLong("retry.backoff.ms");

    public UnavailableValue Unavailable { get; } = new(config);

    /// <summary>Gets whether tombstones are meant to delete documents, although no document has a key as its id.</summary>
    public bool DeletesNothing => Tombstones == TombstoneAction.Delete && ignoresKeys;

    /// <summary>Returns whether the configuration accepts that a field of an index changes values.</summary>
    public bool IsLossy(string path) => lossyFields.Contains(path) || lossyFields.Contains("*");

    public bool IgnoresKey(string topic) => ignoresKeys || keylessTopics.Contains(topic);

    public bool IgnoresSchema(string topic) => ignoresSchemas || schemalessTopics.Contains(topic);

    /// <summary>Returns whether the documents of a topic have the offsets of their records as versions.</summary>
    public bool IsVersioned(string topic) => !IsUpsert && !IgnoresKey(topic);
}
