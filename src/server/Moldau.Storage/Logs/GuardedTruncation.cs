using Moldau.Protocol;
using Moldau.Storage.Producers;
using Moldau.Storage.Tiers;

namespace Moldau.Storage.Logs;

/// <summary>Truncates a log for the leader of an epoch, unless a later epoch has begun. Blocking.</summary>
internal static class GuardedTruncation
{
    /// <summary>See <see cref="PartitionLog.TruncateTo"/>.</summary>
    public static ErrorCode TruncateTo(PartitionLog log, long offset, int leaderEpoch)
    {
        using HeldLog unswapped = log.HoldSegments();
        LogState state = unswapped.State;
        // An empty log at an offset in the tier would lack the earlier epochs and producers. Emptied at its start, the follower is sent to
        // the tier for them.
        if (state.Config.IsTiered && offset < state.Segments[0].BaseOffset)
            return log.TruncateFullyAndStartAt((Offset)Math.Min(offset, state.LogStartOffset), leaderEpoch);
        long end = log.Locked(_ => LogTruncation.EndBefore(state, offset), beforehand: () => LogReader.Prepare(state, offset));
        ProducerStateTable? producers = null;
        // Without the lock, because it may read a whole segment, or a whole log that has no snapshots.
        if (leaderEpoch >= state.Fence)
            log.ChangeFiles(() => producers = LogTruncation.ProducersAt(state, end, state.Directory.NowMs));
        return Run(log, end, leaderEpoch, (cut, to, now) => LogTruncation.TruncateTo(cut, to, now, producers), end);
    }

    /// <summary>See <see cref="PartitionLog.TruncateFullyAndStartAt"/>.</summary>
    public static ErrorCode StartOver(PartitionLog log, long offset, int leaderEpoch)
    {
        using HeldLog unswapped = log.HoldSegments();
        LogState state = unswapped.State;
        // No step of the truncation ends below the log start. Retention has yet to remove the segments there.
        log.RemoveFirst(_ => LogState.Floor(state.Segments, Math.Min(offset, state.LogStartOffset)));
        return Run(log, 0, leaderEpoch, LogTruncation.TruncateFully, offset);
    }

    /// <summary>Removes everything from an offset on.</summary>
    /// <param name="log">The log.</param>
    /// <param name="offset">The first offset that is removed.</param>
    /// <param name="leaderEpoch">The leader epoch.</param>
    /// <param name="cut">Truncates the log; its arguments are the log, <paramref name="argument"/> and the time.</param>
    /// <param name="argument">The offset for <paramref name="cut"/>.</param>
    /// <exception cref="LogUnavailableException">The log is closed or its directory is offline.</exception>
    public static ErrorCode Run(PartitionLog log, long offset, int leaderEpoch, Action<LogState, long, long> cut, long argument)
    {
        using HeldLog unswapped = log.HoldSegments();
        LogState state = unswapped.State;
        ErrorCode error;
        // No flush may finish in between and raise the flushed offset again.
        lock (state.Flush.Gate)
        {
            log.ChangeFiles(() => state.Directory.Journal.Leave(state));
            // Unknown damage would fail the truncation and take the directory offline, or move the cut.
            log.ChangeFiles(() => LogReader.Prepare(state, offset));

            if (log.Locked(_ => leaderEpoch >= state.Fence && LogTruncation.LowerFlushed(state, offset)))
                log.ChangeFiles(() => state.Directory.Checkpoints.LowerRecoveryPoint(state));
            if (log.Locked(_ => leaderEpoch >= state.Fence && LogTruncation.LowerHighWatermark(state, offset)))
                log.ChangeFiles(state.Directory.Checkpoints.WriteHighWatermarks);
            if (log.Locked(_ => leaderEpoch >= state.Fence && LogTruncation.LowerStart(state, argument)))
                log.ChangeFiles(state.Directory.Checkpoints.SaveLogStarts);
            // Records that are written after the truncation are dirty again.
            if (leaderEpoch >= state.Fence && state.CleanedTo > offset)
            {
                state.CleanedTo = offset;
                log.ChangeFiles(state.Directory.Checkpoints.WriteCleaned);
            }

            // No flush can write the manifest again before the lock is released.
            if (leaderEpoch >= state.Fence)
                log.ChangeFiles(() => state.Manifest.EndAt(offset));
            Shorten(log, state, offset, leaderEpoch);
            bool isStartToSave = false;
            error = log.Locked(now =>
            {
                if (leaderEpoch < state.Fence)
                    return ErrorCode.FencedLeaderEpoch;
                long start = state.LogStartOffset;
                state.Damage.SaveBelow(offset);
                cut(state, argument, now);
                Invariant.That(state.End.Offset <= argument);
                // The log was replaced by an empty one below its first segment, or it is tiered, and its segments do not tell its start.
                isStartToSave = state.LogStartOffset < start || (state.Config.IsTiered && state.LogStartOffset != start);
                state.Directory.LogStartsChanged |= isStartToSave;
                return ErrorCode.None;
            });
            if (isStartToSave)
                log.ChangeFiles(state.Directory.Checkpoints.SaveLogStarts);
            // Without the lock, so that nothing else waits for the disk.
            if (error == ErrorCode.None)
                log.Locked(_ => state.Flush.IsCut = false, beforehand: () => CutFlush.Run(state, !state.Flush.HasNewNames));
            log.ChangeFiles(state.TransactionChecksums.Save);
            log.ChangeFiles(state.Manifest.Update);
        }

        log.Locked(_ => state.Damage.Truncated());
        return error;
    }

    // Each step is a truncation of its own, so that the log is whole whenever the lock is free, and a later epoch can begin there.
    private static void Shorten(PartitionLog log, LogState state, long offset, int leaderEpoch)
    {
        List<long> steps = leaderEpoch >= state.Fence ? LogTruncation.StepsTo(state, offset) : [];
        // A step reads no batches, since it ends at a producer snapshot. Those that are missing are made in one pass, without the lock.
        foreach (long step in Enumerable.Reverse(steps))
        {
            if (!log.Locked(_ => state.Recovery.HasSnapshot(step)))
                log.ChangeFiles(() => BoundarySnapshots.Read(state, step));
        }

        foreach (long step in steps.TakeWhile(_ => leaderEpoch >= state.Fence))
        {
            log.ChangeFiles(() => LogReader.Prepare(state, step));
            log.Locked(now =>
            {
                if (leaderEpoch < state.Fence)
                    return false;
                state.Damage.SaveBelow(step);
                LogTruncation.TruncateTo(state, step, now);
                return true;
            });
            LogDeletion.PauseBetweenSteps(state);
        }
    }
}
