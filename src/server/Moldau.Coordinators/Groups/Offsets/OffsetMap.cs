using System.Diagnostics.CodeAnalysis;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Groups.Offsets;

/// <summary>Represents offsets by group, topic and partition. The offsets of a group are ordered by topic and partition.</summary>
/// <param name="undo">The undo log.</param>
/// <param name="resized">Called with each change of <see cref="Bytes"/>.</param>
internal sealed class OffsetMap(UndoLog undo, Action<long>? resized = null)
{
    // Topics are hashed, and sorted when they are listed: a commit looks each one up several times.
    private readonly Dictionary<string, Dictionary<string, SortedDictionary<int, CommittedOffset>>> groups = new(StringComparer.Ordinal);
    private readonly Dictionary<string, HashSet<string>> groupsByTopic = new(StringComparer.Ordinal);

    /// <summary>Gets the groups that have offsets, in no particular order.</summary>
    public IReadOnlyCollection<string> Groups => groups.Keys;

    /// <summary>Gets an estimate of the memory that the offsets take.</summary>
    public long Bytes { get; private set; }

    public bool IsEmpty => groups.Count == 0;

    public bool HasGroup(string groupId) => groups.ContainsKey(groupId);

    public bool TryGet(string groupId, string topic, int partition, [NotNullWhen(true)] out CommittedOffset? offset)
    {
        offset = null;
        return groups.TryGetValue(groupId, out var topics)
            && topics.TryGetValue(topic, out var partitions)
            && partitions.TryGetValue(partition, out offset);
    }

    /// <summary>Sets an offset. Returns the one that it replaces; null if there was none.</summary>
    public CommittedOffset? Put(string groupId, TopicPartition partition, CommittedOffset offset)
    {
        if (!groups.TryGetValue(groupId, out var topics))
        {
            groups.Add(groupId, topics = new(StringComparer.Ordinal));
            Resize(GroupBytes(groupId));
        }

        if (!topics.TryGetValue(partition.Topic, out var partitions))
        {
            topics.Add(partition.Topic, partitions = []);
            if (!groupsByTopic.TryGetValue(partition.Topic, out HashSet<string>? ofTopic))
                groupsByTopic.Add(partition.Topic, ofTopic = new(StringComparer.Ordinal));
            ofTopic.Add(groupId);
            Resize(TopicBytes(groupId, partition.Topic));
        }

        CommittedOffset? before = partitions.GetValueOrDefault(partition.Partition);
        if (undo.IsRecording)
            Record(groupId, partition, before);
        Resize(BytesOf(offset) - BytesOf(before));
        partitions[partition.Partition] = offset;
        return before;
    }

    /// <summary>Removes an offset, and returns it; null if there was none.</summary>
    public CommittedOffset? Remove(string groupId, TopicPartition partition)
    {
        if (!groups.TryGetValue(groupId, out var topics) || !topics.TryGetValue(partition.Topic, out var partitions))
            return null;
        CommittedOffset? before = partitions.GetValueOrDefault(partition.Partition);
        if (undo.IsRecording)
            Record(groupId, partition, before);
        Resize(-BytesOf(before));
        partitions.Remove(partition.Partition);
        if (partitions.Count > 0)
            return before;
        topics.Remove(partition.Topic);
        Resize(-TopicBytes(groupId, partition.Topic) - (topics.Count == 0 ? GroupBytes(groupId) : 0));
        HashSet<string> ofTopic = groupsByTopic[partition.Topic];
        ofTopic.Remove(groupId);
        if (ofTopic.Count == 0)
            groupsByTopic.Remove(partition.Topic);
        if (topics.Count == 0)
            groups.Remove(groupId);
        return before;
    }

    /// <summary>Returns the partitions of some topics that groups have offsets for, in no particular order.</summary>
    public IEnumerable<(string GroupId, TopicPartition Partition)> OfTopics(IReadOnlySet<string> names) =>
        from topic in names.Count < groupsByTopic.Count ? names.Where(groupsByTopic.ContainsKey) : groupsByTopic.Keys.Where(names.Contains)
        from groupId in groupsByTopic[topic]
        from partition in groups[groupId][topic].Keys
        select (groupId, new TopicPartition(topic, partition));

    /// <summary>Returns the offsets of a group by topic.</summary>
    public IEnumerable<(string Topic, SortedDictionary<int, CommittedOffset> Partitions)> Topics(string groupId)
    {
        if (!groups.TryGetValue(groupId, out var topics))
            yield break;
        foreach (var (topic, partitions) in topics.OrderBy(static each => each.Key, StringComparer.Ordinal))
            yield return (topic, partitions);
    }

    /// <summary>Returns the offsets of a group.</summary>
    public IEnumerable<(TopicPartition Partition, CommittedOffset Offset)> Offsets(string groupId)
    {
        foreach (var (topic, partitions) in Topics(groupId))
        {
            foreach (var (partition, offset) in partitions)
                yield return (new TopicPartition(topic, partition), offset);
        }
    }

    private static int GroupBytes(string groupId) => 2 * StateSizes.Group + StateSizes.Of(groupId);

    private static int TopicBytes(string groupId, string topic) => StateSizes.OffsetTopic + StateSizes.Of(groupId) + StateSizes.Of(topic);

    private static int BytesOf(CommittedOffset? offset) => offset is null ? 0 : StateSizes.Offset + StateSizes.Of(offset.Metadata);

    private void Resize(long change)
    {
        Bytes += change;
        resized?.Invoke(change);
    }

    // Separate method, so that loading a partition allocates no closures.
    private void Record(string groupId, TopicPartition partition, CommittedOffset? before)
    {
        if (before is not null)
            undo.Add(() => Put(groupId, partition, before));
        else
            undo.Add(() => Remove(groupId, partition));
    }
}
