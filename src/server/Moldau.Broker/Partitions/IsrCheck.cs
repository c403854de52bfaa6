using Moldau.Broker.Peers;
using Moldau.Client;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Confirms a leadership without the controllers (docs/design/replication.md#no-controller). The first successor to serve anything is a
/// member of the ISR, and knows of a later leader epoch from then on; so there was none if no member does. Nothing is written. Thread-safe.
/// </summary>
/// <param name="partitions">The partitions of this node.</param>
/// <param name="brokers">Connections to the brokers, with a short timeout.</param>
/// <param name="nodeId">This node's <c>node.id</c>.</param>
internal sealed class IsrCheck(IPartitionTable partitions, BrokerChannel brokers, int nodeId)
    : RequestBatcher<(TopicPartition Partition, LeaderEpoch Epoch), ErrorCode>
{
    /// <summary>Returns null if this broker led a partition in an epoch at the time of the call; otherwise why that is unknown.</summary>
    public async Task<string?> FindDoubtAsync(TopicPartition partition, LeaderEpoch epoch)
    {
        if (partitions.Find(partition.Topic, partition.Partition) is not HostedPartition hosted || hosted.Leadership != (nodeId, epoch))
            return $"this broker does not lead {partition}";
        if (hosted.Replicas.InSyncFollowers() is not { } followers)
            return $"the ISR of {partition} is below min.insync.replicas";
        Task<string?>[] answers = [.. followers.Select(follower => FindDoubtAsync(follower, partition, epoch))];
        foreach (Task<string?> answer in answers)
        {
            if (await answer is { } doubt)
                return doubt;
        }

        return null;
    }

    // The request names the next epoch, because UNKNOWN_LEADER_EPOCH is the one error that only a replica without a later epoch returns,
    // also on Apache Kafka. NOT_LEADER_OR_FOLLOWER could come from a broker whose replica was reassigned.
    protected override async Task<IReadOnlyList<ErrorCode>> SendAsync(
        Route route,
        IReadOnlyList<(TopicPartition Partition, LeaderEpoch Epoch)> items
    )
    {
        var request = new OffsetForLeaderEpochRequest { ReplicaId = nodeId };
        foreach (var ofTopic in items.GroupBy(static item => item.Partition.Topic))
        {
            OffsetForLeaderEpochRequest.OffsetForLeaderTopic topic = request.Topics.Add();
            topic.Topic = ofTopic.Key;
            foreach (
                IGrouping<int, int> epochs in ofTopic.GroupBy(static item => item.Partition.Partition, static item => item.Epoch.Value)
            )
            {
                OffsetForLeaderEpochRequest.OffsetForLeaderPartition asked = topic.Partitions.Add();
                (asked.Partition, asked.LeaderEpoch, asked.CurrentLeaderEpoch) = (epochs.Key, epochs.Min(), epochs.Min() + 1);
            }
        }

        Dictionary<TopicPartition, ErrorCode> errors = [];
        foreach (OffsetForLeaderEpochResponse.OffsetForLeaderTopicResult topic in (await brokers.SendAsync(route, request)).Topics)
        {
            foreach (OffsetForLeaderEpochResponse.EpochEndOffset partition in topic.Partitions)
                errors[new TopicPartition(topic.Topic, partition.Partition)] = (ErrorCode)partition.ErrorCode;
        }

        return [.. items.Select(item => errors.GetValueOrDefault(item.Partition, ErrorCode.UnknownServerError))];
    }

    private async Task<string?> FindDoubtAsync(BrokerId follower, TopicPartition partition, LeaderEpoch epoch)
    {
        try
        {
            return await AskAsync(follower, laneId: 0, (partition, epoch)) switch
            {
                ErrorCode.UnknownLeaderEpoch => null,
                ErrorCode.None or ErrorCode.FencedLeaderEpoch => $"broker {follower} knows of a later leader of {partition}",
                var error => $"broker {follower} in the ISR of {partition} answers {error.KafkaName()}",
            };
        }
        catch (KafkaException failure)
        {
            return $"broker {follower} in the ISR of {partition} does not answer ({failure.Message})";
        }
    }
}
