using Moldau.Coordinators.Runtime;
using Moldau.Insight;
using Moldau.Protocol;

namespace Moldau.Coordinators.Groups.Offsets;

/// <summary>
/// Deletes expired offsets (KIP-211, and KIP-496 for topics that a group no longer subscribes to), and groups that are left empty.
/// </summary>
internal sealed class OffsetExpiry(GroupConfig config, OffsetStore store, GroupDirectory directory)
{
    /// <summary>Checks all groups.</summary>
    public void Expire(CoordinatorResult result) => Expire(directory.Ids(), result);

    /// <summary>Checks the groups that have offsets. Empty groups without any stay as long as they do in Kafka.</summary>
    public void ExpireEarly(CoordinatorResult result) => Expire(directory.Ids().Where(store.Committed.HasGroup), result);

    private void Expire(IEnumerable<string> groupIds, CoordinatorResult result)
    {
        result.IsAtomic = false;
        foreach (string groupId in groupIds)
        {
            IGroup group = directory.Find(groupId)!;
            int before = result.Records.Count;
            bool isOver = ExpireAll(group, result) && group.ExpiresWithOffsets;
            if (result.Records.Count > before)
                result.Report(Expired(groupId, result.Records.Count - before));
            if (!isOver)
                continue;
            group.AppendTombstones(result);
            result.Report(EventCatalog.GroupDeleted.Of(groupId).With(EventField.Reason, "it has neither members nor offsets"));
        }
    }

    private Occurrence Expired(string groupId, int offsets) =>
        EventCatalog
            .OffsetsExpired.Of(groupId)
            .With(EventField.Offsets, offsets)
            .With(EventField.Setting, "offsets.retention.minutes")
            .With(EventField.Limit, config.OffsetsRetentionMs / 60_000);

    /// <summary>Deletes a group's expired offsets. Returns whether it has no others.</summary>
    private bool ExpireAll(IGroup group, CoordinatorResult result)
    {
        bool allExpired = !store.HasOpenTransaction(group.GroupId);
        foreach (var (partition, offset) in store.Committed.Offsets(group.GroupId))
        {
            bool expired =
                IsExpired(group, offset, result.NowMs)
                && !group.IsSubscribedTo(partition.Topic)
                && !store.IsPending(group.GroupId, partition.Topic, partition.Partition);
            if (expired)
                result.Append(GroupRecords.OffsetTombstone(group.GroupId, partition));
            allExpired &= expired;
        }

        return allExpired;
    }

    private bool IsExpired(IGroup group, CommittedOffset offset, long nowMs)
    {
        if (group.RetentionStartMs(offset) is not { } startMs)
            return false;
        return offset.ExpireTimestampMs == CommittedOffset.NoExpireTimestamp
            ? nowMs - startMs >= config.OffsetsRetentionMs
            : nowMs >= offset.ExpireTimestampMs;
    }
}
