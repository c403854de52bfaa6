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
        var counts = new SortedDictionary<string, int>(StringComparer.Ordinal);
        foreach ((string groupId, TopicPartition partition) in store.OfTopics(deleted.Keys.ToHashSet(StringComparer.Ordinal)))
        {
            // A tombstone deletes all offsets of a partition. What it leaves of the deleted topic is not returned by OffsetFetch.
            if (store.HasOffsetOfAnotherTopic(groupId, partition, deleted[partition.Topic]))
                continue;
            result.Append(GroupRecords.OffsetTombstone(groupId, partition));
            counts[groupId] = counts.GetValueOrDefault(groupId) + 1;
        }

        foreach ((string groupId, int offsets) in counts)
            result.Report(GroupEvents.OffsetsDeleted(groupId, offsets, "their topic was deleted"));
    }
}
