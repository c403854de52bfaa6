using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Cleaning;

/// <summary>Enforces <c>max.compaction.lag.ms</c>, also in a log that gets no further records.</summary>
/// <remarks>
/// The lag of a segment counts from the timestamp of its first batch, or from the write of that batch if that was earlier. So neither a
/// replica that copies a record late nor a timestamp in the future postpones it.
/// </remarks>
internal static class CompactionDeadline
{
    // The active segment stays open for a tenth of the lag. Records with old timestamps would otherwise have the log cleaned continually.
    private const int OpenShare = 10;

    /// <summary>Returns whether the active segment may have to be rolled. Reads no file and takes no lock.</summary>
    public static bool MayRoll(PartitionLog log) => log.State is { Config.HasCompactionDeadline: true, Closed: false, Active.Size: > 0 };

    /// <summary>Rolls and flushes the active segment if it is due, so that the cleaner takes it next. Blocking.</summary>
    public static void RollIfDue(PartitionLog log, long nowMs)
    {
        LogState state = log.State;
        LogSegment active = state.Active;
        if (state.Directory.IsOffline || state.IsBlocked || !GuardedReads.Run(log, _ => IsRollDue(state, active, nowMs), false))
            return;
        try
        {
            if (state.Flush.IsDeferred)
                log.ChangeFiles(() => FirstAppend.PrepareAlone(state));
            // An append may have rolled the log meanwhile, and a move replaces its state.
            log.Locked(now => log.State.Active == active ? LogRoll.Roll(state, state.End.Offset, now) : null);
            log.ChangeFiles(() => LogFlush.Run(state, FlushScope.Rolled));
        }
        catch (LogUnavailableException)
        {
            // The log is gone, its directory has failed, or the next turn repeats what has lacked space.
        }
    }

    /// <summary>Returns whether a segment has records that are older than the lag. May read its file.</summary>
    public static bool IsOverdue(LogState log, LogSegment segment, long nowMs)
    {
        if (!log.Config.HasCompactionDeadline || segment.Size == 0)
            return false;
        long writtenMs = segment.FirstWriteMs ??= SegmentAge.WrittenMs(log, segment);
        return nowMs - OldestMs(segment.FirstTimestampMs, writtenMs) > log.Config.MaxCompactionLagMs;
    }

    /// <summary>Returns for how long and why the compaction of a log is overdue; null if it is not. Reads no file and takes no lock.</summary>
    public static OverdueCompaction? Find(PartitionLog log, long nowMs)
    {
        LogState state = log.State;
        LogConfig config = state.Config;
        if (!config.HasCompactionDeadline)
            return null;
        long overdueMs = state
            .SegmentsFrom(state.FirstDirty)
            .Where(static segment => segment.Size > 0)
            .Select(segment => OverdueMs(segment, config, nowMs))
            .DefaultIfEmpty()
            .Max();
        return overdueMs > 0 ? new OverdueCompaction(overdueMs, DelayOf(log, state)) : null;
    }

    private static bool IsRollDue(LogState log, LogSegment active, long nowMs) =>
        IsOverdue(log, active, nowMs) && nowMs - active.FirstWriteMs >= log.Config.MaxCompactionLagMs / OpenShare;

    private static long OldestMs(long firstTimestampMs, long writtenMs) =>
        firstTimestampMs > 0 ? Math.Min(firstTimestampMs, writtenMs) : writtenMs;

    // A segment that the cleaner has not looked at was written before it was opened.
    private static long OverdueMs(LogSegment segment, LogConfig config, long nowMs)
    {
        long writtenMs = Math.Min(nowMs, segment.FirstWriteMs ?? segment.CreatedMs),
            ageMs = nowMs - OldestMs(segment.Facts.FirstTimestampMs, writtenMs);
        return Math.Min(ageMs - config.MaxCompactionLagMs, nowMs - writtenMs - config.MaxCompactionLagMs / OpenShare);
    }

    private static CompactionDelay DelayOf(PartitionLog log, LogState state)
    {
        if (state.Damage.StopsCleaning || state.Directory.Cleaner.Logs.IsExcluded(log))
            return CompactionDelay.Damage;
        if (state.Directory.IsMoving(state.Partition))
            return CompactionDelay.Move;
        if (state.LastStableOffset < Math.Min(state.HighWatermark, state.Active.BaseOffset))
            return CompactionDelay.Transaction;
        return state.Directory.HasAmpleRoom ? CompactionDelay.Cleaner : CompactionDelay.Space;
    }
}
