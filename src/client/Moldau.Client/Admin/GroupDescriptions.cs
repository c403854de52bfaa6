using Moldau.Protocol;

namespace Moldau.Client.Admin;

/// <summary>Represents a group in a list.</summary>
/// <param name="Id">The name of the group.</param>
/// <param name="ProtocolType"><c>consumer</c> for consumers, <c>share</c> and <c>streams</c> for groups of these types; empty for a group that
/// has committed offsets but never had members.</param>
/// <param name="State">The state, for example Stable or Empty; empty if the broker does not return it.</param>
/// <param name="Type"><c>classic</c>, <c>consumer</c>, <c>share</c> or <c>streams</c>; empty if the broker does not return it.</param>
/// <param name="Coordinator">The node id of the coordinator.</param>
public sealed record GroupListing(string Id, string ProtocolType, string State, string Type, int Coordinator);

/// <summary>Represents a group with its members.</summary>
/// <param name="Id">The name of the group.</param>
/// <param name="Error"><see cref="ErrorCode.None"/>, or the reason why there is no description.</param>
/// <param name="State">The state, for example Stable, Empty or Dead.</param>
/// <param name="ProtocolType"><c>consumer</c> for consumers.</param>
/// <param name="Protocol">The name of the assignor that the group uses.</param>
/// <param name="Coordinator">The node id of the coordinator.</param>
/// <param name="Members">The members.</param>
public sealed record GroupDescription(
    string Id,
    ErrorCode Error,
    string State,
    string ProtocolType,
    string Protocol,
    int Coordinator,
    IReadOnlyList<MemberDescription> Members
)
{
    /// <summary>Throws if the call has failed for the group.</summary>
    /// <exception cref="KafkaException">The call has failed.</exception>
    public void ThrowIfFailed()
    {
        if (Error != ErrorCode.None)
            throw KafkaException.Of(Error, $"group '{Id}'");
    }

    /// <summary>Gets the type: <c>classic</c>, <c>consumer</c>, <c>share</c> or <c>streams</c>.</summary>
    public string Type { get; init; } = "";
}

/// <summary>Represents a member of a group.</summary>
/// <param name="Id">The member id, which the coordinator has assigned.</param>
/// <param name="InstanceId">The group.instance.id of a static member; otherwise null.</param>
/// <param name="ClientId">The client.id of the member.</param>
/// <param name="Host">The address from which the member connects.</param>
/// <param name="Assignment">The assigned partitions; empty if the group does not consist of consumers or share consumers.</param>
public sealed record MemberDescription(
    string Id,
    string? InstanceId,
    string ClientId,
    string Host,
    IReadOnlyList<TopicPartition> Assignment
)
{
    /// <summary>Gets the member epoch; -1 in a classic group.</summary>
    public int Epoch { get; init; } = -1;

    /// <summary>Gets the tasks of a member of a streams group.</summary>
    public IReadOnlyList<StreamsTask> Tasks { get; init; } = [];

    /// <summary>Gets the topics to which the member subscribes by name; empty in a streams group, and while a classic one rebalances.</summary>
    internal IReadOnlyList<string> Subscription { get; init; } = [];
}

/// <summary>Represents a committed offset.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The offset of the next record to read; -1 if none is committed.</param>
/// <param name="LeaderEpoch">The leader epoch of the last record that was read; -1 if unknown.</param>
/// <param name="Metadata">The text that was committed with the offset.</param>
/// <param name="Error"><see cref="ErrorCode.None"/>, or the error for this partition.</param>
public sealed record CommittedOffset(
    TopicPartition Partition,
    long Offset,
    int LeaderEpoch = -1,
    string? Metadata = null,
    ErrorCode Error = ErrorCode.None
)
{
    /// <summary>Throws if the call has failed for the partition.</summary>
    /// <exception cref="KafkaException">The call has failed.</exception>
    public void ThrowIfFailed()
    {
        if (Error != ErrorCode.None)
            throw KafkaException.Of(Error, Partition.ToString());
    }
}
