using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Groups.Offsets;

/// <summary>Deletes the offsets of deleted topics, except those that were committed for a later topic of the same name.</summary>
internal sealed class DeletedTopics(OffsetStore store)
{
    public void DeleteOffsets(IReadOnlyList<(string Name, Uuid Id)> topics, CoordinatorResult result)
    {
        result.IsAtomic = false;
        Dictionary<string, Uuid> deleted = topics.ToDictionary(topic => topic.Name, topic => topic.Id, StringComparer.Ordinal);
        var topicsByGroup = new SortedDictionary<string, List<string>>(StringComparer.Ordinal);
        foreach ((string groupId, TopicPartition partition) in store.OfTopics(deleted.Keys.ToHashSet(StringComparer.Ordinal)))
        {
            // A tombstone deletes all offsets of a partition. What it leaves of the deleted topic is not returned by OffsetFetch.
            if (store.HasOffsetOfAnotherTopic(groupId, partition, deleted[partition.Topic]))
                continue;
            result.Append(GroupRecords.OffsetTombstone(groupId, partition));
            if (!topicsByGroup.TryAdd(groupId, [partition.Topic]))
                topicsByGroup[groupId].Add(partition.Topic);
        }

        foreach ((string groupId, List<string> offsets) in topicsByGroup)
            result.Report(GroupEvents.OffsetsDeleted(groupId, offsets, "their topic was deleted"));
    }
}
