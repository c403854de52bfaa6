using Moldau.Storage.Producers;
using Moldau.Storage.Recovery;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Logs;

/// <summary>
/// Truncates a log at its end (a follower that has diverged) or completely (a follower that starts over). Called with the lock held.
/// </summary>
internal static class LogTruncation
{
    /// <summary>
    /// Lowers the flushed offset to an offset. Returns true if the recovery point on disk is above it: recovery would trust it and not
    /// verify the records that replace the truncated ones.
    /// </summary>
    public static bool LowerFlushed(LogState log, long offset)
    {
        LogSegment segment = log.SegmentAt(offset);
        offset = BatchStart(segment, offset);
        int position = segment.CutPosition(offset);
        if (offset >= log.Flush.InPlace.Offset && offset >= log.Recovery.HighestPoint)
            return false;
        log.Truncations++;
        if (offset < log.Flush.InPlace.Offset)
            log.Flush.InPlace = new LogMark(offset, segment.BaseOffset, position);
        // A checkpoint that is being written stores its point first and then looks at the flushed offset.
        Interlocked.MemoryBarrier();
        return offset < log.Recovery.HighestPoint;
    }

    /// <summary>Lowers the high watermark. Returns true if it has to be stored: recovery would miss the records below the old one.</summary>
    public static bool LowerHighWatermark(LogState log, long offset)
    {
        bool isAbove = log.HighWatermark > offset;
        if (isAbove)
            log.SetHighWatermark(offset);
        return isAbove;
    }

    /// <summary>
    /// Lowers the log start if a truncation ends before it. Returns true if the checkpoint file has to be written: after a restart it would
    /// hide the records that follow the truncation.
    /// </summary>
    public static bool LowerStart(LogState log, long end)
    {
        long start = Math.Max(end, log.Segments[0].BaseOffset);
        if (start >= log.LogStartOffset)
            return false;
        log.LogStartOffset = start;
        return log.Directory.LogStartsChanged = true;
    }

    /// <summary>
    /// Returns where a truncation to an offset leaves the log. It must not end among compacted offsets, which recovery would take for lost.
    /// </summary>
    public static long EndBefore(LogState log, long offset) =>
        log.Config.Compact && offset > log.LocalStartOffset && offset < log.End.Offset
            ? Math.Max(log.LocalStartOffset, log.SegmentAt(offset).EndBefore(offset))
            : offset;

    /// <summary>
    /// Returns the offsets at which a truncation that removes many segments pauses, the highest first; none if it takes one step. Needs no
    /// lock but <see cref="LogState.SwapGate"/>.
    /// </summary>
    public static List<long> StepsTo(LogState log, long offset)
    {
        LogSegment[] segments = log.Segments;
        long lowest = Math.Max(offset, log.LogStartOffset);
        List<long> steps = [];
        int last = segments.Length - 1;
        for (int i = last; i > 0 && segments[i].BaseOffset > lowest; i--)
        {
            if (last - i < Limits.SegmentsPerStep || segments[i] is not { Size: > 0, Damage: [] })
                continue;
            steps.Add(segments[i].BaseOffset);
            last = i;
        }

        return steps;
    }

    /// <summary>
    /// Returns the producers that a truncation to an offset leaves; null if it removes nothing or everything. It may read many batches, and
    /// needs no lock but <see cref="LogState.SwapGate"/>.
    /// </summary>
    public static ProducerStateTable? ProducersAt(LogState log, long offset, long nowMs)
    {
        if (offset < log.Segments[0].BaseOffset || offset >= log.End.Offset)
            return null;
        LogReader.Prepare(log, offset);
        return ProducerReplay.StateAt(log, BatchStart(log.SegmentAt(offset), offset), nowMs);
    }

    /// <summary>Removes everything from an offset on. The producers are those of <see cref="ProducersAt"/>, if they are known.</summary>
    public static void TruncateTo(LogState log, long offset, long nowMs, ProducerStateTable? producers = null)
    {
        if (offset >= log.End.Offset)
        {
            RemoveEpochs(log, log.End.Offset);
            return;
        }

        if (log.Segments[0].BaseOffset > offset)
        {
            TruncateFully(log, offset, nowMs);
            return;
        }

        LogSegment[] segments = log.Segments;
        int keep = LogState.Floor(segments, offset) + 1;
        offset = BatchStart(segments[keep - 1], offset);
        // Read first, since a missing descriptor must leave the log as it was.
        if (producers?.EndOffset != offset)
            producers = ProducerReplay.StateAt(log, offset, nowMs);
        log.Flush.HasNewNames |= log.Recovery.Snapshots is [.., var latest] && latest > offset;
        LogDeletion.DeleteSnapshotsAbove(log, offset);
        log.Truncations++;
        log.Flush.IsCut = true;
        // The list is changed last: a full volume may refuse a new name, and the truncation is then repeated.
        LogDeletion.Delete(log, segments.AsSpan(keep));
        log.Segments = segments[..keep];
        LogSegment active = log.Active;
        active.TruncateTo(offset, nowMs);
        log.End = new LogMark(offset, active.BaseOffset, active.Size);
        log.Truncations++;
        ClampMarks(log);
        RemoveEpochs(log, offset);
        log.Producers = producers;
        log.UpdateLastStableOffset();
        log.Verify();
    }

    /// <summary>Removes everything. The log continues at an offset, which may be above its old end.</summary>
    public static void TruncateFully(LogState log, long offset, long nowMs) => TruncateFully(log, offset, offset, nowMs);

    /// <summary>Removes everything. The log continues at an offset, and the tier has its records from its start up to there.</summary>
    public static void TruncateFully(LogState log, long start, long offset, long nowMs)
    {
        log.Truncations++;
        log.Flush.IsCut = true;
        LogSegment[] segments = log.Segments;
        // Created first, since a missing descriptor must leave the log as it was. One of the removed segments may have the same name.
        LogSegment next = LogRoll.NewSegment(log, offset, nowMs, SegmentNames.Temporary);
        next.Create();
        // After a crash, a tiered log without its first segments or their snapshot would take what is missing for being in the tier.
        for (int i = segments.Length - 1; i >= 0 && log.Config.IsTiered; i--)
            LogDeletion.Delete(log, segments.AsSpan(i, 1));
        LogDeletion.DeleteSnapshotsAbove(log, long.MinValue);
        LogDeletion.Delete(log, log.Config.IsTiered ? [] : segments);
        next.ReplaceSuffix(SegmentNames.Temporary, "");
        log.Segments = [next];
        log.Flush.HasNewNames = true;
        log.End = new LogMark(offset, offset, 0);
        log.Truncations++;
        log.Flush.InPlace = new LogMark(Math.Min(log.Flush.InPlace.Offset, offset), offset, 0);
        log.LogStartOffset = start;
        log.HighWatermark = offset;
        log.Retention.TieredEnd = 0;
        log.Epochs.Clear();
        log.Producers.Clear(offset);
        log.CountProducers();
        log.UpdateLastStableOffset();
        log.Touched = true;
        log.Verify();
    }

    // The batch that contains the offset is removed completely.
    private static long BatchStart(LogSegment segment, long offset) =>
        segment.Find(offset, out BatchPlace place) ? Math.Min(offset, place.BaseOffset) : offset;

    // The next flush has to replace their file. Kafka replays no entry, and would take a removed epoch for that of the records that follow.
    private static void RemoveEpochs(LogState log, long from)
    {
        log.Flush.HasNewNames |= log.Epochs.Entries is [.., var last] && last.StartOffset >= from;
        log.Epochs.TruncateFromEnd(from);
    }

    private static void ClampMarks(LogState log)
    {
        log.Touched = true;
        log.LogStartOffset = Math.Min(log.LogStartOffset, log.End.Offset);
        log.HighWatermark = Math.Min(log.HighWatermark, log.End.Offset);
        log.Retention.TieredEnd = Math.Min(log.Retention.TieredEnd, log.End.Offset);
        if (log.Flush.InPlace.Offset > log.End.Offset)
            log.Flush.InPlace = log.End;
    }
}
