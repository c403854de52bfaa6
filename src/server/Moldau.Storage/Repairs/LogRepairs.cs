using Moldau.Protocol;
using Moldau.Storage.Epochs;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;

namespace Moldau.Storage.Repairs;

/// <summary>Contains the steps of a repair that concern a whole log. They block, and throw <see cref="LogUnavailableException"/>.</summary>
public static class LogRepairs
{
    /// <summary>Returns whether a log has damage, or a repair is not finished.</summary>
    public static bool NeedsRepair(this PartitionLog log) => log.State.Damage.StopsCleaning;

    /// <inheritdoc cref="LogDamage.MayLackEpochAt"/>
    public static bool MayLackEpochAt(this PartitionLog log, long offset) => log.State.Damage.MayLackEpochAt(offset);

    /// <summary>Marks the last batch as damaged if it has an epoch that the partition has not reached. Called once, after a start.</summary>
    public static void CheckLatestEpoch(this PartitionLog log, LeaderEpoch current) =>
        GuardedReads.Run(
            log,
            state =>
            {
                EpochCheck.CheckLatest(state, current);
                return true;
            },
            false
        );

    /// <summary>Gives the damaged end of a log, from an offset on, the epochs that another replica has there, and flushes them.</summary>
    public static void ReplaceEpochs(this PartitionLog log, long from, List<EpochStart> epochs)
    {
        LogState state = log.State;
        log.Locked(_ =>
        {
            state.Epochs.TruncateFromEnd(from);
            epochs.ForEach(each => state.Epochs.Assign(each.Epoch, each.StartOffset));
            return true;
        });
        log.Unlocked(() => LogFlush.Run(state, FlushScope.All));
    }

    /// <summary>Brings the state of the producers and the transaction indexes up to date with what was repaired or removed.</summary>
    public static void FinishRepairs(this PartitionLog log)
    {
        using HeldLog held = log.HoldSegments();
        LogState state = held.State;
        log.Unlocked(() => ProducerRebuild.Settle(state));
        log.Locked(_ => state.Damage.Truncated());
    }

    /// <summary>Removes the empty first segment that stands for a range of <see cref="DamageKind.Start"/>.</summary>
    public static void DropDoubtfulStart(this PartitionLog log) =>
        log.RemoveFirst(_ =>
        {
            LogState state = log.State;
            if (state.Segments is not [{ Size: 0, Damage: [{ Kind: DamageKind.Start }] }, var next, ..])
                return 0;
            if (!state.Config.IsTiered)
                state.Retention.RaiseStart(next.BaseOffset);
            return 1;
        });

    /// <summary>Returns the base offsets of the segments that have offsets below one.</summary>
    public static long[] SegmentsBelow(this PartitionLog log, long end) =>
        [.. log.State.Segments.Select(static segment => segment.BaseOffset).Where(first => first < end)];

    /// <summary>
    /// Has the cleaner compact the whole log again, after segments were taken from a replica that may have compacted less. It would remove
    /// their tombstones otherwise, and keep the values before them. The manifest still tells how far records may be gone.
    /// </summary>
    public static void ForgetCleaning(this PartitionLog log)
    {
        LogState state = log.State;
        if (!state.Config.Compact || state.CleanedTo == 0)
            return;
        (state.IsWhollyDirty, state.CleanedTo) = (state.CleanedTo > 0, Math.Max(0, state.CleanedTo));
        log.ChangeFiles(state.Directory.Checkpoints.WriteCleaned);
    }
}
