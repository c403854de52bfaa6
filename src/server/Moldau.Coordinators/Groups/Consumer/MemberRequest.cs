using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Groups.Consumer;

/// <summary>
/// Represents a request that moves a member towards its target assignment: a heartbeat, or a JoinGroup of a member with the classic protocol.
/// It is answered at once, or when the computation ends that it has started.
/// </summary>
internal sealed class MemberRequest : WaitingRequest
{
    /// <summary>Gets the partitions that the member says it has; null if it does not say.</summary>
    public IReadOnlySet<TopicIdPartition>? Owned { get; init; }

    /// <summary>Gets whether the member has changed its subscription, so that it may have partitions of topics that it left.</summary>
    public bool IsSubscriptionChanged { get; init; }

    /// <summary>Gets what creates the answer from the member's new assignment.</summary>
    public required Func<ConsumerGroup, ConsumerMember, CoordinatorResult, object> Answer { get; init; }
}
