using Moldau.Client.Consuming;
using Moldau.Schemas;
using Moldau.Tables.Decoding;
using Moldau.Tables.Upserts;
using Moldau.Tables.Working;

namespace Moldau.Tables.Writing;

/// <summary>Specifies what must happen before the next record can be taken.</summary>
internal enum Obstacle
{
    None,
    KeySchema,
    ValueSchema,

    /// <summary>The schema that a key without its header seems to name.</summary>
    BareKeySchema,
    KeyColumns,
    ValueColumns,
    NoErrorTable,
    RowsFull,
    ErrorsFull,
}

/// <summary>Counts the records that were taken since the last commit.</summary>
/// <param name="Rescued">The rows with a value that is only in the rescue column.</param>
internal readonly record struct PendingCount(long Rows, long Errors, long Rescued);

/// <summary>Turns each record into a row of the table or of its errors. It never waits, and runs on a thread for computing.</summary>
internal sealed class RecordRouter(WorkerContext context, RowLayout layout, TableWriter writer, ErrorTable errors)
{
    public DecoderCache Keys { get; } = new(layout, isKey: true, context);

    public DecoderCache Values { get; } = new(layout, isKey: false, context);

    public PendingCount Pending { get; set; }

    /// <summary>Gets the fields of the pending rows whose values are only in the rescue column.</summary>
    public RescueTally Rescued { get; } = new();

    /// <summary>Takes records from a position on, up to the first obstacle.</summary>
    public (int Next, Obstacle Obstacle) Take(IReadOnlyList<ConsumedRecord> records, int next, TopicReader reader)
    {
        for (int bytesMax = context.BatchBytesMax; next < records.Count; next++)
        {
            ConsumedRecord record = records[next];
            Obstacle obstacle =
                writer.Batch.IsFull(bytesMax) ? Obstacle.RowsFull
                : errors.IsFull ? Obstacle.ErrorsFull
                : Take(record);
            if (obstacle != Obstacle.None)
                return (next, obstacle);
            reader.Pass(record);
        }
        return (next, Obstacle.None);
    }

    /// <summary>Adds a record to the batch, unless something must happen first.</summary>
    /// <exception cref="SchemaDataException">The record does not fit.</exception>
    public Obstacle AddRow(in ConsumedRecord record)
    {
        ReadOnlySpan<byte> identity = default;
        bool hasIdentity = layout.IsUpsert && record.Key.HasValue;
        if (
            hasIdentity
            && Identify(Payload.Of(record, isKey: true), writer.Batch.Changes!, out identity) is not Obstacle.None and var missing
        )
            return missing;
        try
        {
            if (hasIdentity)
                Keys.CheckIdentity(Payload.Of(record, isKey: true), writer.Batch);
            return AddRow(record, identity);
        }
        catch (SchemaDataException) when (hasIdentity && layout.IsDebezium)
        {
            writer.Upserts!.Failed.Add(identity);
            throw;
        }
    }

    /// <summary>Returns the bytes by which a key is compared, which last until the next call, unless a schema must be loaded first.</summary>
    public Obstacle Identify(scoped in Payload key, KeyChanges changes, out ReadOnlySpan<byte> identity)
    {
        // Rows of the first release have only the bytes of their key, and not the header that names its schema.
        byte[]? alias = null;
        if (layout is { IsLegacy: true, DecodesKeys: true } && key.Header.HasValue)
        {
            if (!Keys.TryIdentify(new Payload(key.Bytes), out identity))
                return Obstacle.BareKeySchema;
            alias = identity.ToArray();
        }
        if (!Keys.TryIdentify(key, out identity))
            return Obstacle.KeySchema;
        if (alias is not null)
            changes.AddAlias(alias, identity);
        return Obstacle.None;
    }

    private Obstacle AddRow(in ConsumedRecord record, ReadOnlySpan<byte> identity)
    {
        RowBatch batch = writer.Batch;
        RecordPart key = default,
            value = default;
        if (record.Value.HasValue && !Values.TryFind(Payload.Of(record, isKey: false), batch, out value))
            return Obstacle.ValueSchema;
        // A tombstone needs only the identity of its key.
        bool needsKey = layout.DecodesKeys && record.Key.HasValue && (record.Value.HasValue || !layout.IsUpsert);
        if (needsKey && !Keys.TryFind(Payload.Of(record, isKey: true), batch, out key))
            return Obstacle.KeySchema;
        // The rewrite of a column would drop the deleted row from which a changed key takes its unchanged values.
        Values.Json?.Growth.PostponesWidening = layout.IsDebezium && RowBatch.OldKeyOf(record).HasValue;
        Obstacle obstacle = batch.Add(record, key, value, identity);
        if (batch.Rescued.Count > 0 && Rescued.Count(batch.Rescued))
            Pending = Pending with { Rescued = Pending.Rescued + 1 };
        return obstacle;
    }

    private Obstacle Take(in ConsumedRecord record)
    {
        try
        {
            if (!errors.Has(record))
            {
                Obstacle obstacle = AddRow(record);
                Pending = Pending with { Rows = Pending.Rows + (obstacle == Obstacle.None ? 1 : 0) };
                return obstacle;
            }
        }
        catch (SchemaDataException e)
        {
            if (!errors.TryAdd(record, e.Message))
                return Obstacle.NoErrorTable;
        }
        Pending = Pending with { Errors = Pending.Errors + 1 };
        return Obstacle.None;
    }
}
