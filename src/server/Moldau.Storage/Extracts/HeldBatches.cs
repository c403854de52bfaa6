using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Files;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Recovery;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Extracts;

/// <summary>
/// Holds the part of one segment that belongs to a <see cref="LogExtract"/>, and validates it batch by batch. Damage is recorded in the
/// log, so that the replica is repaired, and ends the extract. Blocking.
/// </summary>
internal sealed class HeldBatches : IDisposable
{
    private readonly PartitionLog log;
    private readonly OpenFile? opened;
    private readonly SegmentBounds bounds;
    private readonly int start;
    private readonly long lowest;
    private SegmentValidator? validator;
    private bool isPending,
        isInspected;

    /// <summary>Holds the batches of a segment from one offset to before another.</summary>
    /// <exception cref="DamagedRangeException">Some of them are known to be damaged.</exception>
    public HeldBatches(PartitionLog log, LogState state, LogSegment segment, long from, long to, long nextSegment)
    {
        this.log = log;
        if (segment.IsUnconfirmed)
            SegmentInspection.Run(state, segment);
        IndexRebuild.Ensure(state, segment);
        // Before the searches, because the segment may grow.
        SegmentBounds whole = SegmentInspection.BoundsOf(state, segment);
        (start, lowest) =
            from <= segment.BaseOffset ? (0, from)
            : segment.Find(from, out BatchPlace first) ? (first.Position, Math.Min(from, first.BaseOffset))
            : (whole.Size, from);
        int end = to < nextSegment && segment.Find(to, out BatchPlace after) ? after.Position : whole.Size;
        bounds = whole with { NextOffset = Math.Min(to, nextSegment), Size = Math.Max(start, end), RecordedEnd = null };
        if (Array.Find(segment.Damage, range => Concerns(range) || (range.Position < end && start < range.EndPosition)) is { } known)
            throw new DamagedRangeException(known);
        opened = end > start ? segment.Log.Acquire() : null;
        File = opened is null ? null : new RepeatableRegion(new FileRegion(opened, start, SizeBytes));
    }

    /// <summary>Gets the file, whose reads return the bytes that were validated or fail; null if there are no batches.</summary>
    public RepeatableRegion? File { get; }

    /// <summary>Gets the size of the batches.</summary>
    public int SizeBytes => bounds.Size - start;

    /// <summary>Gets the position of the batch that <see cref="TryPeek"/> has returned.</summary>
    public int Position => validator!.Position;

    /// <summary>Returns the next batch, and the same one again until <see cref="Take"/> is called. Returns false at the end.</summary>
    /// <exception cref="IOException">The file cannot be read, or records are damaged or missing.</exception>
    public bool TryPeek(out RecordBatchHeader batch)
    {
        isPending = isPending || MoveNext();
        batch = isPending ? validator!.Header : default;
        return isPending;
    }

    /// <summary>Passes the batch that <see cref="TryPeek"/> has returned.</summary>
    public void Take() => isPending = false;

    public void Dispose()
    {
        validator?.Dispose();
        opened?.Release();
    }

    private bool Concerns(DamagedRange range) => range.Overlaps(lowest, bounds.NextOffset);

    private bool MoveNext()
    {
        validator ??= File is null ? null : new SegmentValidator(File, bounds, start, lowest);
        long expected = validator?.NextOffset ?? lowest;
        bool hasBatch = validator?.MoveNext() == true;
        DamagedRange? damage = validator?.Damage;
        if (damage is not null || (hasBatch ? validator!.Header.BaseOffset : bounds.NextOffset) > expected)
            Inspect();
        if (!hasBatch)
        {
            // An extract can have many parts, and each validator has a buffer.
            validator?.Dispose();
            validator = null;
        }

        return damage is null ? hasBatch : throw new DamagedRangeException(damage);
    }

    // Only the whole segment, its indexes and the history of the log tell lost records from a gap that compaction has left.
    private void Inspect()
    {
        if (isInspected)
            return;
        isInspected = true;
        GuardedReads.Run(
            log,
            state => !state.Closed && SegmentInspection.Run(state, state.SegmentAt(bounds.BaseOffset)),
            false,
            out ErrorCode error
        );
        if (log.Damage.FirstOrDefault(Concerns) is { } found)
            throw new DamagedRangeException(found);
        // The records of a deleted topic are saved as they are.
        if (error != ErrorCode.None && !log.State.Closed)
            throw new IOException($"{log} cannot be read: {error}");
    }
}
