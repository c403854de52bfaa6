using Moldau.Protocol;

namespace Moldau.Replication;

/// <summary>
/// Represents the ISR of a partition, the followers if this node leads it, and the change of the ISR that the controller has not answered.
/// Until then the maximal ISR counts for the high watermark: it contains the replicas that the change adds and those that it removes, so
/// that the outcome of the request does not matter (KIP-497).
/// </summary>
internal sealed class InSyncReplicas(BrokerId self, IBrokerStates brokers, long lagMs)
{
    private FollowerState[] followers = [];

    /// <summary>Gets the ISR as the controller has committed it.</summary>
    public IReadOnlyList<BrokerId> Committed { get; private set; } = [];

    /// <summary>Gets the number of members of the maximal ISR.</summary>
    public int MaximalCount { get; private set; }

    /// <summary>Gets the change that the controller has not answered; null if there is none.</summary>
    public IsrChange? Pending { get; private set; }

    /// <summary>Gets whether this node is the leader and there are other replicas.</summary>
    public bool HasFollowers => followers.Length > 0;

    /// <summary>Sets the ISR of a partition that another node leads.</summary>
    public void Follow(IReadOnlyList<BrokerId> isr)
    {
        followers = [];
        Pending = null;
        Commit(isr);
    }

    /// <summary>Sets the replicas and the ISR of a partition that this node leads.</summary>
    /// <param name="replicas">All replicas.</param>
    /// <param name="isr">The committed ISR.</param>
    /// <param name="isNewEpoch">Whether a leader epoch begins, in which nothing is known about the followers yet.</param>
    /// <param name="isNewer">Whether the controller has changed the partition. Its answer to a pending change can then no longer be a
    /// success.</param>
    /// <param name="nowMs">The current time.</param>
    public void Lead(IReadOnlyList<BrokerId> replicas, IReadOnlyList<BrokerId> isr, bool isNewEpoch, bool isNewer, long nowMs)
    {
        FollowerState[] known = isNewEpoch ? [] : followers;
        foreach (FollowerState follower in known)
        {
            // The controller removes a replica whose log directory has failed, for example. The high watermark does not wait until it
            // fetches again.
            if (isNewer && Committed.Contains(follower.Id) && !isr.Contains(follower.Id))
                follower.Removed();
        }

        followers =
        [
            .. replicas
                .Where(id => id != self)
                .Select(id =>
                    Array.Find(known, follower => follower.Id == id)
                    ?? new FollowerState(id, isr.Contains(id) ? nowMs : FollowerState.Never)
                ),
        ];
        if (isNewer)
            Pending = null;
        Commit(isr);
    }

    /// <summary>Sets the replicas that may not join the ISR, after each change of the partition.</summary>
    public void SetExcluded(IReadOnlyCollection<BrokerId> excluded)
    {
        foreach (FollowerState follower in followers)
            follower.IsExcluded = excluded.Contains(follower.Id);
    }

    /// <summary>Called when the leader's log has grown, so that no follower has all records.</summary>
    public void LogGrew()
    {
        foreach (FollowerState follower in followers)
            follower.EndIdle();
    }

    /// <summary>Returns the follower with an id; null if there is none.</summary>
    public FollowerState? Find(BrokerId id)
    {
        foreach (FollowerState follower in followers)
        {
            if (follower.Id == id)
                return follower;
        }

        return null;
    }

    /// <summary>
    /// Returns the lowest position of the maximal ISR. A follower that has just caught up and may join also counts: if the high watermark
    /// did not wait for it, the follower could remain behind forever.
    /// </summary>
    /// <param name="ownPosition">The position of this node.</param>
    /// <param name="leaderEnd">The end of this node's log.</param>
    /// <param name="nowMs">The current time.</param>
    public Offset Lowest(Offset ownPosition, Offset leaderEnd, long nowMs)
    {
        Offset lowest = ownPosition;
        foreach (FollowerState follower in followers)
        {
            if (follower.LogEnd < lowest && (follower.IsInSync || (follower.IsCaughtUp(leaderEnd, nowMs, lagMs) && IsEligible(follower))))
                lowest = follower.LogEnd;
        }

        return lowest;
    }

    /// <summary>Returns the lowest log start of this node and the live followers.</summary>
    public Offset LowestLogStart(Offset ownLogStart)
    {
        Offset lowest = ownLogStart;
        foreach (FollowerState follower in followers)
        {
            if (follower.LogStart < lowest && brokers.StatusOf(follower.Id).IsAlive)
                lowest = follower.LogStart;
        }

        return lowest;
    }

    /// <summary>
    /// Returns the in-sync follower in a rack that has an offset and the listener of the client, and the most records if there are several;
    /// null if there is none. Replicas outside the ISR could fall behind further and further, and with them their consumers.
    /// </summary>
    public BrokerId? InRack(string rack, string listener, Offset offset)
    {
        FollowerState? best = null;
        foreach (FollowerState follower in followers)
        {
            if (follower.LogStart < 0 || follower.LogStart > offset || follower.LogEnd < offset || !Committed.Contains(follower.Id))
                continue;
            if (brokers.StatusOf(follower.Id) is not { IsAlive: true } status || status.Rack != rack)
                continue;
            if (!brokers.HasListener(follower.Id, listener))
                continue;
            if (
                best is null
                || follower.LogEnd > best.LogEnd
                || (follower.LogEnd == best.LogEnd && follower.LastCaughtUpMs > best.LastCaughtUpMs)
            )
                best = follower;
        }

        return best?.Id;
    }

    /// <summary>
    /// Proposes an ISR with another replica. Returns null if a change is pending, or if the replica is a member or not eligible.
    /// </summary>
    public IsrChange? Add(FollowerState follower, LeaderEpoch leaderEpoch, int partitionEpoch) =>
        Pending is null && !follower.IsInSync && IsEligible(follower)
            ? Propose([.. Committed, follower.Id], [], leaderEpoch, partitionEpoch)
            : null;

    /// <summary>
    /// Proposes an ISR without the replicas that have not caught up for too long. Returns null if a change is pending or there are no such
    /// replicas.
    /// </summary>
    public IsrChange? RemoveLagging(Offset leaderEnd, long nowMs, LeaderEpoch leaderEpoch, int partitionEpoch)
    {
        if (Pending is not null || !HasFollowers)
            return null;
        BrokerId[] lagging = [.. Committed.Where(id => id != self && Find(id)?.IsCaughtUp(leaderEnd, nowMs, lagMs) != true)];
        return lagging.Length == 0 ? null : Propose([.. Committed.Except(lagging)], lagging, leaderEpoch, partitionEpoch);
    }

    /// <summary>Called when the controller has committed the pending change.</summary>
    public void Accept(IReadOnlyList<BrokerId> isr)
    {
        Pending = null;
        Commit(isr);
    }

    /// <summary>Called when the controller has certainly not applied the pending change.</summary>
    public void Revert() => Accept(Committed);

    // The controller refuses replicas that are fenced, are shutting down, or have restarted since their last fetch, because they may have
    // lost records (KIP-841, KIP-903), those in lost directories, and demoted ones.
    private bool IsEligible(FollowerState follower)
    {
        BrokerStatus status = brokers.StatusOf(follower.Id);
        return !follower.IsExcluded
            && status is { IsAlive: true, IsShuttingDown: false }
            && follower.BrokerEpoch is { } epoch
            && (epoch == -1 || epoch == status.Epoch);
    }

    private IsrChange Propose(BrokerId[] isr, BrokerId[] removed, LeaderEpoch leaderEpoch, int partitionEpoch)
    {
        Pending = new IsrChange(
            leaderEpoch,
            partitionEpoch,
            [.. isr.Select(id => new IsrMember(id, Find(id)?.BrokerEpoch ?? -1))],
            removed
        );
        Commit(Committed);
        return Pending;
    }

    private void Commit(IReadOnlyList<BrokerId> isr)
    {
        Committed = isr;
        MaximalCount = isr.Count;
        foreach (FollowerState follower in followers)
        {
            bool isCommitted = isr.Contains(follower.Id);
            follower.IsInSync = isCommitted || (Pending is { } change && change.Isr.Any(member => member.Broker == follower.Id));
            if (follower.IsInSync && !isCommitted)
                MaximalCount++;
        }
    }
}
