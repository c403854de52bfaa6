using Moldau.Protocol;

namespace Moldau.Coordinators.Runtime;

/// <summary>Represents the cluster's metadata as a shard sees it. Immutable.</summary>
public interface IClusterView
{
    /// <summary>Gets the names of all topics in ordinal order.</summary>
    IEnumerable<string> TopicNames { get; }

    /// <summary>Returns the topic with a name; null if it does not exist.</summary>
    ITopicView? Find(string name);

    /// <summary>Returns the topic with an id; null if it does not exist.</summary>
    ITopicView? Find(Uuid id);

    /// <summary>Returns the level of a feature that the cluster has finalized; 0 if there is none.</summary>
    short FeatureLevel(string feature);
}

/// <summary>Represents a topic as a shard sees it. Immutable.</summary>
public interface ITopicView
{
    string Name { get; }

    Uuid Id { get; }

    /// <summary>Gets the number of partitions.</summary>
    int PartitionCount { get; }

    /// <summary>Returns the leader of a partition; <see cref="BrokerId.None"/> if there is none or the partition does not exist.</summary>
    BrokerId LeaderOf(int partition);

    /// <summary>Returns the racks of a partition's replicas, in the order of the replicas. Brokers without a rack are left out.</summary>
    IReadOnlyList<string> RacksOf(int partition);
}

/// <summary>Represents a change of the metadata that shards may have to react to.</summary>
/// <param name="Deleted">The deleted topics.</param>
/// <param name="Changed">The names of topics that were created, or have other partitions, replicas or leaders.</param>
/// <param name="ArePermissionsChanged">Whether clients may see other topics than before.</param>
/// <param name="AreFeaturesChanged">Whether the level of a feature has changed.</param>
public sealed record ClusterChange(
    IReadOnlyList<(string Name, Uuid Id)> Deleted,
    IReadOnlyCollection<string> Changed,
    bool ArePermissionsChanged,
    bool AreFeaturesChanged
)
{
    /// <summary>Gets whether no shard has to know of the change.</summary>
    public bool IsEmpty => Deleted.Count == 0 && Changed.Count == 0 && !ArePermissionsChanged && !AreFeaturesChanged;
}
