using Moldau.Storage.Files;
using Moldau.Storage.Recovery;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Logs;

/// <summary>
/// Removes segments that are below the log start, exceed <c>retention.bytes</c> or are older than <c>retention.ms</c>: the oldest first,
/// and none above the high watermark. If all are due, the log is rolled first, so that one segment remains and offsets continue. A log
/// that is copied to a tier removes by its local retention, only what the tier has, and keeps its start. While older
/// records are only in the tier, a log that is not copied removes nothing: its start must not pass them before the leader has found them due.
/// </summary>
internal static class LogRetention
{
    /// <summary>
    /// Determines the age of the segments in advance, so that an index that has to be rebuilt for it does not delay appends, and
    /// runs a deferred flush that the roll would need. Called without the lock.
    /// </summary>
    public static void Prepare(LogState log, long nowMs)
    {
        (long retentionBytes, long retentionMs) = LimitsOf(log, log.Config);
        foreach (LogSegment segment in log.Segments)
        {
            if (!IsTooOld(segment))
                break;
        }

        // Only the active segment decides: the others may be removed for another reason. Size removes it only with retention.bytes=0.
        if (log.IsFlushDeferred && log.Active.Size > 0 && (retentionBytes == 0 || IsTooOld(log.Active)))
            FirstAppend.Prepare(log);

        bool IsTooOld(LogSegment segment) =>
            retentionMs >= 0 && new TooOld(retentionMs, log.Config.IsCopied).IsDue(log, segment, null, nowMs);
    }

    /// <summary>Removes the segments that are due. Returns their number. Called with the lock held.</summary>
    public static int Run(LogState log, long nowMs)
    {
        LogConfig config = log.Config;
        (long retentionBytes, long retentionMs) = LimitsOf(log, config);
        ForgetTierIfOff(log);
        int removed = RemoveBelowStart(log, nowMs);
        if (retentionBytes >= 0)
        {
            long excess = -retentionBytes;
            foreach (LogSegment segment in log.Segments)
                excess += segment.Size;
            removed += Remove(log, nowMs, new TooLarge(excess), config.IsCopied);
        }

        if (retentionMs >= 0)
            removed += Remove(log, nowMs, new TooOld(retentionMs, config.IsCopied), config.IsCopied);
        return removed;
    }

    /// <summary>Makes a log that is not tiered start with its local part. Called with the lock held.</summary>
    public static void ForgetTierIfOff(LogState log)
    {
        if (log.Config.IsTiered)
            return;
        log.TieredEnd = 0;
        RaiseStart(log, log.Segments[0].BaseOffset);
    }

    /// <summary>Removes the segments below the log start. Returns their number. Called with the lock held.</summary>
    public static int RemoveBelowStart(LogState log, long nowMs) => Remove(log, nowMs, new BelowStart(), isCopied: false);

    private static (long Bytes, long Ms) LimitsOf(LogState log, LogConfig config) =>
        config.IsCopied ? (config.LocalRetentionBytes, config.LocalRetentionMs)
        : config.IsTiered && log.LogStartOffset < log.Segments[0].BaseOffset ? (-1, -1)
        : config.Delete ? (config.RetentionBytes, config.RetentionMs)
        : (-1, -1);

    private static int CountDue<TRule>(LogState log, long nowMs, TRule rule, bool isCopied)
        where TRule : struct, IRule
    {
        LogSegment[] segments = log.Segments;
        int due = 0;
        for (; due < segments.Length; due++)
        {
            bool last = due == segments.Length - 1;
            long next = last ? log.End.Offset : segments[due + 1].BaseOffset;
            if (last ? segments[due].Size == 0 : isCopied && log.TieredEnd < next)
                break;
            if (log.HighWatermark < next || !rule.IsDue(log, segments[due], last ? null : segments[due + 1], nowMs))
                break;
        }

        return due;
    }

    private static int Remove<TRule>(LogState log, long nowMs, TRule rule, bool isCopied)
        where TRule : struct, IRule
    {
        int due = CountDue(log, nowMs, rule, isCopied);
        // The active segment of a copied log is only rolled: it is removed after its copy.
        if (due == log.Segments.Length && (!TryRoll(log, nowMs, isNeeded: due == 1) || isCopied))
            due--;
        if (due == 0)
            return 0;
        LogSegment[] segments = log.Segments;
        if (!isCopied)
            RaiseStart(log, segments[due].BaseOffset);
        int removed = 0;
        try
        {
            for (; removed < due; removed++)
            {
                // In this order: a tiered log whose first segment lacks its snapshot after a crash has lost the producers before it.
                LogDeletion.Delete(log, segments.AsSpan(removed, 1));
                LogDeletion.DeleteSnapshots(log, static (snapshot, offset) => snapshot == offset, segments[removed].BaseOffset);
            }
        }
        finally
        {
            // A full volume may refuse a new name. The segment stays in the list, below the log start, and the next run removes it.
            log.Segments = segments[removed..];
        }

        log.Touched = true;
        return due;
    }

    // Rolling needs space. On a full volume the older segments are removed first and free some.
    private static bool TryRoll(LogState log, long nowMs, bool isNeeded)
    {
        try
        {
            LogRoll.Roll(log, log.End.Offset, nowMs);
            return true;
        }
        catch (DiskException full) when (full.Failure == DiskFailure.Full && !isNeeded)
        {
            return false;
        }
    }

    /// <summary>Raises the log start. Called with the lock held.</summary>
    public static void RaiseStart(LogState log, long offset)
    {
        if (offset <= log.LogStartOffset)
            return;
        log.LogStartOffset = offset;
        if (log.Config.IsTiered)
            log.Directory.LogStartsChanged = true;
        log.Epochs.TruncateFromStart(offset);
        if (log.HighWatermark < offset)
            log.HighWatermark = offset;
        log.Producers.ForgetReplicated(offset);
        log.UpdateLastStableOffset();
        log.Touched = true;
    }

    private interface IRule
    {
        bool IsDue(LogState log, LogSegment segment, LogSegment? next, long nowMs);
    }

    private readonly struct BelowStart : IRule
    {
        public bool IsDue(LogState log, LogSegment segment, LogSegment? next, long nowMs) =>
            next is not null && next.BaseOffset <= log.LogStartOffset;
    }

    private struct TooLarge(long excess) : IRule
    {
        public bool IsDue(LogState log, LogSegment segment, LogSegment? next, long nowMs)
        {
            if (excess - segment.Size < 0)
                return false;
            excess -= segment.Size;
            return true;
        }
    }

    private readonly struct TooOld(long retentionMs, bool isCopied) : IRule
    {
        public bool IsDue(LogState log, LogSegment segment, LogSegment? next, long nowMs)
        {
            long sinceMs = SegmentAge.LargestTimestampMs(log, segment);
            // A timestamp from the future would keep the segment, and all after it, on the disk although the tier has them (KAFKA-20609).
            if (isCopied && sinceMs > nowMs)
                sinceMs = log.Files.LastModified(segment.Log.Path).ToUnixTimeMilliseconds();
            return nowMs - sinceMs > retentionMs;
        }
    }
}
