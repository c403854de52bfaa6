using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Requests;
using Moldau.Coordinators.Groups;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>ShareGroupHeartbeat (key 76, v1): joins and leaves a share group, and returns the partitions of a member (KIP-932).</summary>
/// <remarks>
/// Errors: UNSUPPORTED_VERSION (share groups are disabled), INVALID_REQUEST, GROUP_ID_NOT_FOUND (also for a group of another type),
/// GROUP_MAX_SIZE_REACHED, UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH, NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS,
/// COORDINATOR_NOT_AVAILABLE, GROUP_AUTHORIZATION_FAILED, TOPIC_AUTHORIZATION_FAILED.
/// </remarks>
internal sealed class ShareGroupHeartbeatHandler(GroupCoordinator coordinator, ServedProtocols protocols)
    : ApiHandler<ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse>(ApiKey.ShareGroupHeartbeat, 1, 1)
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        ShareGroupHeartbeatRequest request = context.Request;
        ApiError error = Check(context);
        if (error.IsFailure)
        {
            (context.Response.ErrorCode, context.Response.ErrorMessage) = ((short)error.Code, error.Message);
            return;
        }

        RequestOrigin origin = RequestOriginFactory.OfHeartbeat(context, request.MemberId, request.MemberEpoch);
        ShareGroupHeartbeatResponse answer = await coordinator.Shards.ExecuteAsync(
            request.GroupId,
            (shard, now, token) => shard.Share.Heartbeat(now, request, origin, token),
            static failure => new ShareGroupHeartbeatResponse { ErrorCode = (short)failure }
        );
        context.Connection.RoundTrip.HeartbeatAnswered(answer.MemberId, request.MemberEpoch, answer.MemberEpoch);
        context.Answer(answer);
    }

    private ApiError Check(Context context)
    {
        ShareGroupHeartbeatRequest request = context.Request;
        // Without a message, as in Kafka: clients say themselves what the error means.
        if (protocols.ShareRefusal is not ErrorCode.None and var unserved)
            return new ApiError(unserved);
        ErrorCode refusal = context.Check(ResourceType.Group, request.GroupId);
        if (refusal != ErrorCode.None)
            return ApiError.Refused(refusal, Key, request.GroupId);
        string? hidden = request.SubscribedTopicNames?.FirstOrDefault(name => context.Check(ResourceType.Topic, name) != ErrorCode.None);
        if (hidden is not null)
            return ApiError.Refused(ErrorCode.TopicAuthorizationFailed, Key, hidden);
        string? objection = RequestChecks.ShareGroupHeartbeat(request);
        return objection is null ? ApiError.None : new ApiError(ErrorCode.InvalidRequest, objection);
    }
}
