namespace Moldau.Coordinators.Runtime;

/// <summary>Represents the surroundings of a shard. They change only between two of its operations.</summary>
public interface IShardContext
{
    /// <summary>Gets the partition of the coordinator's topic.</summary>
    int Partition { get; }

    /// <summary>
    /// Gets the epoch in which this node leads the partition. Other nodes refuse a coordinator with an older one. It may increase while
    /// the shard goes on.
    /// </summary>
    int LeaderEpoch { get; }

    /// <summary>Gets whether enough replicas of the partition are in sync to commit records. May change during an operation.</summary>
    bool HasEnoughReplicas => true;

    /// <summary>Gets the current metadata.</summary>
    IClusterView Cluster { get; }

    /// <summary>
    /// Returns whether the node has memory for a new group or transactional id. If not, the runtime reports that, and the operation answers
    /// with <see cref="CoordinatorErrors.NoMemory"/>. Never asked while records are replayed.
    /// </summary>
    bool AdmitsNew() => true;

    /// <summary>As <see cref="AdmitsNew"/>, for more state of a group that exists. That is admitted for longer.</summary>
    bool AdmitsMore() => true;
}
