using Moldau.Metadata.Demoting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Replication;

namespace Moldau.Broker.Partitions;

/// <summary>Passes the leadership of a partition on, with the records that were acknowledged with <c>acks=1</c>. Thread-safe.</summary>
internal sealed class PartitionSuccession(HostedPartition partition, GuardedState shared, LeaderHandOver? handOver)
{
    /// <summary>The time after which a stalled leader has been replaced, if the controller can replace it.</summary>
    private const int DecisionMs = 1500;

    /// <summary>How long heartbeats wait for the lock. Its holder may wait for the log, whose write waits for a stalled volume.</summary>
    private static readonly TimeSpan LockPatience = TimeSpan.FromMilliseconds(10);

    /// <inheritdoc cref="GuardedState.LeadingEpoch"/>
    public int LeadingEpoch => shared.LeadingEpoch;

    /// <summary>Gets a later leader than the applied one, of which this broker has only heard; null if there is none.</summary>
    public KnownLeader? Successor =>
        handOver?.Successors.After(partition.TopicId, partition.Name.Partition, partition.Applied?.LeaderEpoch ?? -1);

    /// <summary>Gets whether the volume has just stalled, and the controller may be about to elect another replica. Takes no lock.</summary>
    public bool IsExpected =>
        partition.Replicas.HasOtherReplicas
        && !partition.Check(ReplicaUse.Queue).IsRefused
        && partition.Log.Directory.StalledFor.TotalMilliseconds is >= DirectoryStall.ReportedMs and < DecisionMs
        && partition.Replicas.MayLoseLeaderToStall;

    /// <summary>
    /// Returns NONE if the records below an offset may be acknowledged with <c>acks=1</c>, NOT_LEADER_OR_FOLLOWER if the leader has changed
    /// since their epoch, and null while a hand-over lets them wait for the followers. A change wakes the partition's watchers.
    /// </summary>
    public ErrorCode? AcknowledgeEarly(long end, LeaderEpoch epoch)
    {
        if (!partition.Replicas.HasOtherReplicas)
            return ErrorCode.None;
        handOver?.AcknowledgedEarly();
        lock (shared.Gate)
        {
            if (partition.Check(ReplicaUse.Acknowledge).IsRefused || epoch < shared.State.LeadingSince)
                return ErrorCode.NotLeaderOrFollower;
            return shared.State.TryAcknowledgeEarly((Offset)end, shared.NowMs) ? ErrorCode.None : null;
        }
    }

    /// <inheritdoc cref="PartitionState.PrepareHandOver(bool, long)"/>
    public bool Prepare()
    {
        bool isReady = partition.Check(ReplicaUse.HandOver).IsRefused,
            mayBeUnreadable = partition.IsStalled || partition.Damage.WantsOtherLeader;
        if (!isReady)
            UnlessBlocked(() => isReady = shared.State.PrepareHandOver(mayBeUnreadable, shared.NowMs));
        return isReady;
    }

    /// <summary>Reports, once, what this leader has acknowledged and the next one has not confirmed.</summary>
    public void ReportUnreplicated(int successor) =>
        UnlessBlocked(() =>
        {
            if (shared.State.TakeUnreplicated(new BrokerId(successor)) is var (from, to))
                handOver?.Unreplicated(partition.Name, from, to);
        });

    private void UnlessBlocked(Action locked)
    {
        if (!shared.Gate.TryEnter(LockPatience))
            return;
        try
        {
            locked();
        }
        finally
        {
            shared.Gate.Exit();
        }
    }
}
