using System.Collections.Immutable;
using Moldau.Metadata.Image;
using Moldau.Protocol;

namespace Moldau.Metadata.Control;

/// <summary>Identifies a partition by the id of its topic. Ordered, so that the order of records does not depend on hash codes.</summary>
internal readonly record struct TopicIdPartition(Uuid TopicId, int Partition) : IComparable<TopicIdPartition>
{
    public int CompareTo(TopicIdPartition other)
    {
        int byTopic = TopicId.CompareTo(other.TopicId);
        return byTopic != 0 ? byTopic : Partition.CompareTo(other.Partition);
    }
}

/// <summary>
/// Finds the partitions of a broker. Updated with every replayed record, and when the image is reverted. Without the index, fencing a
/// broker would have to scan all partitions of the cluster.
/// </summary>
internal sealed class PartitionIndex
{
    private readonly BrokerPartitions byIsr = new(),
        byElr = new(),
        leaderlessOn = new();
    private readonly Dictionary<int, int> leaderships = [];
    private readonly Dictionary<string, SortedSet<string>> byUnifiedName = [];

    /// <summary>Gets the partitions whose leader is not the preferred one.</summary>
    internal SortedSet<TopicIdPartition> Imbalanced { get; } = [];

    /// <summary>Gets the partitions that are being reassigned.</summary>
    internal SortedSet<TopicIdPartition> Reassigning { get; } = [];

    /// <summary>Gets the partitions without a leader.</summary>
    internal SortedSet<TopicIdPartition> Leaderless { get; } = [];

    /// <summary>Returns the partitions with a broker in the ISR, in order.</summary>
    internal IReadOnlyList<TopicIdPartition> InIsr(int broker) => byIsr.Of(broker);

    /// <summary>Returns whether a condition holds for any partition with a broker in the ISR.</summary>
    internal bool AnyInIsr(int broker, Func<TopicIdPartition, bool> condition) => byIsr.Any(broker, condition);

    /// <summary>Returns the partitions with a broker in the ELR, in order.</summary>
    internal IReadOnlyList<TopicIdPartition> InElr(int broker) => byElr.Of(broker);

    /// <summary>Gets whether any partition has an ELR.</summary>
    internal bool HasElr => !byElr.IsEmpty;

    /// <summary>Returns the partitions without a leader that have a replica on a broker, in order.</summary>
    internal IReadOnlyList<TopicIdPartition> LeaderlessOn(int broker) => leaderlessOn.Of(broker);

    /// <summary>Returns the number of partitions that a broker leads.</summary>
    internal int Led(int broker) => leaderships.GetValueOrDefault(broker);

    /// <summary>Returns a topic whose name collides with <paramref name="name"/> in metric names; null if there is none.</summary>
    internal string? Colliding(string name) =>
        byUnifiedName.TryGetValue(TopicNames.Unify(name), out SortedSet<string>? names) ? names.Min : null;

    /// <summary>Updates the index after any change of the topics. Topics and partitions that are the same instance are skipped.</summary>
    internal void Update(TopicsImage before, TopicsImage after)
    {
        if (ReferenceEquals(before, after))
            return;
        foreach (Uuid id in before.Ids.Values)
            Update(before.Find(id), after.Find(id));
        foreach (Uuid id in after.Ids.Values)
        {
            if (before.Find(id) is null)
                Update(null, after.Find(id));
        }
    }

    /// <summary>Updates the index after the change of a topic. A state is null if the topic does not exist.</summary>
    internal void Update(TopicImage? before, TopicImage? after)
    {
        if (ReferenceEquals(before, after))
            return;
        if (before is null)
            UpdateName(after!.Name, true);
        if (after is null)
            UpdateName(before!.Name, false);
        Uuid id = (before ?? after)!.Id;
        foreach ((int number, PartitionRegistration old) in before?.Partitions ?? after!.Partitions.Clear())
        {
            if (after?.Partition(number) is null)
                Update(new TopicIdPartition(id, number), old, null);
        }

        if (after is null)
            return;
        foreach ((int number, PartitionRegistration now) in after.Partitions)
            Update(new TopicIdPartition(id, number), before?.Partition(number), now);
    }

    /// <summary>
    /// Updates the index after the change of a partition. Most changes affect only the leader, so unchanged arrays are skipped.
    /// </summary>
    internal void Update(TopicIdPartition partition, PartitionRegistration? before, PartitionRegistration? after)
    {
        if (ReferenceEquals(before, after))
            return;
        byIsr.Update(partition, before?.Isr ?? [], after?.Isr ?? []);
        byElr.Update(partition, before?.Elr ?? [], after?.Elr ?? []);
        leaderlessOn.Update(
            partition,
            before is { HasLeader: false } ? before.Replicas : [],
            after is { HasLeader: false } ? after.Replicas : []
        );
        if (before is { HasLeader: true })
            leaderships[before.Leader]--;
        if (after is { HasLeader: true })
            leaderships[after.Leader] = Led(after.Leader) + 1;
        Mark(Leaderless, partition, before is { HasLeader: false }, after is { HasLeader: false });
        Mark(Imbalanced, partition, before is { HasPreferredLeader: false }, after is { HasPreferredLeader: false });
        Mark(Reassigning, partition, before is { IsReassigning: true }, after is { IsReassigning: true });
    }

    private void UpdateName(string name, bool exists)
    {
        if (!TopicNames.HasCollisionCharacters(name))
            return;
        string unified = TopicNames.Unify(name);
        if (exists)
        {
            if (!byUnifiedName.TryGetValue(unified, out SortedSet<string>? names))
                byUnifiedName[unified] = names = new SortedSet<string>(StringComparer.Ordinal);
            names.Add(name);
        }
        else if (byUnifiedName.TryGetValue(unified, out SortedSet<string>? names) && names.Remove(name) && names.Count == 0)
        {
            byUnifiedName.Remove(unified);
        }
    }

    private static void Mark(SortedSet<TopicIdPartition> set, TopicIdPartition partition, bool belonged, bool belongs)
    {
        if (belongs == belonged)
            return;
        if (belongs)
            set.Add(partition);
        else
            set.Remove(partition);
    }
}
