using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Moldau.Protocol;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Represents the partitions on this node, by topic name and by topic id. Requests read it without a lock; only the metadata publisher
/// changes it.
/// </summary>
internal sealed class PartitionTable : IPartitionTable
{
    private readonly ConcurrentDictionary<string, HostedTopic> byName = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<Uuid, HostedTopic> byId = new();

    /// <summary>Gets the counts of what clients and followers have written and read.</summary>
    public TrafficTotals Traffic { get; } = new();

    /// <summary>
    /// Gets all partitions, ordered by topic and number, so that simulations are deterministic and do not depend on hash codes.
    /// </summary>
    public IEnumerable<HostedPartition> All =>
        byName
            .Values.OrderBy(static topic => topic.Name, StringComparer.Ordinal)
            .SelectMany(static topic => topic.Partitions)
            .OfType<HostedPartition>();

    /// <summary>Returns the partitions of a topic, in the order of their numbers.</summary>
    public IEnumerable<HostedPartition> OfTopic(string topic) =>
        byName.TryGetValue(topic, out HostedTopic? hosted) ? hosted.Partitions.OfType<HostedPartition>() : [];

    /// <summary>Finds a partition by topic name.</summary>
    public bool TryGet(string topic, int partition, [NotNullWhen(true)] out HostedPartition? found)
    {
        found = byName.TryGetValue(topic, out HostedTopic? hosted) ? hosted.Find(partition) : null;
        return found is not null;
    }

    /// <summary>Finds a partition by topic id.</summary>
    public bool TryGet(Uuid topicId, int partition, [NotNullWhen(true)] out HostedPartition? found)
    {
        found = byId.TryGetValue(topicId, out HostedTopic? hosted) ? hosted.Find(partition) : null;
        return found is not null;
    }

    IPartition? IPartitionTable.Find(string topic, int partition) => TryGet(topic, partition, out HostedPartition? found) ? found : null;

    IPartition? IPartitionTable.Find(Uuid topicId, int partition) => TryGet(topicId, partition, out HostedPartition? found) ? found : null;

    /// <summary>Returns the partition with the given name; null if there is none, as for the metadata log.</summary>
    public HostedPartition? Of(TopicPartition name) => TryGet(name.Topic, name.Partition, out HostedPartition? found) ? found : null;

    /// <summary>Adds a partition. Replaces one with the same name.</summary>
    public void Add(HostedPartition partition)
    {
        HostedTopic topic =
            byName.TryGetValue(partition.Name.Topic, out HostedTopic? known) && known.Id == partition.TopicId
                ? known
                : new HostedTopic(partition.Name.Topic, partition.TopicId, []);
        topic = topic.With(partition);
        byName[topic.Name] = topic;
        byId[topic.Id] = topic;
    }

    /// <summary>Removes and returns a partition; null if there is none.</summary>
    public HostedPartition? Remove(Uuid topicId, int partition)
    {
        if (!byId.TryGetValue(topicId, out HostedTopic? topic) || topic.Find(partition) is not { } removed)
            return null;
        HostedTopic rest = topic.Without(partition);
        Traffic.Leave(removed, rest.IsEmpty, () => Replace(topic, rest));
        removed.WakeAll();
        return removed;
    }

    private void Replace(HostedTopic topic, HostedTopic rest)
    {
        bool isCurrent = byName.TryGetValue(topic.Name, out HostedTopic? named) && named.Id == topic.Id;
        if (rest.IsEmpty)
        {
            byId.TryRemove(topic.Id, out _);
            if (isCurrent)
                byName.TryRemove(topic.Name, out _);
        }
        else
        {
            byId[topic.Id] = rest;
            if (isCurrent)
                byName[topic.Name] = rest;
        }
    }

    // Readers need no lock: a partition is added with one write, and removed from a copy.
    private sealed record HostedTopic(string Name, Uuid Id, HostedPartition?[] Partitions)
    {
        public bool IsEmpty => Array.TrueForAll(Partitions, partition => partition is null);

        public HostedPartition? Find(int partition) => (uint)partition < (uint)Partitions.Length ? Partitions[partition] : null;

        public HostedTopic With(HostedPartition partition)
        {
            int number = partition.Name.Partition;
            HostedPartition?[] all = Partitions;
            // Doubled, so that adding all partitions of a topic takes linear time.
            if (number >= all.Length)
                Array.Resize(ref all, Math.Max(number + 1, 2 * all.Length));
            Volatile.Write(ref all[number], partition);
            return all == Partitions ? this : this with { Partitions = all };
        }

        public HostedTopic Without(int partition)
        {
            var rest = (HostedPartition?[])Partitions.Clone();
            rest[partition] = null;
            return this with { Partitions = rest };
        }
    }
}
