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

    /// <summary>
    /// Gives a damaged end the epochs of the replica that is about to continue it, so that no copy of another history passes for its own.
    /// </summary>
    /// <param name="log">The log.</param>
    /// <param name="agreed">The last epoch that both have, and the offset at which it ends.</param>
    /// <param name="next">The epoch of the first batch after the damage. The repair adds any between the two.</param>
    public static void ReplaceDoubtfulEpochs(this PartitionLog log, EpochStart agreed, LeaderEpoch next)
    {
        LogState state = log.State;
        lock (state.Gate)
        {
            state.Epochs.TruncateFromEnd(agreed.StartOffset);
            if (agreed.StartOffset > state.LogStartOffset)
                state.Epochs.AssignFromLog(agreed.Epoch, agreed.StartOffset - 1);
            state.Epochs.AssignFromLog(next, Math.Max(agreed.StartOffset, state.LogStartOffset));
        }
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
