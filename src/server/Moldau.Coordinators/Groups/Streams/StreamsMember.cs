using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Streams;

/// <summary>
/// Represents a member of a streams group, which is a thread of an application: what it has told of itself, and its tasks. Immutable.
/// </summary>
internal sealed class StreamsMember(string id, StreamsGroupMemberMetadataValue metadata, TaskHoldings tasks)
{
    public string Id { get; } = id;

    /// <summary>Gets the value of the member's record, which must not be changed.</summary>
    public StreamsGroupMemberMetadataValue Metadata { get; } = metadata;

    public TaskHoldings Tasks { get; } = tasks;

    public string? InstanceId => Metadata.InstanceId;

    public NamedMember Named => new(Id, InstanceId, Metadata.ClientId, Metadata.ClientHost);

    /// <summary>Gets the process of the member, whose threads share their state: it never has the same task twice.</summary>
    public string ProcessId => Metadata.ProcessId;

    /// <summary>Gets whether a static member has left for a while, and keeps its tasks until its session ends.</summary>
    public bool IsAway => Tasks.Epoch == TaskHoldings.AwayEpoch;
}
