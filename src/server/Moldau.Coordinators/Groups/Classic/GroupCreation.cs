using Moldau.Coordinators.Groups.Consumer;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Groups.Classic;

/// <summary>
/// Creates the classic group for its first member. It replaces a consumer or streams group of the same id, if that can be replaced.
/// </summary>
internal sealed class GroupCreation(GroupDirectory directory, ClassicGroupRegistry groups)
{
    /// <summary>
    /// Checks that a group can be created for a member: it must not have a member id yet, a group of another type must be replaceable, and
    /// the node must have memory.
    /// </summary>
    public ErrorCode Check(JoinParameters join)
    {
        // As in Kafka, an empty consumer or streams group can be replaced.
        if (directory.Find(join.GroupId) is { } other && !(other is { IsEmpty: true, Type: GroupType.Consumer or GroupType.Streams }))
            return ErrorCode.InconsistentGroupProtocol;
        return join.IsUnknownMember ? directory.RefuseNew(join.GroupId)?.Code ?? ErrorCode.None : ErrorCode.UnknownMemberId;
    }

    /// <summary>
    /// Creates the group and writes its first record. If the write fails, the group and the members that have joined it are removed.
    /// JoinGroup does not wait for the commit: until the first assignment is committed, a group that is lost costs its members only another
    /// JoinGroup.
    /// </summary>
    public ClassicGroup Create(string groupId, CoordinatorResult result)
    {
        IGroup? other = directory.Find(groupId);
        other?.AppendTombstones(result);

        // The offsets of a former consumer group are retained as long as those of a classic group that its members have left.
        CoordinatorRecord record = other is ConsumerGroup consumers
            ? GroupRecords.EmptyConsumerGroup(groupId, consumers.Epoch, result.NowMs)
            : GroupRecords.NewGroup(groupId, result.NowMs);
        result.Append(record);
        return Add(groupId, record, result);
    }

    /// <summary>Adds a group whose record is about to be written. If the write fails, the group is removed with its members.</summary>
    public ClassicGroup Add(string groupId, CoordinatorRecord record, CoordinatorResult result)
    {
        ClassicGroup group = groups.Create(groupId, record);
        result.WhenCompleted(
            (error, next) =>
            {
                if (error != ErrorCode.None && groups.IsCurrent(group))
                    NotCreated(group, error, next);
            }
        );
        return group;
    }

    private void NotCreated(ClassicGroup group, ErrorCode error, CoordinatorResult result)
    {
        // If only the commit failed, the record is in the log and the group exists.
        if (groups.Records.ContainsKey(group.GroupId))
            return;
        foreach (ClassicMember member in group.Members)
        {
            ParkedRequests.Refuse(group, member, JoinGroupReplies.UnknownMemberId, error, result);
            result.CancelTimer(new SessionTimer(group.GroupId, member.MemberId));
        }

        result.CancelTimer(new JoinTimer(group.GroupId));
        groups.Remove(group.GroupId);
    }
}
