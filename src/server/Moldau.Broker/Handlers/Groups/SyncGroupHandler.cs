using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Requests;
using Moldau.Coordinators.Groups;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>
/// SyncGroup (key 14, v0-5): the leader sends the assignment of a generation, and members get their parts when it is committed.
/// </summary>
/// <remarks>
/// v3 static members (KIP-345); v5 protocol type and name (KIP-559). Errors: INVALID_GROUP_ID, UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID,
/// ILLEGAL_GENERATION, INCONSISTENT_GROUP_PROTOCOL, REBALANCE_IN_PROGRESS, NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS,
/// COORDINATOR_NOT_AVAILABLE, GROUP_AUTHORIZATION_FAILED.
/// </remarks>
internal sealed class SyncGroupHandler(GroupCoordinator coordinator)
    : ApiHandler<SyncGroupRequest, SyncGroupResponse>(ApiKey.SyncGroup, 0, 5)
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        SyncGroupRequest request = context.Request;
        ErrorCode refusal = context.Check(ResourceType.Group, request.GroupId);
        if (refusal == ErrorCode.None)
            refusal = RequestChecks.SyncGroup(request, context.Version);
        SyncGroupResponse answer =
            refusal != ErrorCode.None
                ? Refused(refusal)
                : await coordinator.Shards.ExecuteAsync(
                    request.GroupId,
                    (shard, now, token) => shard.Classic.SyncGroup(now, request, token),
                    Refused
                );

        context.Answer(answer);
    }

    private static SyncGroupResponse Refused(ErrorCode error) => new() { ErrorCode = (short)error };
}
