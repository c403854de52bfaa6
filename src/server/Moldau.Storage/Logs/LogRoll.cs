using Moldau.Protocol;
using Moldau.Storage.Producers;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Logs;

/// <summary>Starts new segments.</summary>
internal static class LogRoll
{
    /// <summary>
    /// Returns whether a new segment is needed before an append: the active one would exceed its size, it spans too much time, an index is
    /// full, it ends with damaged bytes, or the last offset exceeds the range of relative offsets.
    /// </summary>
    public static bool IsDue(LogState log, int bytes, long maxTimestampMs, long lastOffset, long nowMs)
    {
        LogSegment active = log.Active;
        LogConfig config = log.Config;
        if (active.Size > config.SegmentBytes - (long)bytes)
            return true;
        // A batch begins with zeros, and most end with some. The next one could complete a batch that is cut off, and seem damaged itself.
        if (active.Damage is [.., var last] && last.Position < last.EndPosition && last.EndPosition == active.Size)
            return true;
        if (active.Size > 0 && SpanMs(active, maxTimestampMs, nowMs) > config.RollMs - (active.RollJitterMs ??= Jitter(log)))
            return true;
        return active.Offsets.IsFull(config.SegmentIndexBytes)
            || active.Times.IsFull(config.SegmentIndexBytes)
            || !active.Reaches(lastOffset);
    }

    /// <summary>Closes the active segment and starts one at an offset. Called with the lock held.</summary>
    public static LogSegment Roll(LogState log, long baseOffset, long nowMs)
    {
        LogSegment active = log.Active;
        Invariant.That(baseOffset >= log.End.Offset);
        if (active.Size == 0 && active.BaseOffset == baseOffset)
            return active;
        // Removed records that a power cut brings back would overlap the next segment.
        CutFlush.Run(log);
        // Indexes of the active segment are unflushed after a truncation, which no entry of the journal covers.
        bool hadNewNames = log.Flush.HasNewNames || active.IndexesUnflushed;
        active.Trim();
        active.FinishIndexes();
        log.Producers.EndOffset = baseOffset;
        Snapshot(log);
        LogSegment next = Begin(log, baseOffset, nowMs);
        (log.Flush.HasNewNames, log.Flush.HasRolled, log.Touched) = (hadNewNames, true, true);
        log.Segments = [.. log.Segments, next];
        log.End = new LogMark(baseOffset, baseOffset, 0);
        log.Verify();
        return next;
    }

    /// <summary>Creates a segment, preallocated if configured.</summary>
    public static LogSegment Begin(LogState log, long baseOffset, long nowMs)
    {
        LogSegment segment = NewSegment(log, baseOffset, nowMs);
        segment.Create(log.Config.Preallocate ? log.Config.SegmentBytes : 0);
        return segment;
    }

    /// <summary>Returns a segment without creating its files.</summary>
    public static LogSegment NewSegment(LogState log, long baseOffset, long nowMs, string suffix = "") =>
        new(log.Directory.Handles, log.Location, baseOffset, nowMs, suffix);

    /// <summary>
    /// Writes a producer snapshot at the current offset, unless there is one. The next flush makes it durable. Called with the lock held.
    /// </summary>
    public static void Snapshot(LogState log)
    {
        long offset = log.Producers.EndOffset;
        log.Recovery.BytesSinceSnapshot = 0;
        if (offset == 0 || (log.Recovery.Snapshots.Count > 0 && log.Recovery.Snapshots[^1] >= offset))
            return;
        log.Recovery.WriteSnapshot(offset, ProducerSnapshotFile.Encode(log.Producers.Ordered()));
    }

    private static long SpanMs(LogSegment active, long maxTimestampMs, long nowMs) =>
        active.FirstTimestampMs is var first and >= 0 ? maxTimestampMs - first : nowMs - active.CreatedMs;

    private static long Jitter(LogState log)
    {
        long most = Math.Min(log.Config.SegmentJitterMs, log.Config.RollMs);
        return most <= 0 ? 0 : (long)(log.Directory.Unique() % (ulong)most);
    }
}
