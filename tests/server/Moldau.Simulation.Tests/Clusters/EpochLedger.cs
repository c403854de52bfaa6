namespace Moldau.Simulation.Tests.Clusters;

/// <summary>What a replica believes at a moment.</summary>
/// <param name="Node">Whose replica.</param>
/// <param name="Boot">How often the node had started.</param>
/// <param name="Leader">The leader; negative: none.</param>
/// <param name="Epoch">The leader's epoch.</param>
/// <param name="HighWatermark">Below it all is committed; negative: unknown.</param>
/// <param name="LeaderEnd">Where the log ends, if this replica leads.</param>
internal readonly record struct ReplicaView(int Node, int Boot, int Leader, int Epoch, long HighWatermark, long? LeaderEnd);

/// <summary>What the replicas of one log have believed so far.</summary>
/// <param name="name">The name of the log.</param>
/// <param name="isDroppable">
/// Whether a follower may drop its log and copy it again: a compacted one if it is far behind (docs/design/replication.md#tombstones), or a
/// damaged metadata log.
/// </param>
internal sealed class EpochLedger(string name, bool isDroppable = false)
{
    private readonly SortedDictionary<int, int> leaders = [];
    private readonly SortedDictionary<int, long> committed = []; // the highest high watermark that a replica has shown in an epoch
    private readonly SortedDictionary<int, ReplicaView> latest = [];

    /// <summary>Holds a view against all earlier ones.</summary>
    public void Seen(ReplicaView view)
    {
        if (latest.TryGetValue(view.Node, out ReplicaView before))
        {
            if (before == view)
                return;
            bool mayGoBack = isDroppable && view.LeaderEnd is null;
            if (before.Boot == view.Boot && before.Epoch == view.Epoch && view.HighWatermark < before.HighWatermark && !mayGoBack)
                throw new BrokenPromiseException(
                    $"{name}: the high watermark of node {view.Node} goes back from {before.HighWatermark} to {view.HighWatermark} in epoch {view.Epoch}"
                );
            if (before.Boot == view.Boot && view.Epoch < before.Epoch)
                throw new BrokenPromiseException($"{name}: node {view.Node} goes back from epoch {before.Epoch} to {view.Epoch}");
        }

        latest[view.Node] = view;
        if (view.Leader >= 0 && !leaders.TryAdd(view.Epoch, view.Leader) && leaders[view.Epoch] != view.Leader)
            throw new BrokenPromiseException($"{name}: epoch {view.Epoch} has two leaders, {leaders[view.Epoch]} and {view.Leader}");
        if (view.LeaderEnd is { } end)
            CheckComplete(view, end);
        if (view.HighWatermark > committed.GetValueOrDefault(view.Epoch))
            committed[view.Epoch] = view.HighWatermark;
    }

    // A leader has everything that was committed in its epoch and before.
    private void CheckComplete(ReplicaView view, long end)
    {
        foreach ((int epoch, long mark) in committed)
        {
            if (epoch > view.Epoch)
                return;
            if (mark > end)
                throw new BrokenPromiseException(
                    $"{name}: all below {mark} was committed in epoch {epoch}, and the log of node {view.Node}, leader of epoch {view.Epoch}, ends at {end}"
                );
        }
    }
}
