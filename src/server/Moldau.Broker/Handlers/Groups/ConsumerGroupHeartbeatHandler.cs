using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Requests;
using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>
/// ConsumerGroupHeartbeat (key 68, v0-1): a member of a consumer group joins, stays alive, gets its partitions or leaves (KIP-848).
/// </summary>
/// <remarks>
/// v1 regular expressions, and member ids that clients choose (KIP-1082). Errors: INVALID_REQUEST, GROUP_ID_NOT_FOUND, UNKNOWN_MEMBER_ID,
/// FENCED_MEMBER_EPOCH, FENCED_INSTANCE_ID, UNRELEASED_INSTANCE_ID, UNSUPPORTED_ASSIGNOR, GROUP_MAX_SIZE_REACHED,
/// INVALID_REGULAR_EXPRESSION, UNSUPPORTED_VERSION if the cluster does not have the protocol, NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS,
/// COORDINATOR_NOT_AVAILABLE, GROUP_AUTHORIZATION_FAILED, TOPIC_AUTHORIZATION_FAILED.
/// </remarks>
internal sealed class ConsumerGroupHeartbeatHandler(GroupCoordinator coordinator, ServedProtocols protocols)
    : ApiHandler<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(ApiKey.ConsumerGroupHeartbeat, 0, 1)
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        ErrorCode refusal = protocols.ConsumerRefusal is not ErrorCode.None and var unserved ? unserved : Check(context);
        ConsumerGroupHeartbeatResponse answer =
            refusal != ErrorCode.None
                ? Refused(refusal)
                : RequestChecks.ConsumerGroupHeartbeat(context.Request, context.Version, coordinator.Config.Consumers)
                    ?? await ExecuteAsync(context);

        if (answer.ErrorCode == (short)ErrorCode.None)
            context.Connection.HasConsumerHeartbeat = true;
        context.Connection.RoundTrip.HeartbeatAnswered(answer.MemberId, context.Request.MemberEpoch, answer.MemberEpoch);
        context.Answer(answer);
    }

    // Clients may not learn from an assignment that a topic exists.
    private static ErrorCode Check(Context context)
    {
        ErrorCode refusal = context.Check(ResourceType.Group, context.Request.GroupId);
        foreach (string topic in context.Request.SubscribedTopicNames ?? [])
        {
            if (refusal == ErrorCode.None)
                refusal = context.Check(ResourceType.Topic, topic);
        }

        return refusal;
    }

    private static ConsumerGroupHeartbeatResponse Refused(ErrorCode error) => new() { ErrorCode = (short)error };

    private Task<ConsumerGroupHeartbeatResponse> ExecuteAsync(Context context)
    {
        ConsumerGroupHeartbeatRequest request = context.Request;
        // Tools that send bare requests, each on a new connection, name no software and get Kafka's responses.
        bool isConnectionNew = context.Connection is { HasSoftwareName: true, HasConsumerHeartbeat: false };
        RequestOrigin origin = RequestOriginFactory.OfHeartbeat(context, request.MemberId, request.MemberEpoch) with
        {
            MayHaveLostResponse = isConnectionNew,
        };
        var client = new TopicVisibility(context.Access with { IsQuiet = true });
        string newMemberId = request.MemberId.Length > 0 ? "" : coordinator.NewMemberId();
        return coordinator.Shards.ExecuteAsync(
            request.GroupId,
            (shard, now, token) => shard.Consumer.ConsumerGroupHeartbeat(now, request, origin, client, newMemberId, token),
            Refused
        );
    }

    private sealed class TopicVisibility(Access access) : IClientPermissions
    {
        public bool MayDescribe(string topic) => access.Allows(AclOperation.Describe, ResourceType.Topic, topic);
    }
}
