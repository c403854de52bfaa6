using Moldau.Protocol;
using Moldau.Storage.Epochs;
using Moldau.Storage.Indexes;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Tiers;

/// <summary>
/// Represents the part of a log that is on the disk, for the code that copies it to a tier and reads the rest from there.
/// </summary>
public readonly struct LocalPart(PartitionLog log)
{
    /// <summary>Gets the offset below which local retention may remove segments.</summary>
    public long TieredEnd => log.State.Retention.TieredEnd;

    /// <summary>Gets the offset below which the cleaner may have removed records; -1 if it never ran.</summary>
    public long CleanedTo => log.State.CleanedTo;

    /// <summary>Returns the offset below which segments exceed the local retention; 0 after a failure. Blocking.</summary>
    public long DueEnd() => GuardedReads.Run(log, static state => state.Retention.DueEnd(state.Directory.NowMs), 0);

    /// <summary>Returns the base offset of the segment with an offset; that of the first segment for an earlier offset.</summary>
    public long BaseOffsetOf(long offset) => log.State.SegmentAt(offset).BaseOffset;

    /// <summary>Returns the segments that end after an offset. The last one is active.</summary>
    public List<SegmentExtent> SegmentsFrom(long offset)
    {
        LogState state = log.State;
        LogSegment[] segments = state.Segments;
        List<SegmentExtent> found = [];
        for (int i = LogState.Floor(segments, offset); i < segments.Length; i++)
        {
            long next = i + 1 < segments.Length ? segments[i + 1].BaseOffset : state.End.Offset;
            found.Add(new SegmentExtent(segments[i].BaseOffset, next, segments[i].Size));
        }

        return found;
    }

    /// <summary>Returns the time from which the age of the segment with an offset counts; null if it cannot be read. Blocking.</summary>
    public long? LargestTimestampMs(long offset) =>
        GuardedReads.Run<long?>(log, state => SegmentAge.LargestTimestampMs(state, state.SegmentAt(offset)), null);

    /// <summary>
    /// Returns the transactions that are aborted at or after an offset on the disk, and began before another. Blocking. Returns
    /// OFFSET_OUT_OF_RANGE if the first offset is no longer on the disk.
    /// </summary>
    public IReadOnlyList<AbortedTransaction> AbortedFrom(long offset, long beganBefore, out ErrorCode error)
    {
        List<AbortedTransaction> found = GuardedReads.Run(
            log,
            state => LogReader.AbortedIfDecided(state, offset, beganBefore),
            [],
            out error
        );
        if (error == ErrorCode.None && log.LocalStartOffset > offset)
            error = ErrorCode.OffsetOutOfRange;
        return found;
    }

    /// <summary>
    /// Lets local retention remove the segments below an offset, because the tier has their records. First it makes durable what they alone
    /// could tell after a crash: the start of the log, its epochs, and the producers at each segment that may become the first. Blocking.
    /// </summary>
    /// <param name="end">The offset up to which the tier has the records, without a gap from the local start.</param>
    /// <param name="epochs">The epochs by which that was judged. The call has no effect if they have changed since.</param>
    /// <exception cref="LogUnavailableException">The log is closed or its directory is offline.</exception>
    public void ConfirmTiered(long end, IReadOnlyList<EpochStart> epochs)
    {
        using HeldLog held = log.HoldSegments();
        LogState state = held.State;
        LogSegment[] segments = state.Segments;
        int last = LogState.Floor(segments, Math.Min(end, state.HighWatermark));
        long confirmed = segments[last].BaseOffset;
        if (confirmed > state.Retention.TieredEnd && last > 0)
            log.Unlocked(() => Save(state, segments[(LogState.Floor(segments, state.Retention.TieredEnd) + 1)..(last + 1)]));
        lock (state.Gate)
        {
            if (state.Config.IsTiered && ReferenceEquals(epochs, state.Epochs.Entries))
                state.Retention.TieredEnd = confirmed;
        }
    }

    private static void Save(LogState log, LogSegment[] firstOnes)
    {
        for (int i = 0; i < firstOnes.Length; i++)
        {
            if (i > 0 && i % Limits.SegmentsPerStep == 0)
                LogDeletion.PauseBetweenSteps(log);
            BoundarySnapshots.Read(log, firstOnes[i].BaseOffset);
        }

        LogFlush.Run(log, FlushScope.Rolled);
        // What local retention leaves must not depend on the journal.
        Invariant.That(log.Closed || log.Flush.InPlace.Offset >= firstOnes[^1].BaseOffset);
        log.Directory.Checkpoints.SaveLogStarts();
    }
}
