using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Requests;
using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Groups.Classic;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>JoinGroup (key 11, v0-9): a client joins a group, and is answered when the next generation begins.</summary>
/// <remarks>
/// v1 rebalance timeout; v4 new members join again with the id that they are given (KIP-394); v5 static members (KIP-345); v7 protocol type
/// (KIP-559); v8 a reason; v9 a restarted static leader does not assign again (KIP-814). Errors: INVALID_GROUP_ID, INVALID_SESSION_TIMEOUT,
/// UNKNOWN_MEMBER_ID, MEMBER_ID_REQUIRED, FENCED_INSTANCE_ID, INCONSISTENT_GROUP_PROTOCOL, GROUP_MAX_SIZE_REACHED, REBALANCE_IN_PROGRESS,
/// NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, GROUP_AUTHORIZATION_FAILED, and COORDINATOR_NOT_AVAILABLE when the group cannot be
/// written.
/// </remarks>
internal sealed class JoinGroupHandler(GroupCoordinator coordinator)
    : ApiHandler<JoinGroupRequest, JoinGroupResponse>(ApiKey.JoinGroup, 0, 9)
{
    private const short NullProtocolNameSince = 7;

    protected internal override async ValueTask HandleAsync(Context context)
    {
        JoinGroupRequest request = context.Request;
        string memberId = request.MemberId;
        ErrorCode refusal = context.Check(ResourceType.Group, request.GroupId);
        if (refusal == ErrorCode.None)
            refusal = RequestChecks.JoinGroup(request, coordinator.Config);
        JoinGroupResponse answer =
            refusal != ErrorCode.None ? JoinGroupReplies.Refused(memberId, refusal) : await ExecuteAsync(context, request, memberId);

        if (context.Version < NullProtocolNameSince)
            answer.ProtocolName ??= "";
        context.Answer(answer);
    }

    private Task<JoinGroupResponse> ExecuteAsync(RequestContext context, JoinGroupRequest request, string memberId)
    {
        RequestOrigin origin = RequestOriginFactory.Of(context);
        string suffix = coordinator.NewMemberIdSuffix();
        return coordinator.Shards.ExecuteAsync(
            request.GroupId,
            (shard, now, token) => shard.Classic.JoinGroup(now, request, origin, suffix, token),
            error => JoinGroupReplies.Refused(memberId, error)
        );
    }
}
