using Moldau.Metadata.Demoting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Control;

/// <summary>
/// Holds back elections that replace a running leader until its followers have what it has acknowledged with <c>acks=1</c>, and tells a
/// leader of its successors if it asks (docs/design/replication.md#hand-over). Both travel with heartbeats.
/// </summary>
internal sealed class HandOverControl(ControllerState state, BrokerHeartbeats heartbeats)
{
    /// <summary>When an election that was held back is tried again.</summary>
    internal const int RetryMs = 25;

    /// <summary>The longest wait for a leader, which waits for its followers for 10 s.</summary>
    private const long LimitMs = 12_000;

    /// <summary>How long a question and its answer count.</summary>
    private const long FreshMs = 1_000;

    /// <summary>Returns the leaders that have replaced those in a heartbeat. The response waits until they are committed.</summary>
    internal KnownLeader[] SuccessorsOf(BrokerHeartbeatRequest request) =>
        [
            .. from known in request.Leaders ?? []
            let current = state.Topics.Partition(known.TopicId, known.Partition)
            where current is { HasLeader: true } && current.LeaderEpoch > known.Epoch && current.Leader != known.Leader
            select known with
            {
                Leader = current.Leader,
                Epoch = current.LeaderEpoch,
            },
        ];

    /// <summary>Returns whether any of the records has to wait. Asks all leaders that they replace to get ready.</summary>
    internal bool HoldsBack(IEnumerable<MetadataRecord> records, long nowMs) =>
        records.Aggregate(false, (isHeld, record) => HoldsBack(record, nowMs) || isHeld);

    /// <summary>Returns whether a record has to wait for the leader that it replaces, and asks that leader to get ready.</summary>
    internal bool HoldsBack(MetadataRecord record, long nowMs)
    {
        if (record.Message is not PartitionChangeRecord { Leader: >= 0 } change)
            return false;
        int leader = state.Topics.Partition(change.TopicId, change.PartitionId)!.Leader;
        if (
            leader == change.Leader
            || state.Cluster.Broker(leader) is not { } broker
            || heartbeats.Find(broker) is not { IsReadyToHandOver: { } isReady } session
        )
            return false;
        long sinceMs = session.HandOverWanted is { } wanted && nowMs < wanted.UntilMs ? wanted.SinceMs : nowMs;
        session.HandOverWanted = (sinceMs, nowMs + FreshMs);
        return !(isReady && nowMs - session.LastContactMs < FreshMs) && nowMs - sinceMs < LimitMs;
    }
}
