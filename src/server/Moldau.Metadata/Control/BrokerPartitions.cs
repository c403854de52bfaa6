using System.Collections.Immutable;

namespace Moldau.Metadata.Control;

/// <summary>
/// Stores sets of partitions by broker. Hashed, because a cluster has far more changes than reads, and sorted sets need twice the memory.
/// The sets are sorted when they are read, so that the order of records does not depend on hash codes.
/// </summary>
internal sealed class BrokerPartitions
{
    private readonly Dictionary<int, HashSet<TopicIdPartition>> byBroker = [];

    /// <summary>Gets whether no broker has partitions.</summary>
    internal bool IsEmpty => byBroker.Count == 0;

    /// <summary>Returns the partitions of a broker, in order.</summary>
    internal IReadOnlyList<TopicIdPartition> Of(int broker)
    {
        if (!byBroker.TryGetValue(broker, out HashSet<TopicIdPartition>? partitions))
            return [];
        TopicIdPartition[] sorted = [.. partitions];
        Array.Sort(sorted);
        return sorted;
    }

    /// <summary>Returns whether a condition holds for any partition of a broker. Does not sort them.</summary>
    internal bool Any(int broker, Func<TopicIdPartition, bool> condition) =>
        byBroker.TryGetValue(broker, out HashSet<TopicIdPartition>? partitions) && partitions.Any(condition);

    /// <summary>Moves a partition from the brokers before a change to those after it.</summary>
    internal void Update(TopicIdPartition partition, ImmutableArray<int> before, ImmutableArray<int> after)
    {
        if (before == after)
            return;
        foreach (int broker in before)
        {
            if (
                after.Contains(broker)
                || !byBroker.TryGetValue(broker, out HashSet<TopicIdPartition>? partitions)
                || !partitions.Remove(partition)
            )
                continue;
            if (partitions.Count == 0)
                byBroker.Remove(broker);
        }

        foreach (int broker in after)
        {
            if (before.Contains(broker))
                continue;
            if (!byBroker.TryGetValue(broker, out HashSet<TopicIdPartition>? partitions))
                byBroker[broker] = partitions = [];
            partitions.Add(partition);
        }
    }
}
