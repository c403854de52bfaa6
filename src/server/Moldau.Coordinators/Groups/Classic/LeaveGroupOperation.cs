using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Classic;

/// <summary>Handles LeaveGroup: members leave, or an administrator removes static members by instance id (KIP-345).</summary>
internal sealed class LeaveGroupOperation(ClassicGroupRegistry groups, Rebalance rebalance)
{
    public LeaveGroupResponse Leave(LeaveGroupRequest request, CoordinatorResult result)
    {
        if (groups.Find(request.GroupId) is not { } group)
            return UnknownGroup(request);
        var response = new LeaveGroupResponse();
        bool anyLeft = false;
        Cause? first = null;
        foreach (LeaveGroupRequest.MemberIdentity identity in request.Members)
        {
            ErrorCode error = Leave(group, identity, result, out Cause? cause);
            first ??= cause;
            anyLeft |= error == ErrorCode.None;
            response.Members.Add(Outcome(identity, error));
        }

        if (!anyLeft)
            return response;
        if (group.State == ClassicGroupState.PreparingRebalance)
            rebalance.CompleteJoinIfAllJoined(group, result);
        else if (!group.IsEmpty)
            rebalance.Prepare(group, first?.AsDeparture() ?? new Cause("a client that was about to join has left"), result);
        return response;
    }

    private static LeaveGroupResponse UnknownGroup(LeaveGroupRequest request)
    {
        var response = new LeaveGroupResponse();
        foreach (LeaveGroupRequest.MemberIdentity identity in request.Members)
            response.Members.Add(Outcome(identity, ErrorCode.UnknownMemberId));
        return response;
    }

    private ErrorCode Leave(ClassicGroup group, LeaveGroupRequest.MemberIdentity identity, CoordinatorResult result, out Cause? cause)
    {
        cause = null;
        if (group.IsPending(identity.MemberId))
        {
            group.Remove(identity.MemberId);
            result.CancelTimer(new SessionTimer(group.GroupId, identity.MemberId));
            return ErrorCode.None;
        }

        string? memberId = identity.MemberId;
        if (memberId.Length == 0)
        {
            memberId = identity.GroupInstanceId is { } instance ? group.StaticMemberId(instance) : null;
            if (memberId is null)
                return ErrorCode.UnknownMemberId;
        }
        else if (group.Validate(memberId, identity.GroupInstanceId) is var error and not ErrorCode.None)
        {
            return error;
        }

        ClassicMember member = group.Find(memberId)!;
        cause = Cause.OfLeaveGroup(member.Named, identity.MemberId.Length > 0, identity.Reason, member.RebalanceTimeoutMs);
        rebalance.Evict(group, member, cause, result);
        return ErrorCode.None;
    }

    private static LeaveGroupResponse.MemberResponse Outcome(LeaveGroupRequest.MemberIdentity identity, ErrorCode error) =>
        new()
        {
            MemberId = identity.MemberId,
            GroupInstanceId = identity.GroupInstanceId,
            ErrorCode = (short)error,
        };
}
