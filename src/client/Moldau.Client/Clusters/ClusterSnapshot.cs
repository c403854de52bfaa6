using Moldau.Protocol;

namespace Moldau.Client.Clusters;

/// <summary>Represents the cluster metadata that a client has at one point in time. Immutable.</summary>
public sealed class ClusterSnapshot
{
    internal static readonly ClusterSnapshot Empty = new(null, -1, [], new Dictionary<string, TopicMetadata>());

    private readonly IReadOnlyDictionary<string, TopicMetadata> topics;

    internal ClusterSnapshot(
        string? clusterId,
        int controllerId,
        IReadOnlyList<BrokerEndpoint> brokers,
        IReadOnlyDictionary<string, TopicMetadata> topics
    )
    {
        ClusterId = clusterId;
        ControllerId = controllerId;
        Brokers = brokers;
        this.topics = topics;
    }

    /// <summary>Gets the id of the cluster; null before the first response.</summary>
    public string? ClusterId { get; }

    /// <summary>Gets the id of the broker that accepts admin requests; -1 if unknown.</summary>
    public int ControllerId { get; }

    /// <summary>Gets the brokers that are alive.</summary>
    public IReadOnlyList<BrokerEndpoint> Brokers { get; }

    /// <summary>Gets the topics that the client uses, in no particular order.</summary>
    public IEnumerable<TopicMetadata> Topics => topics.Values;

    /// <summary>Returns a snapshot with other brokers, in which some topics are replaced.</summary>
    internal ClusterSnapshot With(IReadOnlyList<BrokerEndpoint> brokers, IReadOnlyDictionary<string, TopicMetadata> replaced)
    {
        Dictionary<string, TopicMetadata> all = new(topics, StringComparer.Ordinal);
        foreach ((string name, TopicMetadata topic) in replaced)
            all[name] = topic;
        return new ClusterSnapshot(ClusterId, ControllerId, brokers, all);
    }

    /// <summary>Returns the broker with an id; null if it is not alive.</summary>
    public BrokerEndpoint? Broker(int id)
    {
        foreach (BrokerEndpoint broker in Brokers)
        {
            if (broker.Id == id)
                return broker;
        }

        return null;
    }

    /// <summary>Returns the topic with a name; null if the client does not use it.</summary>
    public TopicMetadata? Topic(string name) => topics.GetValueOrDefault(name);

    /// <summary>Returns the metadata of a partition; null if it is unknown.</summary>
    public PartitionMetadata? Partition(TopicPartition partition) => Topic(partition.Topic)?.Partition(partition.Partition);

    /// <summary>Returns the leader of a partition; null if there is none or it is unknown.</summary>
    public BrokerEndpoint? LeaderOf(TopicPartition partition) =>
        Partition(partition) is { LeaderId: >= 0 } known ? Broker(known.LeaderId) : null;
}

/// <summary>Represents the address of a broker.</summary>
/// <param name="Id">The node id; negative for a bootstrap address.</param>
/// <param name="Host">The host name or IP address.</param>
/// <param name="Port">The port.</param>
/// <param name="Rack">The rack; null if none is set.</param>
public sealed record BrokerEndpoint(int Id, string Host, int Port, string? Rack = null);

/// <summary>Represents the metadata of a topic.</summary>
/// <param name="Name">The name.</param>
/// <param name="Id">The topic id; zero if the broker does not support topic ids.</param>
/// <param name="Error"><see cref="ErrorCode.None"/>, or the reason why the topic cannot be used.</param>
/// <param name="IsInternal">Whether the topic holds internal state of Kafka.</param>
/// <param name="Partitions">The partitions, ordered by number.</param>
public sealed record TopicMetadata(string Name, Uuid Id, ErrorCode Error, bool IsInternal, IReadOnlyList<PartitionMetadata> Partitions)
{
    internal TopicUse Use { get; } = new();

    /// <summary>Throws if the call has failed for the topic.</summary>
    /// <exception cref="KafkaException">The call has failed.</exception>
    public void ThrowIfFailed()
    {
        if (Error != ErrorCode.None)
            throw KafkaException.Of(Error, $"topic '{Name}'");
    }

    /// <summary>Returns the partition with a number; null if it does not exist.</summary>
    public PartitionMetadata? Partition(int number)
    {
        if (number >= 0 && number < Partitions.Count && Partitions[number].Number == number)
            return Partitions[number];
        foreach (PartitionMetadata partition in Partitions)
        {
            if (partition.Number == number)
                return partition;
        }

        return null;
    }
}

/// <summary>Represents the metadata of a partition.</summary>
/// <param name="Number">The number of the partition in its topic.</param>
/// <param name="Error"><see cref="ErrorCode.None"/>, or the reason why the partition cannot be used.</param>
/// <param name="LeaderId">The node id of the leader; -1 if there is none.</param>
/// <param name="LeaderEpoch">The leader epoch; -1 if unknown.</param>
/// <param name="Replicas">The node ids of the replicas.</param>
/// <param name="Isr">The node ids of the in-sync replicas.</param>
/// <param name="Offline">The node ids of the offline replicas.</param>
public sealed record PartitionMetadata(
    int Number,
    ErrorCode Error,
    int LeaderId,
    int LeaderEpoch,
    IReadOnlyList<int> Replicas,
    IReadOnlyList<int> Isr,
    IReadOnlyList<int> Offline
);
