using Moldau.Broker.Partitions;
using Moldau.Broker.Peers;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Coordinators.Sharing;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Coordination.Sharing;

/// <summary>
/// Asks the leaders of partitions for their high watermarks, from which the lag of a share group follows (KIP-1226), and for its
/// records that wait. Thread-safe.
/// </summary>
internal sealed class LatestOffsets(PartitionFinder partitions, BrokerChannel brokers, BrokerId self)
{
    /// <summary>Returns what the leaders know. Partitions whose leader does not answer are missing.</summary>
    /// <param name="groupId">The group.</param>
    /// <param name="wanted">The partitions.</param>
    /// <param name="waits">Returns the number of waiting records of a partition that this node leads.</param>
    public async Task<IReadOnlyDictionary<(Uuid TopicId, int Partition), PartitionEnd>> FindAsync(
        string groupId,
        IEnumerable<(Uuid TopicId, int Partition)> wanted,
        Func<SharePartitionKey, int> waits
    )
    {
        var found = new Dictionary<(Uuid TopicId, int Partition), PartitionEnd>();
        var running = new List<Task>();
        foreach (var leader in wanted.GroupBy(partition => partitions.LeaderOf(partition.TopicId, partition.Partition).Leader))
        {
            if (leader.Key == self)
                AddOwn(groupId, leader, waits, found);
            else if (leader.Key != BrokerId.None)
                running.Add(AskAsync(leader.Key, groupId, [.. leader], found));
        }

        foreach (Task request in running)
            await request;
        return found;
    }

    private void AddOwn(
        string groupId,
        IEnumerable<(Uuid TopicId, int Partition)> wanted,
        Func<SharePartitionKey, int> waits,
        Dictionary<(Uuid TopicId, int Partition), PartitionEnd> found
    )
    {
        foreach ((Uuid topicId, int partition) in wanted)
        {
            if (partitions.Find(topicId, partition, out IPartition? hosted) != ErrorCode.None)
                continue;
            var end = new PartitionEnd(hosted!.HighWatermark, waits(new SharePartitionKey(groupId, topicId, partition)));
            lock (found)
                found[(topicId, partition)] = end;
        }
    }

    private async Task AskAsync(
        BrokerId leader,
        string groupId,
        List<(Uuid TopicId, int Partition)> wanted,
        Dictionary<(Uuid TopicId, int Partition), PartitionEnd> found
    )
    {
        List<(TopicPartition Name, int Epoch)> asked = [];
        var ids = new Dictionary<string, Uuid>(StringComparer.Ordinal);
        foreach (var topic in wanted.GroupBy(static partition => partition.TopicId))
        {
            if (partitions.NameOf(topic.Key) is not { } name)
                continue;
            ids[name] = topic.Key;
            asked.AddRange(topic.Select(each => (new TopicPartition(name, each.Partition), -1)));
        }

        try
        {
            ListOffsetsRequest request = OffsetQuestions.For(SpecialOffsets.Latest, asked);
            request.ShareGroup = groupId;
            ListOffsetsResponse response = await brokers.SendAsync(leader, request);
            foreach (ListOffsetsResponse.ListOffsetsTopicResponse topic in response.Topics.Where(each => ids.ContainsKey(each.Name)))
            {
                foreach (var partition in topic.Partitions.Where(static each => each is { ErrorCode: 0, Offset: >= 0 }))
                {
                    lock (found)
                        found[(ids[topic.Name], partition.PartitionIndex)] = new PartitionEnd(partition.Offset, partition.WaitingRecords);
                }
            }
        }
        catch (KafkaException)
        {
            // The lag is unknown then.
        }
    }
}

/// <summary>Represents what the leader of a partition tells the coordinator of a share group.</summary>
/// <param name="Offset">The high watermark.</param>
/// <param name="Waiting">The number of records that wait for their back-off; null from Apache Kafka.</param>
internal sealed record PartitionEnd(long Offset, int? Waiting);
