using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Classic;

/// <summary>Handles Heartbeat: renews the member's session, and returns whether it has to join again.</summary>
internal sealed class HeartbeatOperation(ClassicGroupRegistry groups, Rebalance rebalance)
{
    public ErrorCode Heartbeat(HeartbeatRequest request, CoordinatorResult result)
    {
        if (groups.Find(request.GroupId) is not { } group)
            return ErrorCode.UnknownMemberId;
        ErrorCode error = group.Validate(request.MemberId, request.GroupInstanceId);
        if (error != ErrorCode.None)
            return error;
        if (!group.IsCurrent(request.MemberId, request.GenerationId))
            return ErrorCode.IllegalGeneration;

        rebalance.RenewSession(group, group.Find(request.MemberId)!, result);
        return group.State == ClassicGroupState.PreparingRebalance ? ErrorCode.RebalanceInProgress : ErrorCode.None;
    }
}
