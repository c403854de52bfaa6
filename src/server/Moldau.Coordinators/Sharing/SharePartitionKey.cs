using Moldau.Protocol;

namespace Moldau.Coordinators.Sharing;

/// <summary>Identifies a share partition: a partition as one share group consumes it.</summary>
public readonly record struct SharePartitionKey(string GroupId, Uuid TopicId, int Partition)
{
    /// <summary>Returns the key by which the share coordinator is found, in Kafka's format.</summary>
    public override string ToString() => $"{GroupId}:{TopicId}:{Partition}";
}
