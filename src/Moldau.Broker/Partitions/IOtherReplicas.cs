using Moldau.Protocol;

namespace Moldau.Broker.Partitions;

/// <summary>Asks other brokers about their replicas. A broker that does not answer in time yields an empty result.</summary>
internal interface IOtherReplicas
{
    /// <summary>Returns those of some partitions whose replica on a broker has room for records.</summary>
    Task<IReadOnlySet<TopicPartition>> FindRoomAsync(BrokerId broker, IEnumerable<TopicPartition> partitions);

    /// <summary>Returns the log start offsets of those of some partitions that a broker leads in the given epochs.</summary>
    Task<Dictionary<TopicPartition, long>> FindStartsAsync(BrokerId leader, IEnumerable<(TopicPartition Name, int Epoch)> partitions);
}
