using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Heartbeat (key 12, v0-4): renews the session of a member of a classic group, and returns whether it has to join again.
/// </summary>
/// <remarks>
/// v3 static members (KIP-345). Errors: INVALID_GROUP_ID, UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID, ILLEGAL_GENERATION, REBALANCE_IN_PROGRESS,
/// NOT_COORDINATOR, GROUP_AUTHORIZATION_FAILED. As in Kafka, every heartbeat succeeds while the group is being loaded: sessions begin
/// afterwards.
/// </remarks>
internal sealed class HeartbeatHandler(GroupCoordinator coordinator)
    : ApiHandler<HeartbeatRequest, HeartbeatResponse>(ApiKey.Heartbeat, 0, 4)
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        HeartbeatRequest request = context.Request;
        ErrorCode refusal = context.CheckGroup(request.GroupId);
        HeartbeatResponse answer =
            refusal != ErrorCode.None
                ? Refused(refusal)
                : await coordinator.Shards.ExecuteAsync(
                    request.GroupId,
                    (shard, now, token) => shard.Classic.Heartbeat(now, request, token),
                    Refused
                );
        context.Response.ErrorCode = answer.ErrorCode;
    }

    private static HeartbeatResponse Refused(ErrorCode error) =>
        new() { ErrorCode = (short)(error == ErrorCode.CoordinatorLoadInProgress ? ErrorCode.None : error) };
}
