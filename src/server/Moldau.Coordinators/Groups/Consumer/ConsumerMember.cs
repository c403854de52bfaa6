using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Consumer;

/// <summary>Represents a member of a consumer group: what it has told of itself, and its partitions. Immutable.</summary>
internal sealed class ConsumerMember(string id, ConsumerGroupMemberMetadataValue metadata, MemberAssignment assignment)
{
    public string Id { get; } = id;

    /// <summary>Gets the value of the member's record, which must not be changed.</summary>
    public ConsumerGroupMemberMetadataValue Metadata { get; } = metadata;

    public MemberAssignment Assignment { get; } = assignment;

    public string? InstanceId => Metadata.InstanceId;

    public NamedMember Named => new(Id, InstanceId, Metadata.ClientId, Metadata.ClientHost);

    /// <summary>Gets the regular expression that the member subscribes to, or null.</summary>
    public string? Regex => string.IsNullOrEmpty(Metadata.SubscribedTopicRegex) ? null : Metadata.SubscribedTopicRegex;

    /// <summary>Gets whether the member sends JoinGroup and Heartbeat of the classic protocol.</summary>
    public bool UsesClassicProtocol => Metadata.ClassicMemberMetadata is not null;

    /// <summary>Gets whether a static member has left for a while, and keeps its partitions until its session ends.</summary>
    public bool IsAway => Assignment.Epoch == MemberAssignment.AwayEpoch;
}
