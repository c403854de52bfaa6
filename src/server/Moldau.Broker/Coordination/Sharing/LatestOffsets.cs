using Moldau.Broker.Partitions;
using Moldau.Broker.Peers;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Coordination.Sharing;

/// <summary>
/// Asks the leaders of partitions for their high watermarks, from which the lag of a share group follows (KIP-1226). Thread-safe.
/// </summary>
internal sealed class LatestOffsets(PartitionFinder partitions, BrokerChannel brokers, BrokerId self)
{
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
            ListOffsetsResponse response = await brokers.SendAsync(leader, OffsetQuestions.For(SpecialOffsets.Latest, asked));
            foreach ((TopicPartition name, long offset) in OffsetQuestions.Found(response))
            {
                if (!ids.TryGetValue(name.Topic, out Uuid id))
                    continue;
                lock (found)
                    found[(id, name.Partition)] = offset;
            }
        }
        catch (KafkaException)
        {
            // The lag is unknown then.
        }
    }
}
