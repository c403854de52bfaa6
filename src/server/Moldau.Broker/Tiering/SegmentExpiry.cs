using Moldau.Protocol;
using Moldau.Storage;
using Moldau.Storage.Tiers;
using Moldau.Tiering;

namespace Moldau.Broker.Tiering;

/// <summary>
/// Applies the whole retention to a leader's log, and deletes what the tier no longer needs. Used by the turns of its partition.
/// </summary>
internal sealed class SegmentExpiry(TieredPartition partition)
{
    // So that a partition with many expired segments goes on copying, and lets others have the slot.
    private const int DeletionsPerTurn = 32;

    // How long a replica may take to upload the replacement of a damaged copy.
    private const long ReplacementMs = 60 * 60 * 1000;

    private readonly TierServices services = partition.Services;

    /// <summary>
    /// Returns the segments that a leader has to delete: all of a log that is no longer tiered, which needs the consent of
    /// <c>remote.log.delete.on.disable</c> only at the moment of that change.
    /// </summary>
    public static IEnumerable<RemoteSegment> Garbage(TierView view, PartitionLog log, LeaderEpoch epoch) =>
        log.Config.IsTiered
            ? TierRetention.Garbage(view.Remote, view.Lineage, log.LogStartOffset, log.HighWatermark, epoch).Union(view.Replaced(log))
            : view.Remote.Segments;

    /// <summary>Returns the time with which the replacement of a segment has to begin, so that no leader deletes it during its upload.</summary>
    public static long TimeOfReplacement(TierView view, RemoteSegment damaged, long nowMs) =>
        view.CopiesOf(damaged.StartOffset, damaged.EndOffset + 1)
            .Select(static each => each.EventTimeMs + CopyReadBack.LeaderWaitMs)
            .Append(nowMs)
            .Max();

    /// <summary>Moves the start of the log and deletes some segments. Wakes the partition if it has deleted any.</summary>
    /// <exception cref="TierException">The store, the metadata topic or the disk has failed.</exception>
    public async Task RunAsync(LeaderEpoch epoch, CancellationToken cancellation)
    {
        if (!IsDue(epoch) || !await LeadsAsync(epoch, cancellation) || partition.WholeView is not { } view)
            return;
        PartitionLog log = partition.Log;
        bool hasMoved = log.Config.IsTiered && MoveStart(view, epoch);
        TierView latest = partition.View ?? view;
        RemoteSegment[] garbage = [.. Deletable(latest, epoch).Take(DeletionsPerTurn)];
        if ((!hasMoved && garbage.Length == 0) || services.Backup?.KeepsSegments(partition.Hosted) == true)
            return;
        await services.Deletions.RunAsync(() => DeleteAsync(garbage, epoch, cancellation), cancellation);
        partition.Wake();
    }

    /// <summary>Deletes, on a follower, the damaged copies whose records are all in other ones. Its leader does not know of the damage.</summary>
    /// <exception cref="TierException">The store or the metadata topic has failed.</exception>
    public async Task DeleteReplacedAsync(CancellationToken cancellation)
    {
        foreach (RemoteSegment segment in partition.View?.Replaced(partition.Log) ?? [])
        {
            await services.Deletions.RunAsync(() => services.DeleteAsync(segment, cancellation), cancellation);
            partition.Counts.Deletions.Succeeded(segment.SizeBytes);
        }
    }

    // Most turns have nothing to delete, and need not ask the KRaft quorum.
    private bool IsDue(LeaderEpoch epoch) =>
        partition.View is { } view
        && ((partition.Log.Config.IsTiered && NextStart(view).Next > partition.Log.LogStartOffset) || Deletable(view, epoch).Any());

    // A leader that has been replaced does not know the current retention, nor which segments its successor relies on.
    private async Task<bool> LeadsAsync(LeaderEpoch epoch, CancellationToken cancellation) =>
        await services.Leadership.CatchUpAsync(cancellation)
        && services.Leadership.IsCurrent(partition.Hosted.Name, epoch)
        && partition.Hosted.CheckLeader(epoch) == ErrorCode.None;

    private IEnumerable<RemoteSegment> Deletable(TierView view, LeaderEpoch epoch) =>
        Garbage(view, partition.Log, epoch).Where(each => !MayBeReplacement(view, each));

    // The unfinished copy of a former leader began before those that have made it needless. A replacement begins well after them.
    private bool MayBeReplacement(TierView view, RemoteSegment copy) =>
        partition.Log.Config.IsTiered
        && copy.State == RemoteSegmentState.CopyStarted
        && copy.EndOffset >= partition.Log.LogStartOffset
        && services.NowMs - copy.EventTimeMs < ReplacementMs
        && view.CopiesOf(copy.StartOffset, copy.EndOffset + 1)
            .All(each => copy.EventTimeMs - each.EventTimeMs > CopyReadBack.LeaderWaitMs / 2);

    // Returns the first offset that the tier or the disk has, and the start of the log after retention.
    private (long Available, long Next) NextStart(TierView view)
    {
        PartitionLog log = partition.Log;
        LogConfig config = log.Config;
        (long localStart, long start) = (log.LocalStartOffset, log.LogStartOffset);
        // The leader before has deleted segments, and ended before its followers learned of the new start.
        long available = view.Chain.FirstAvailable(Math.Min(start, localStart), localStart),
            next = available;
        if (config.Delete)
        {
            long end = view.Chain.End,
                localOnlyBytes = new LocalPart(log)
                    .SegmentsFrom(end)
                    .Where(each => each.BaseOffset >= end)
                    .Sum(static each => (long)each.SizeBytes),
                expiredBeforeMs = config.RetentionMs < 0 ? long.MinValue : services.NowMs - config.RetentionMs;
            next = TierRetention.NextStart(view.Chain, available, localOnlyBytes, config.RetentionBytes, expiredBeforeMs);
        }

        return (available, Math.Min(next, log.HighWatermark));
    }

    private bool MoveStart(TierView view, LeaderEpoch epoch)
    {
        PartitionLog log = partition.Log;
        long start = log.LogStartOffset;
        (long available, long next) = NextStart(view);
        if (next <= start || partition.Hosted.CheckLeader(epoch) != ErrorCode.None || log.DeleteRecords((Offset)next) != ErrorCode.None)
            return false;
        if (available > start)
            services.Logger.TierLacksStart(partition.Name, start, available);
        if (next > available)
            services.Logger.TierRetained(partition.Name, next);
        return true;
    }

    private async Task DeleteAsync(RemoteSegment[] garbage, LeaderEpoch epoch, CancellationToken cancellation)
    {
        if (await partition.OnDiskAsync(partition.Log.PersistLogStart) is not ErrorCode.None and var error)
            throw new TierException($"the start of the log could not be saved: {error}");
        foreach (RemoteSegment segment in garbage)
        {
            // Again for each segment: the wait for a slot and the store can take any time.
            if (!await LeadsAsync(epoch, cancellation))
                return;
            await services.DeleteAsync(segment, cancellation);
            partition.Counts.Deletions.Succeeded(segment.SizeBytes);
        }
    }
}
