using Moldau.Protocol.Batches;

namespace Moldau.Mirroring.Service.Sources;

/// <summary>Specifies what a <c>read_committed</c> consumer makes of a batch.</summary>
internal enum Outcome
{
    /// <summary>It belongs to no transaction, or to a committed one.</summary>
    Visible,

    /// <summary>Its transaction is aborted.</summary>
    Aborted,

    /// <summary>It belongs to a transaction above the last stable offset.</summary>
    Undecided,

    /// <summary>It ends a transaction.</summary>
    Marker,
}

/// <summary>Walks through the records of one fetch. A batch is decompressed only when its records are needed.</summary>
internal sealed class LogCursor : IDisposable
{
    private readonly Queue<(ReadOnlyMemory<byte> Bytes, Outcome Outcome)> batches = [];
    private RecordReader records;

    /// <summary>Reads the headers, and decides the transactions as a consumer does.</summary>
    /// <param name="bytes">The batches, of which the last may be incomplete.</param>
    /// <param name="aborted">The aborted transactions that the broker has listed; null for a <c>read_uncommitted</c> fetch.</param>
    /// <exception cref="RecordFormatException">A batch is damaged.</exception>
    public LogCursor(ReadOnlyMemory<byte> bytes, IEnumerable<(long Producer, long FirstOffset)>? aborted)
    {
        var later = new Queue<(long Producer, long FirstOffset)>((aborted ?? []).OrderBy(static each => each.FirstOffset));
        HashSet<long> aborting = [];
        for (var walk = new RecordBatchEnumerator(bytes.Span); walk.MoveNext(); )
        {
            ReadOnlyMemory<byte> batch = bytes.Slice(walk.Position, walk.CurrentBytes.Length);
            RecordBatchHeader header = walk.Current;
            RecordBatch.EnsureValid(batch.Span);
            End = header.LastOffset + 1;
            while (later.TryPeek(out (long Producer, long FirstOffset) next) && next.FirstOffset < End)
                aborting.Add(later.Dequeue().Producer);
            if (header.Count == 0)
                continue;
            if (header.IsControl && IsAbort(batch))
                aborting.Remove(header.ProducerId);
            Outcome outcome =
                header.IsControl ? Outcome.Marker
                : !header.IsTransactional ? Outcome.Visible
                : aborted is null ? Outcome.Undecided
                : aborting.Contains(header.ProducerId) ? Outcome.Aborted
                : Outcome.Visible;
            batches.Enqueue((batch, outcome));
        }
    }

    /// <summary>Gets the offset after the last batch; 0 without one.</summary>
    public long End { get; }

    /// <summary>Gets whether the cursor is at a record, and not before a batch.</summary>
    public bool IsInBatch { get; private set; }

    /// <summary>Gets the offset of the record, or the first of the batch; the largest number after the last batch.</summary>
    public long Offset =>
        IsInBatch ? Record.Offset
        : batches.Count > 0 ? Header.BaseOffset
        : long.MaxValue;

    public ReadOnlySpan<byte> Batch => batches.Peek().Bytes.Span;

    public RecordBatchHeader Header => new(Batch);

    public Outcome Outcome => batches.Peek().Outcome;

    public Record Record => records.Current;

    /// <summary>Moves past the batch that the cursor is before.</summary>
    public void SkipBatch() => batches.Dequeue();

    /// <summary>Moves to the first record of the batch, to its next one, or from its last one before the next batch.</summary>
    /// <exception cref="RecordFormatException">The records are damaged.</exception>
    public void Advance()
    {
        if (!IsInBatch)
            records = RecordReader.Open(batches.Peek().Bytes);
        if (IsInBatch = records.MoveNext())
            return;
        records.Dispose();
        batches.Dequeue();
    }

    /// <inheritdoc/>
    public void Dispose() => records.Dispose();

    private static bool IsAbort(ReadOnlyMemory<byte> batch)
    {
        using RecordReader marker = RecordReader.Open(batch);
        return marker.MoveNext() && marker.Current.ControlType == ControlRecordType.Abort;
    }
}
