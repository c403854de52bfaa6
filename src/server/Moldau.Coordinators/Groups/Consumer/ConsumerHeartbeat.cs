using Moldau.Coordinators.Runtime;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Consumer;

/// <summary>Represents a ConsumerGroupHeartbeat. The message is recycled when it has been answered, and must not be kept.</summary>
internal sealed class ConsumerHeartbeat(
    ConsumerGroupHeartbeatRequest request,
    RequestOrigin origin,
    IClientPermissions client,
    string newMemberId,
    ReplyToken token
)
{
    public ConsumerGroupHeartbeatRequest Request { get; } = request;

    public RequestOrigin Origin { get; } = origin;

    public IClientPermissions Client { get; } = client;

    public ReplyToken Token { get; } = token;

    /// <summary>Gets the member id. Clients with version 0 get one from the coordinator.</summary>
    public string MemberId { get; } = request.MemberId.Length > 0 ? request.MemberId : newMemberId;

    /// <summary>Gets whether the member joins, or joins again after an error.</summary>
    public bool Joins { get; } = request.MemberEpoch == 0;

    /// <summary>Gets the partitions that the member says it has; null if it does not say.</summary>
    public IReadOnlySet<TopicIdPartition>? Owned { get; } =
        request
            .TopicPartitions?.SelectMany(static topic =>
                topic.Partitions.Select(partition => new TopicIdPartition(topic.TopicId, partition))
            )
            .ToHashSet();

    /// <summary>Gets whether the member has sent everything, and not only what has changed. Its answer has the assignment then.</summary>
    public bool IsComplete { get; } =
        request.MemberEpoch == 0
        || (
            request is { RebalanceTimeoutMs: >= 0, TopicPartitions: not null }
            && (request.SubscribedTopicNames is not null || request.SubscribedTopicRegex is not null)
        );

    /// <summary>Gets whether the answer has the assignment although it has not changed.</summary>
    public bool NeedsAssignment => IsComplete || Origin.MayHaveLostResponse;
}
