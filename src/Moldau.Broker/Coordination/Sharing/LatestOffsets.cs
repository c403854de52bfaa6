using Moldau.Broker.Partitions;
using Moldau.Broker.Peers;
using Moldau.Client;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Coordination.Sharing;

/// <summary>
/// Asks the leaders of partitions for their high watermarks, from which the lag of a share group follows (KIP-1226). Thread-safe.
/// </summary>
internal sealed class LatestOffsets(PartitionFinder partitions, BrokerChannel brokers, BrokerId self)
{
    private const long Latest = -1;
    private const int Consumer = -1;

    /// <summary>Returns the high watermarks. Partitions whose leader does not answer are missing.</summary>
    public async Task<IReadOnlyDictionary<(Uuid TopicId, int Partition), long>> FindAsync(IEnumerable<(Uuid TopicId, int Partition)> wanted)
    {
        var found = new Dictionary<(Uuid TopicId, int Partition), long>();
        var running = new List<Task>();
        foreach (var leader in wanted.GroupBy(partition => partitions.LeaderOf(partition.TopicId, partition.Partition).Leader))
        {
            if (leader.Key == self)
                AddOwn(leader, found);
            else if (leader.Key != BrokerId.None)
                running.Add(AskAsync(leader.Key, [.. leader], found));
        }

        foreach (Task request in running)
            await request;
        return found;
    }

    private void AddOwn(IEnumerable<(Uuid TopicId, int Partition)> wanted, Dictionary<(Uuid TopicId, int Partition), long> found)
    {
        foreach ((Uuid topicId, int partition) in wanted)
        {
            if (partitions.Find(topicId, partition, out IPartition? hosted) != ErrorCode.None)
                continue;
            lock (found)
                found[(topicId, partition)] = hosted!.HighWatermark;
        }
    }

    private async Task AskAsync(
        BrokerId leader,
        List<(Uuid TopicId, int Partition)> wanted,
        Dictionary<(Uuid TopicId, int Partition), long> found
    )
    {
        var request = new ListOffsetsRequest { ReplicaId = Consumer };
        var ids = new Dictionary<string, Uuid>(StringComparer.Ordinal);
        foreach (var topic in wanted.GroupBy(static partition => partition.TopicId))
        {
            if (partitions.NameOf(topic.Key) is not { } name)
                continue;
            ids[name] = topic.Key;
            ListOffsetsRequest.ListOffsetsTopic entry = request.Topics.Add();
            entry.Name = name;
            foreach ((_, int partition) in topic)
                entry.Partitions.Add(new() { PartitionIndex = partition, Timestamp = Latest });
        }

        try
        {
            ListOffsetsResponse response = await brokers.SendAsync(leader, request);
            foreach (ListOffsetsResponse.ListOffsetsTopicResponse topic in response.Topics)
            {
                foreach (ListOffsetsResponse.ListOffsetsPartitionResponse partition in topic.Partitions)
                {
                    if (partition.ErrorCode != (short)ErrorCode.None || !ids.TryGetValue(topic.Name, out Uuid id))
                        continue;
                    lock (found)
                        found[(id, partition.PartitionIndex)] = partition.Offset;
                }
            }
        }
        catch (KafkaException)
        {
            // The lag is unknown then.
        }
    }
}
