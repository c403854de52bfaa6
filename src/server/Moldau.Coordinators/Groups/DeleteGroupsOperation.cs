using Moldau.Coordinators.Groups.Offsets;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups;

/// <summary>Handles DeleteGroups for one group: writes tombstones for its offsets and records, if it has no members.</summary>
internal sealed class DeleteGroupsOperation(GroupDirectory directory, OffsetStore offsets)
{
    public DeleteGroupsResponse.DeletableGroupResult Delete(string groupId, CoordinatorResult result)
    {
        IGroup? group = directory.Find(groupId);
        ErrorCode error = group?.CheckDelete() ?? ErrorCode.GroupIdNotFound;
        if (error == ErrorCode.None)
        {
            // The tombstones of a request may not fit into one batch. If only some are written, the client is told that the deletion has
            // failed, and can repeat it.
            result.IsAtomic = false;
            foreach (TopicPartition partition in offsets.Partitions(groupId))
                result.Append(GroupRecords.OffsetTombstone(groupId, partition));
            group!.AppendTombstones(result);
        }

        return Outcome(groupId, error);
    }

    public static DeleteGroupsResponse.DeletableGroupResult Outcome(string groupId, ErrorCode error) =>
        new() { GroupId = groupId, ErrorCode = (short)error };
}
