using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>LeaveGroup (key 13, v0-5): members leave a classic group, or an administrator removes them.</summary>
/// <remarks>
/// Up to v2 one member, with its error at the top of the response; v3 several members, also by instance id (KIP-345); v5 a reason. Errors:
/// INVALID_GROUP_ID, UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID, NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE,
/// GROUP_AUTHORIZATION_FAILED.
/// </remarks>
internal sealed class LeaveGroupHandler(GroupCoordinator coordinator)
    : ApiHandler<LeaveGroupRequest, LeaveGroupResponse>(ApiKey.LeaveGroup, 0, 5)
{
    private const short SeveralMembersSince = 3;

    protected internal override async ValueTask HandleAsync(Context context)
    {
        LeaveGroupRequest request = context.Version < SeveralMembersSince ? Single(context.Request) : context.Request;
        ErrorCode refusal = context.CheckGroup(request.GroupId);
        LeaveGroupResponse answer =
            refusal != ErrorCode.None
                ? Refused(refusal)
                : await coordinator.Shards.ExecuteAsync(
                    request.GroupId,
                    (shard, now, token) => shard.Classic.LeaveGroup(now, request, token),
                    Refused
                );

        LeaveGroupResponse response = context.Response;
        response.ErrorCode = answer.ErrorCode;
        if (context.Version >= SeveralMembersSince)
            response.Members.AddRange(answer.Members);
        else if (answer.ErrorCode == (short)ErrorCode.None && answer.Members.Count > 0)
            response.ErrorCode = answer.Members[0].ErrorCode;
    }

    private static LeaveGroupRequest Single(LeaveGroupRequest request) =>
        new() { GroupId = request.GroupId, Members = [new LeaveGroupRequest.MemberIdentity { MemberId = request.MemberId }] };

    private static LeaveGroupResponse Refused(ErrorCode error) => new() { ErrorCode = (short)error };
}
