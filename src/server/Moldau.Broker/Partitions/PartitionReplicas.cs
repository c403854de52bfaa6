using Moldau.Broker.Scheduling;
using Moldau.Metadata.Demoting;
using Moldau.Protocol;
using Moldau.Replication;
using Moldau.Storage;

namespace Moldau.Broker.Partitions;

/// <summary>Tracks the followers of a partition, and requests the changes of its ISR. Thread-safe.</summary>
internal sealed class PartitionReplicas(HostedPartition partition, GuardedState shared, ReplicationServices replication)
{
    private readonly PartitionLog log = partition.Log;
    private readonly PartitionState state = shared.State;

    /// <summary>Gets or sets <c>min.insync.replicas</c> of the topic.</summary>
    public int MinInSyncReplicas
    {
        get
        {
            lock (shared.Gate)
                return state.MinInSyncReplicas;
        }
        set
        {
            lock (shared.Gate)
            {
                state.Require(value, shared.NowMs);
                ExcludeReplicas(shared.NowMs);
                shared.Publish();
            }

            partition.WakeAll();
        }
    }

    /// <summary>
    /// Gets the fetches and sessions of followers, which wait until the log grows, or its start, the leader, the ISR or the state of the
    /// log changes. A new high watermark does not wake them. On a follower, its own fetcher waits here.
    /// </summary>
    public Watchers FollowerWatchers { get; } = new();

    /// <inheritdoc cref="PartitionState.LowestLogStart"/>
    public long LowestLogStart
    {
        get
        {
            lock (shared.Gate)
                return state.LowestLogStart(log.LogStartOffset);
        }
    }

    /// <inheritdoc cref="PartitionState.HasEnoughAfterAppend"/>
    public bool HasEnoughAfterAppend => shared.HasEnoughAfterAppend;

    /// <inheritdoc cref="PartitionState.HasKafkaReplica"/>
    public bool HasKafkaReplica => state.HasKafkaReplica;

    /// <summary>Gets whether other brokers have replicas.</summary>
    public bool HasOtherReplicas => state.Replicas.Count > 1;

    /// <summary>Gets whether the controller could elect another replica if the volume of this one stalls. Takes no lock.</summary>
    public bool MayLoseLeaderToStall => partition.Applied is { Isr.Length: > 1 } && replication.DemotesStalls();

    /// <inheritdoc cref="PartitionState.InSyncFollowers"/>
    public BrokerId[]? InSyncFollowers()
    {
        lock (shared.Gate)
            return state.InSyncFollowers();
    }

    /// <summary>
    /// Returns whether a node may fetch as a follower (<see cref="PartitionState.CheckFollower"/>), and the leader epoch for
    /// <see cref="FollowerFetched"/>.
    /// </summary>
    public ErrorCode CheckFollower(int follower, int clientEpoch, out LeaderEpoch leaderEpoch)
    {
        lock (shared.Gate)
        {
            leaderEpoch = state.LeaderEpoch;
            return state.CheckFollower(new BrokerId(follower), clientEpoch);
        }
    }

    /// <summary>
    /// Called when a follower's fetch was read and the follower has not diverged: it has all records below the fetch offset. May advance
    /// the high watermark, and requests that the follower joins the ISR once it has caught up. Returns NOT_LEADER_OR_FOLLOWER if the leader
    /// epoch has changed since the fetch was checked, or if the follower has restarted since it was sent.
    /// </summary>
    public ErrorCode FollowerFetched(in FollowerFetch fetch, LeaderEpoch leaderEpoch)
    {
        try
        {
            FollowerFetchResult result;
            bool isHandingOver;
            lock (shared.Gate)
            {
                long nowMs = shared.NowMs;
                result = state.FollowerFetched(fetch, leaderEpoch, nowMs);
                isHandingOver = state.IsHandingOver(nowMs);
                if (result.HasAdvanced || result.Change is not null)
                    shared.Publish();
            }

            if (result.HasAdvanced || result.HasNewLogStart || isHandingOver)
                partition.Watchers.Wake();
            if (result.HasEndedIdle)
                FollowerWatchers.Wake();
            if (result.Change is { } change)
                replication.RequestIsr(partition, change);
            return result.Error;
        }
        catch (OutOfMemoryException failure)
        {
            // A change of the ISR may be pending without a request, which blocks all later ones.
            log.Directory.Halt(failure);
            throw;
        }
    }

    /// <summary>Lets a session repeat a follower's last fetch, if <see cref="PartitionState.TryBeginIdle"/> allows it.</summary>
    public bool TryBeginIdle(in FollowerFetch fetch, IIdleFetch idle)
    {
        bool isIdle,
            hasReplaced;
        lock (shared.Gate)
            isIdle = state.TryBeginIdle(fetch, idle, out hasReplaced);
        if (hasReplaced)
            FollowerWatchers.Wake();
        return isIdle;
    }

    /// <summary>
    /// Requests that lagging followers leave the ISR, and advances the high watermark if it has waited for one that can no longer join.
    /// Called periodically, and when other brokers or the demotions have changed.
    /// </summary>
    public void ReviewFollowers()
    {
        IsrChange? change;
        bool hasAdvanced,
            hasOutOfSync;
        lock (shared.Gate)
        {
            // Followers cannot fetch from a failed log directory. Without them in the ISR, no other leader could be elected.
            if (!state.HasFollowers || partition.Check(ReplicaUse.Wait).IsRefused)
                return;
            change = state.RemoveLagging(shared.NowMs);
            hasAdvanced = (ExcludeReplicas(shared.NowMs) | state.FollowersReviewed(shared.NowMs)) && shared.Publish();
            hasOutOfSync = state.HasReplicaOutOfSync;
        }

        if (hasAdvanced)
            partition.Watchers.Wake();
        // An idle follower that was excluded may join with its next fetch.
        if (hasOutOfSync)
            FollowerWatchers.Wake();
        if (change is not null)
            replication.RequestIsr(partition, change);
    }

    /// <summary>Called when the controller has committed a change of the ISR.</summary>
    public void IsrAccepted(IsrChange change, LeaderEpoch leaderEpoch, int partitionEpoch, IReadOnlyList<BrokerId> isr)
    {
        lock (shared.Gate)
        {
            state.IsrAccepted(change, leaderEpoch, partitionEpoch, isr, shared.NowMs);
            log.HasReplicaOutOfSync = state.HasReplicaOutOfSync;
            shared.Publish();
        }

        partition.WakeAll();
    }

    /// <summary>Called when the controller has refused a change of the ISR. Returns whether to request it again.</summary>
    public bool IsrRefused(IsrChange change, ErrorCode error)
    {
        lock (shared.Gate)
        {
            bool isRepeated = state.IsrRefused(change, error);
            shared.Publish();
            return isRepeated && !partition.Check(ReplicaUse.Finish).IsRefused;
        }
    }

    /// <inheritdoc cref="PartitionState.KeepsUp"/>
    public bool KeepsUp(int follower, long withinMs)
    {
        lock (shared.Gate)
            return state.KeepsUp(new BrokerId(follower), shared.NowMs, withinMs);
    }

    /// <summary>Returns whether a broker is in the committed ISR.</summary>
    public bool IsInSync(int broker)
    {
        lock (shared.Gate)
            return state.Isr.Contains(new BrokerId(broker));
    }

    /// <inheritdoc cref="PartitionState.FollowerInRack"/>
    public BrokerId? FollowerInRack(string rack, string listener, long offset)
    {
        lock (shared.Gate)
            return state.FollowerInRack(rack, listener, (Offset)offset);
    }

    /// <inheritdoc cref="PartitionState.HasEnoughInSync"/>
    public bool HasEnoughInSync()
    {
        lock (shared.Gate)
            return state.HasEnoughInSync;
    }

    /// <summary>Keeps suspended and demoted replicas out of the ISR, with the lock held. Returns whether the high watermark has advanced.</summary>
    public bool ExcludeReplicas(long nowMs)
    {
        if (partition.Applied is not { } applied || !state.HasFollowers)
            return false;
        DemotionSet demotions = replication.Demotions();
        BrokerId[] excluded = [];
        foreach (int id in applied.Replicas)
        {
            if (applied.DirectoryOf(id) == Uuid.LostDirectory || demotions.KeepsOut(applied, id, state.MinInSyncReplicas))
                excluded = [.. excluded, new BrokerId(id)];
        }

        return state.SetExcluded(excluded, nowMs);
    }
}
