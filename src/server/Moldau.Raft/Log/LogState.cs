using Moldau.Protocol;

namespace Moldau.Raft;

/// <summary>What the core knows of the log of its replica: offsets, epochs and snapshots, but not the records. Not thread-safe.</summary>
public sealed class LogState
{
    private readonly SortedSet<OffsetAndEpoch> snapshots = new(
        Comparer<OffsetAndEpoch>.Create((a, b) => a.Offset != b.Offset ? a.Offset.CompareTo(b.Offset) : a.Epoch.CompareTo(b.Epoch))
    );

    /// <summary>Gets the first offset in the log.</summary>
    public long StartOffset { get; private set; }

    /// <summary>Gets the offset after the last record.</summary>
    public long EndOffset { get; private set; }

    /// <summary>Gets the offset below which the log is durable.</summary>
    public long FlushedOffset { get; private set; }

    /// <summary>Gets the number of truncations. A flush that started before a truncation has an older generation and is ignored.</summary>
    public int Generation { get; private set; }

    /// <summary>Gets the start offsets of the epochs.</summary>
    public EpochHistory Epochs { get; } = new();

    /// <summary>Gets the latest snapshot, or null.</summary>
    public OffsetAndEpoch? LatestSnapshot => snapshots.Count > 0 ? snapshots.Max : null;

    /// <summary>Gets the oldest snapshot, or null.</summary>
    public OffsetAndEpoch? EarliestSnapshot => snapshots.Count > 0 ? snapshots.Min : null;

    /// <summary>Gets the epoch of the last record, or of the latest snapshot if the log is empty, or 0.</summary>
    public int LastEpoch => Epochs.Latest ?? LatestSnapshot?.Epoch ?? 0;

    /// <summary>Gets end offset and last epoch, which determine how up to date the replica is.</summary>
    public OffsetAndEpoch End => new(EndOffset, LastEpoch);

    /// <summary>Gets the end of the durable records, in the log or in the latest snapshot.</summary>
    public OffsetAndEpoch FlushedEnd =>
        OffsetAndEpoch.Later(
            LatestSnapshot ?? default,
            Epochs.EpochOf(FlushedOffset - 1) is { } epoch ? new(FlushedOffset, epoch) : default
        );

    /// <summary>Sets the offsets after recovery. Records that a killed process did not flush are in the log but not durable.</summary>
    public void Restore(long startOffset, long endOffset, long flushedOffset)
    {
        Invariant.That(0 <= startOffset && startOffset <= endOffset && flushedOffset <= endOffset);
        (StartOffset, EndOffset, FlushedOffset) = (startOffset, endOffset, Math.Max(startOffset, flushedOffset));
    }

    /// <summary>Called when records of one epoch were appended.</summary>
    public void Append(long baseOffset, long lastOffset, int epoch)
    {
        Invariant.That(baseOffset == EndOffset && lastOffset >= baseOffset && epoch >= LastEpoch);
        Epochs.Append(epoch, baseOffset);
        EndOffset = lastOffset + 1;
    }

    /// <summary>Called when everything below <paramref name="offset"/> is durable.</summary>
    public void Flushed(long offset)
    {
        Invariant.That(offset <= EndOffset);
        FlushedOffset = Math.Max(FlushedOffset, offset);
    }

    /// <summary>Truncates the log.</summary>
    public void TruncateTo(long endOffset)
    {
        Invariant.That(endOffset >= StartOffset);
        if (endOffset >= EndOffset)
            return;
        EndOffset = endOffset;
        FlushedOffset = Math.Min(FlushedOffset, endOffset);
        Epochs.TruncateTo(endOffset);
        Generation++;
    }

    /// <summary>Clears the log, which continues after a snapshot of the leader.</summary>
    public void StartAfter(OffsetAndEpoch snapshot)
    {
        snapshots.RemoveWhere(id => id.Offset < snapshot.Offset);
        snapshots.Add(snapshot);
        Epochs.Clear();
        (StartOffset, EndOffset, FlushedOffset) = (snapshot.Offset, snapshot.Offset, snapshot.Offset);
        Generation++;
    }

    /// <summary>Clears the log and all snapshots but one, after which it continues. Without a snapshot it starts at offset 0.</summary>
    public void Reset(OffsetAndEpoch? snapshot)
    {
        StartAfter(snapshot ?? default);
        snapshots.RemoveWhere(id => id != snapshot);
    }

    /// <summary>Called when a snapshot is complete on disk.</summary>
    public void AddSnapshot(OffsetAndEpoch id) => snapshots.Add(id);

    /// <summary>Removes the snapshots that end after an offset.</summary>
    internal void RemoveSnapshotsAfter(long offset) => snapshots.RemoveWhere(id => id.Offset > offset);

    /// <summary>Returns whether a snapshot is on disk.</summary>
    public bool HasSnapshot(OffsetAndEpoch id) => snapshots.Contains(id);

    /// <summary>
    /// Called when the log was deleted below <paramref name="startOffset"/>, the end of a snapshot. Removes older snapshots too.
    /// </summary>
    public void RaiseStart(long startOffset)
    {
        Invariant.That(startOffset >= StartOffset && startOffset <= EndOffset);
        Invariant.That(snapshots.Any(id => id.Offset == startOffset));
        snapshots.RemoveWhere(id => id.Offset < startOffset);
        StartOffset = startOffset;
        Epochs.TruncateBefore(startOffset);
    }

    /// <summary>Returns the end of the latest epoch that is not greater than <paramref name="epoch"/>.</summary>
    public OffsetAndEpoch EndOfEpoch(int epoch)
    {
        if (Epochs.EndOf(epoch, EndOffset) is not { } end)
            return End;
        // Before the oldest epoch of the log, the preceding snapshot is the last common point.
        return EarliestSnapshot is { } snapshot && end.Offset == snapshot.Offset && end.Epoch == epoch ? snapshot : end;
    }

    /// <summary>Checks the log of a fetch. One of another history has nothing of its last epoch in common with this log.</summary>
    public FetchCheck Check(RaftFetchRequest fetch)
    {
        FetchCheck check = Check(fetch.FetchOffset, fetch.LastFetchedEpoch);
        if (!check.IsValid || !fetch.IsOtherHistory)
            return check;
        // A snapshot from within the epoch is no common point either.
        OffsetAndEpoch before = EndOfEpoch(fetch.LastFetchedEpoch - 1);
        return FetchCheck.DivergesAfter(new(before.Offset, Math.Min(before.Epoch, fetch.LastFetchedEpoch - 1)));
    }

    /// <summary>
    /// Returns whether a follower's log that ends at this offset and epoch is a prefix of this log, and otherwise how the follower can
    /// continue.
    /// </summary>
    public FetchCheck Check(long offset, int epoch)
    {
        if (StartOffset == 0 && offset == 0)
            return FetchCheck.Valid;
        if (
            EarliestSnapshot is { } earliest
            && (offset < StartOffset || (offset == StartOffset && epoch != earliest.Epoch) || epoch < earliest.Epoch)
        )
        {
            return FetchCheck.NeedsSnapshot(LatestSnapshot!.Value);
        }

        OffsetAndEpoch end = EndOfEpoch(epoch);
        return end.Epoch != epoch || end.Offset < offset ? FetchCheck.DivergesAfter(end) : FetchCheck.Valid;
    }
}

/// <summary>Result of comparing a follower's log with the leader's.</summary>
/// <param name="Diverging">If set, the logs diverge at this point or before.</param>
/// <param name="Snapshot">If set, the follower must fetch this snapshot first.</param>
public readonly record struct FetchCheck(OffsetAndEpoch? Diverging, OffsetAndEpoch? Snapshot)
{
    /// <summary>The follower's log is a prefix of the leader's.</summary>
    public static readonly FetchCheck Valid;

    /// <summary>Gets whether the follower's log is a prefix of the leader's.</summary>
    public bool IsValid => Diverging is null && Snapshot is null;

    internal static FetchCheck DivergesAfter(OffsetAndEpoch end) => new(end, null);

    internal static FetchCheck NeedsSnapshot(OffsetAndEpoch id) => new(null, id);
}
