using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Classic;

/// <summary>Handles SyncGroup: the leader sends the assignment, and each member gets its part when that is committed.</summary>
internal sealed class SyncGroupOperation(ClassicGroupRegistry groups, Rebalance rebalance)
{
    public void Sync(SyncGroupRequest request, ReplyToken token, CoordinatorResult result)
    {
        ClassicGroup? group = groups.Find(request.GroupId);
        ErrorCode error = group is null ? ErrorCode.UnknownMemberId : Check(group, request);
        if (group is null || error != ErrorCode.None)
        {
            result.Answer(token, SyncGroupReplies.Refused(error));
            return;
        }

        ClassicMember member = group.Find(request.MemberId)!;
        group.Synced(member.MemberId);
        if (group.HasAllSynced)
            result.CancelTimer(new SyncTimer(group.GroupId));

        if (group.State == ClassicGroupState.Stable)
        {
            // After a change of coordinator, the assignment may be one that the former coordinator has appended and not committed. If it is
            // lost, its generation begins again with another one.
            result.AnswerWhenCommitted(token, SyncGroupReplies.Assigned(group, member), SyncGroupReplies.Refused);
            return;
        }

        ParkedRequests.ParkSync(member, token, result);
        if (group.IsLeader(member.MemberId))
            WriteAssignment(group, request, result);
    }

    private void WriteAssignment(ClassicGroup group, SyncGroupRequest request, CoordinatorResult result)
    {
        // A leader that repeats its SyncGroup must not write a second assignment after the one that members get.
        if (group.AssignmentPending)
            return;
        group.AssignmentPending = true;

        var assignments = new Dictionary<string, byte[]>(StringComparer.Ordinal);
        foreach (SyncGroupRequest.SyncGroupRequestAssignment assignment in request.Assignments)
        {
            assignments[assignment.MemberId] = assignment.Assignment;
        }

        result.Append(GroupRecords.GroupMetadata(group, assignments));
        int generation = group.Generation;
        result.WhenCompleted(
            (error, next) =>
            {
                // The group may have been deleted meanwhile, or be in another rebalance, which gets its own assignment.
                if (!groups.IsCurrent(group) || group.State != ClassicGroupState.CompletingRebalance || group.Generation != generation)
                    return;
                if (error == ErrorCode.None)
                    rebalance.Assign(group, assignments, next);
                else
                    rebalance.AssignmentFailed(group, error, next);
            }
        );
    }

    private static ErrorCode Check(ClassicGroup group, SyncGroupRequest request)
    {
        ErrorCode error = group.Validate(request.MemberId, request.GroupInstanceId);
        if (error != ErrorCode.None)
            return error;
        if (!group.IsCurrent(request.MemberId, request.GenerationId))
            return ErrorCode.IllegalGeneration;
        if (Contradicts(request.ProtocolType, group.ProtocolType) || Contradicts(request.ProtocolName, group.ProtocolName))
        {
            return ErrorCode.InconsistentGroupProtocol;
        }

        return group.State switch
        {
            ClassicGroupState.PreparingRebalance => ErrorCode.RebalanceInProgress,
            ClassicGroupState.Empty => ErrorCode.UnknownMemberId,
            _ => ErrorCode.None,
        };
    }

    /// <summary>Returns whether a protocol is not the group's. Requests before version 5 do not name it.</summary>
    private static bool Contradicts(string? requested, string? chosen) =>
        requested is not null && chosen is not null && requested != chosen;
}
