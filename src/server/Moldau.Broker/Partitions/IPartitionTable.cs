using Moldau.Protocol;

namespace Moldau.Broker.Partitions;

/// <summary>Represents the partitions on this node, for those who may not reach their logs. Thread-safe.</summary>
internal interface IPartitionTable
{
    /// <summary>Returns a partition by topic name; null if this node does not have it.</summary>
    IPartition? Find(string topic, int partition);

    /// <summary>Returns a partition by topic id; null if this node does not have it.</summary>
    IPartition? Find(Uuid topicId, int partition);
}
