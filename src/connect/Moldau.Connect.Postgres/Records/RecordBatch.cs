using System.Globalization;

namespace Moldau.Connect.Postgres;

/// <summary>Represents a time as the three fields that records have for it. Many records share the boxes.</summary>
internal sealed class Stamp(long unixUs)
{
    public long UnixUs { get; } = unixUs;

    public object Ms { get; } = unixUs / 1000;

    public object Us { get; } = unixUs;

    public object Ns { get; } = unixUs * 1000;

    public static long Now(TimeProvider time) => (time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
}

/// <summary>Represents what the changes of a transaction, or the rows of a snapshot, share in their field <c>source</c>.</summary>
/// <param name="TxId">The transaction's id as a <see cref="long"/>, or null.</param>
/// <param name="LastCommit">The end of the previous transaction, if there was one.</param>
internal sealed record Provenance(Stamp Time, object? TxId, long? LastCommit)
{
    /// <summary>Gets the replication origin of a transaction that another server has sent.</summary>
    public string? Origin { get; init; }

    public object? OriginLsn { get; init; }
}

/// <summary>Collects the records of one poll, and builds their envelopes.</summary>
internal sealed class RecordBatch
{
    // With the bound on records, this keeps memory flat whatever the size of a transaction or table.
    private const long BytesMax = 2 << 20;

    private readonly Settings settings;
    private readonly TimeProvider time;
    private readonly Header[] headers = [];
    private readonly Schema messageSchema;
    private readonly Func<byte[], object> encode;
    private Stamp now = new(0);

    public RecordBatch(Settings settings, ITaskContext context)
    {
        this.settings = settings;
        time = context.Time;
        (Schema content, encode) = TypeMap.Binary(settings.Values.Binary);
        messageSchema = EventSchemas.Message(content);
        if (settings.HasContextHeaders)
        {
            headers =
            [
                new("__debezium.context.connectorLogicalName", Schema.String, settings.Prefix),
                new("__debezium.context.taskId", Schema.String, "0"),
                new("__debezium.context.connectorName", Schema.String, "postgresql"),
                new("__debezium.context.runId", Schema.String, Guid.CreateVersion7(time.GetUtcNow()).ToString()),
            ];
        }
    }

    public List<SourceRecord> Records { get; } = [];

    /// <summary>Gets or sets how many bytes PostgreSQL has sent for this batch.</summary>
    public long Bytes { get; set; }

    public bool IsFull => Records.Count >= settings.BatchRecords || Bytes >= BytesMax;

    // The records of one millisecond share a stamp.
    private Stamp Now
    {
        get
        {
            long unixUs = Stamp.Now(time);
            if (unixUs / 1000 != now.UnixUs / 1000)
                now = new(unixUs);
            return now;
        }
    }

    public void Clear()
    {
        Records.Clear();
        Bytes = 0;
    }

    public Struct Source(TableLayout? table, Provenance from, long lsn, string? snapshot = null) =>
        Source(table, from, Sequence(from.LastCommit, lsn), lsn, snapshot);

    /// <summary>Returns the source of a chunk's rows. They belong to no transaction, and have no LSN of their own.</summary>
    /// <param name="lastCommit">The position of the stream.</param>
    public Struct IncrementalSource(TableLayout table, long lastCommit) =>
        Source(table, new(Now, null, lastCommit), Sequence(lastCommit, lastCommit), null, "incremental");

    public Struct Envelope(TableLayout table, string operation, Struct? before, Struct? after, Struct source, Struct? block = null)
    {
        Stamp stamp = Now;
        return new(table.EnvelopeSchema, [before, after, source, block, operation, stamp.Ms, stamp.Us, stamp.Ns]);
    }

    /// <summary>Returns a change of a table, or a tombstone.</summary>
    /// <param name="position">The position, or null for a record that is not the last of its event.</param>
    /// <param name="otherKey">The header that names the other key, if the key has changed.</param>
    public SourceRecord Change(TableLayout table, Position? position, Struct? key, Struct? envelope, Header? otherKey = null) =>
        Record(table.Topic, position, key, envelope, otherKey is { } header ? [header, .. headers] : headers);

    public void AddMessage(Position position, string prefix, byte[] content, Struct source, Struct? block)
    {
        Struct message = new(messageSchema.Field("message")!.Schema, [prefix, encode(content)]);
        Add(
            settings.Prefix + ".message",
            position,
            new(EventSchemas.MessageKey, [prefix]),
            new(messageSchema, ["m", Now.Ms, source, block, message]),
            []
        );
    }

    public void AddHeartbeat(Position position) =>
        Add(
            settings.HeartbeatTopic,
            position,
            new(EventSchemas.HeartbeatKey, [settings.Prefix]),
            new(EventSchemas.Heartbeat, [Now.Ms]),
            [],
            partition: 0
        );

    public void Add(string topic, Position? position, Struct? key, Struct? value, Header[] recordHeaders, int? partition = null) =>
        Records.Add(Record(topic, position, key, value, recordHeaders, partition));

    private static string Sequence(long? lastCommit, long lsn) =>
        lastCommit is { } commit
            ? string.Create(CultureInfo.InvariantCulture, $"[\"{commit}\",\"{lsn}\"]")
            : string.Create(CultureInfo.InvariantCulture, $"[null,\"{lsn}\"]");

    private Struct Source(TableLayout? table, Provenance from, string sequence, long? lsn, string? snapshot) =>
        new(
            EventSchemas.Source,
            [
                EventSchemas.DebeziumVersion,
                "postgresql",
                settings.Prefix,
                from.Time.Ms,
                snapshot,
                settings.Connection.Database,
                sequence,
                from.Time.Us,
                from.Time.Ns,
                table?.Target.Schema ?? "",
                table?.Target.Name ?? "",
                from.TxId,
                lsn,
                null,
                from.Origin,
                from.OriginLsn,
            ]
        );

    private SourceRecord Record(
        string topic,
        Position? position,
        Struct? key,
        Struct? value,
        Header[] recordHeaders,
        int? partition = null
    ) =>
        new(settings.Partition, position, topic)
        {
            Partition = partition,
            KeySchema = key?.Schema,
            Key = key,
            ValueSchema = value?.Schema,
            Value = value,
            Headers = recordHeaders,
        };
}
