using Moldau.Client.Consuming;
using Moldau.Tables.Decoding;
using Moldau.Tables.Lake;
using Moldau.Tables.Upkeep;
using Moldau.Tables.Working;

namespace Moldau.Tables.Writing;

/// <summary>
/// Writes the records that do not fit. They are committed before the rows around them, so after a crash this table is ahead of the other one.
/// Its checkpoint has the other one's offsets and the exact records beyond them, which are neither written again nor given a row.
/// </summary>
internal sealed class ErrorTable
{
    private const int RangesMax = 2000,
        ReasonLettersMax = 1000;

    private readonly WorkerContext context;
    private readonly string topicId;
    private readonly RowLayout layout;
    private readonly RecordDecoder bytes = RecordDecoder.Of(ColumnFormat.Bytes, null)!;
    private readonly List<OffsetRange> added = [];
    private volatile TableWriter? writer;
    private BoundDecoder? bound;
    private Dictionary<int, OffsetRange[]> ahead = [];
    private long[] offsets = [];
    private long pending;

    private ErrorTable(WorkerContext context, TableDefinition table, string topicId) =>
        (this.context, this.topicId, layout) = (
            context,
            topicId,
            new RowLayout(
                new TableDefinition(table.Name, table.Topic, table.ErrorDestination) { ValueFormat = ColumnFormat.Bytes },
                holdsErrors: true
            )
        );

    public LakeTable? Lake => writer?.Lake;

    public long RetriedRows => writer?.Committed.RetriedRows ?? 0;

    public bool IsFull => added.Count >= RangesMax || writer?.Batch.IsFull(context.BatchBytesMax / 4) == true;

    /// <summary>Reads the table, if it exists. This must precede reading the other one, or another worker could move both in between.</summary>
    public static async Task<ErrorTable> OpenAsync(
        WorkerContext context,
        TableDefinition table,
        string topicId,
        CancellationToken cancellation
    )
    {
        var errors = new ErrorTable(context, table, topicId);
        await errors.OpenAsync(creates: false, cancellation);
        return errors;
    }

    /// <summary>Takes over what the table has, unless its offsets are those of a log or of a table that is gone.</summary>
    /// <param name="rows">The writer of the other table.</param>
    /// <exception cref="TableException">That was rolled back to before it got rows from this one.</exception>
    public void Align(TableWriter rows)
    {
        if (
            writer?.Committed is { Replayed: { } replayed } errors
            && errors.RowTable == rows.Lake.Metadata.Uuid
            && !(rows.Committed.Time >= replayed)
        )
            throw new TableException(
                TableFailure.Table,
                $"the table was rolled back to before a retry, whose records are now in neither table: roll {layout.Definition.Destination} back to before {replayed:u} too, or undo the rollback"
            );
        Checkpoint? own = writer?.Committed is { } last && Adopt(last, rows) == last ? last : null;
        offsets = own?.Offsets ?? [];
        ahead = (own?.Ranges ?? [])
            .GroupBy(static range => range.Partition)
            .ToDictionary(static g => g.Key, static g => g.OrderBy(static r => r.From).ToArray());
    }

    /// <summary>Returns whether a record is among the latest ones that the table has.</summary>
    public bool Has(in ConsumedRecord record)
    {
        if (ahead.Count == 0 || !ahead.TryGetValue(record.Partition.Partition, out OffsetRange[]? ranges) || record.Offset >= ranges[^1].To)
            return false;
        return ranges.AsSpan().BinarySearch(new Probe(record.Offset)) >= 0;
    }

    /// <summary>Adds a record. Returns false if the table must be created first.</summary>
    public bool TryAdd(in ConsumedRecord record, string reason)
    {
        (int partition, long offset) = (record.Partition.Partition, record.Offset);
        if (writer is null)
            return false;
        // The other table was rolled back.
        if (partition < offsets.Length && offset < offsets[partition])
            return true;
        var value = new RecordPart(record.Value.HasValue ? bound : null, record.Value.Span);
        writer.Batch.Add(record, default, value, reason: reason[..Math.Min(reason.Length, ReasonLettersMax)]);
        pending++;
        if (added is [.., var last] && (last.Partition, last.To) == (partition, offset))
            added[^1] = last with { To = offset + 1 };
        else
            added.Add(new OffsetRange(partition, offset, offset + 1));
        return true;
    }

    /// <exception cref="SupersededException">Another worker has written the table meanwhile.</exception>
    public async Task CreateAsync(CancellationToken cancellation)
    {
        await OpenAsync(creates: true, cancellation);
        if (writer!.Committed.Id != 0)
            throw new SupersededException("another worker has written the table of errors");
    }

    /// <summary>Commits the records that were added.</summary>
    /// <param name="rows">The writer of the other table.</param>
    public async Task CommitAsync(TableWriter rows, CancellationToken cancellation)
    {
        if (pending == 0)
            return;
        long[] floor = new long[Math.Max(offsets.Length, rows.Committed.Offsets.Length)];
        for (int i = 0; i < floor.Length; i++)
            floor[i] = Math.Max(offsets.ElementAtOrDefault(i), rows.Committed.Offsets.ElementAtOrDefault(i));
        Checkpoint next = Adopt(writer!.Committed, rows) with
        {
            Offsets = floor,
            Epochs = [.. floor.Select(static _ => -1L)],
            Ranges =
            [
                .. ahead
                    .Values.SelectMany(static each => each)
                    .Concat(added)
                    .Where(range => range.To > floor.ElementAtOrDefault(range.Partition)),
            ],
            Rows = writer.Committed.Rows + pending,
        };
        await writer.CommitAsync(next, cancellation);
        context.Logger.ErrorRowsCommitted(layout.Definition.Name, pending, layout.Definition.Destination);
        pending = 0;
        added.Clear();
        Align(rows);
    }

    /// <summary>Deletes rows that the other table has now.</summary>
    public async Task RemoveAsync(
        FileInventory files,
        Dictionary<LiveFile, RowSet> replayed,
        TableWriter rows,
        CancellationToken cancellation
    )
    {
        var draft = new SnapshotDraft(writer!.Lake);
        draft.Expect(files.Manifests, static manifest => !manifest.HasDeletes);
        await PositionDeletes.WriteAsync(writer.Lake, draft, replayed, cancellation);
        long retried = Math.Max(RetriedRows, rows.Committed.RetriedRows) + replayed.Values.Sum(static each => each.Count);
        Checkpoint next = writer.Committed with { Replayed = rows.Committed.Time, RetriedRows = retried };
        await writer.CommitAsync(draft, "delete", next, cancellation);
    }

    private Checkpoint Adopt(Checkpoint own, TableWriter rows) =>
        own with
        {
            TopicId = topicId,
            RowTable = rows.Lake.Metadata.Uuid,
            Replayed = own.RowTable == rows.Lake.Metadata.Uuid ? own.Replayed : null,
            Generation = rows.Committed.Generation,
        };

    private async Task OpenAsync(bool creates, CancellationToken cancellation)
    {
        if (await TableWriter.OpenAsync(context, layout, creates, cancellation) is not { } opened)
            return;
        await opened.EvolveAsync(null, bytes, cancellation);
        (bound, writer) = (opened.Batch.TryBind(bytes, isKey: false), opened);
    }

    private readonly struct Probe(long offset) : IComparable<OffsetRange>
    {
        public int CompareTo(OffsetRange other) =>
            offset < other.From ? -1
            : offset >= other.To ? 1
            : 0;
    }
}
