using Moldau.Client.Consuming;
using Moldau.Schemas;
using Moldau.Tables.Working;

namespace Moldau.Tables.Writing;

/// <summary>Specifies what must happen before the next record can be taken.</summary>
internal enum Obstacle
{
    None,
    KeySchema,
    ValueSchema,
    NoErrorTable,
    RowsFull,
    ErrorsFull,
}

/// <summary>Turns each record into a row of the table or of its errors. It never waits, and runs on a thread for computing.</summary>
internal sealed class RecordRouter(WorkerContext context, RowLayout layout, TableWriter writer, ErrorTable errors)
{
    public DecoderCache Keys { get; } = new(layout.Definition, isKey: true, context.Options.Registry);

    public DecoderCache Values { get; } = new(layout.Definition, isKey: false, context.Options.Registry);

    /// <summary>Gets or sets the records that were taken since the last commit.</summary>
    public (long Rows, long Errors) Pending { get; set; }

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

    private Obstacle Take(in ConsumedRecord record)
    {
        try
        {
            if (!errors.Has(record))
                return AddRow(record);
        }
        catch (SchemaDataException e)
        {
            if (!errors.TryAdd(record, e.Message))
                return Obstacle.NoErrorTable;
        }
        Pending = (Pending.Rows, Pending.Errors + 1);
        return Obstacle.None;
    }

    private Obstacle AddRow(in ConsumedRecord record)
    {
        RecordPart key = default;
        // A tombstone deletes by the bytes of its key.
        bool needsKey = layout.DecodesKeys && (record.Value.HasValue || writer.Batch.Keys is null);
        if (needsKey && !Keys.TryFind(record, writer.Batch, out key))
            return Obstacle.KeySchema;
        if (!Values.TryFind(record, writer.Batch, out RecordPart value))
            return Obstacle.ValueSchema;
        writer.Batch.Add(record, key, value);
        Pending = (Pending.Rows + 1, Pending.Errors);
        return Obstacle.None;
    }
}
