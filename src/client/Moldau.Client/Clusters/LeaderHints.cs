using Moldau.Protocol;

namespace Moldau.Client.Clusters;

/// <summary>
/// Collects the leaders that a response names for partitions whose requests went to a former one (KIP-951), so that the next request need not
/// wait for a metadata refresh.
/// </summary>
internal sealed class LeaderHints
{
    private readonly Dictionary<TopicPartition, (int Id, int Epoch)> leaders = [];
    private readonly List<BrokerEndpoint> brokers = [];

    public bool IsEmpty => leaders.Count == 0;

    /// <summary>Adds the leader of a partition; a negative id or epoch means that the broker does not know it.</summary>
    public void Add(TopicPartition partition, int leaderId, int leaderEpoch)
    {
        if (leaderId >= 0 && leaderEpoch >= 0)
            leaders[partition] = (leaderId, leaderEpoch);
    }

    /// <summary>Adds the address of a broker.</summary>
    public void Add(BrokerEndpoint broker) => brokers.Add(broker);

    /// <summary>Returns a snapshot with the leaders that are newer than its own; the same snapshot if there are none.</summary>
    /// <param name="last">The snapshot.</param>
    /// <param name="changed">Receives the partitions with a newer leader.</param>
    public ClusterSnapshot ApplyTo(ClusterSnapshot last, ISet<TopicPartition> changed)
    {
        List<BrokerEndpoint> known = [.. last.Brokers, .. brokers.Where(broker => last.Broker(broker.Id) is null)];
        Dictionary<string, TopicMetadata> topics = [];
        foreach ((TopicPartition name, (int id, int epoch)) in leaders)
        {
            TopicMetadata? topic = topics.GetValueOrDefault(name.Topic) ?? last.Topic(name.Topic);
            if (
                topic?.Partition(name.Partition) is not { } partition
                || partition.LeaderEpoch >= epoch
                || !known.Exists(each => each.Id == id)
            )
                continue;
            PartitionMetadata moved = partition with { LeaderId = id, LeaderEpoch = epoch, Error = ErrorCode.None };
            topics[name.Topic] = topic with { Partitions = [.. topic.Partitions.Select(each => each == partition ? moved : each)] };
            changed.Add(name);
        }

        return changed.Count == 0 ? last : last.With(known, topics);
    }
}
