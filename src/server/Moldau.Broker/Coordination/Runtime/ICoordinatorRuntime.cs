using Moldau.Coordinators.Runtime;

namespace Moldau.Broker.Coordination.Runtime;

/// <summary>Represents the part of a <see cref="CoordinatorRuntime{TShard}"/> that does not depend on the type of its shards.</summary>
internal interface ICoordinatorRuntime
{
    CoordinatorOptions Options { get; }

    /// <summary>
    /// Gets or sets the number of partitions of the topic, by which keys are distributed. Kafka, too, adopts another number only when the
    /// topic is created again.
    /// </summary>
    int Partitions { get; set; }

    int PartitionOf(string key);

    /// <summary>
    /// Returns whether this node serves a partition, or will once its shard is loaded. All other partitions get NOT_COORDINATOR.
    /// </summary>
    bool IsInService(int partition);

    /// <summary>Returns the number of partitions that this node leads and whose shards are in a state.</summary>
    int CountShards(ShardState state);

    /// <summary>
    /// Loads the shard of a partition that this node leads in an epoch. A shard that is loaded already continues, unless another node may
    /// have led in between.
    /// </summary>
    void BecomeLeader(int partition, int leaderEpoch, ICoordinatorLog log);

    /// <summary>Shows new metadata to all shards. Called before the changes of leaders in it.</summary>
    void ClusterChanged(IClusterView changed, ClusterChange change);

    /// <summary>Unloads the shard of a partition that this node does not lead any more.</summary>
    void Resign(int partition);

    /// <summary>Unloads all shards. Completes when every request has been answered.</summary>
    Task StopAsync();
}
