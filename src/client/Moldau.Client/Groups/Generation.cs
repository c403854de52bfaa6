using Moldau.Protocol;

namespace Moldau.Client.Groups;

/// <summary>Represents the membership of a consumer in one generation of its group.</summary>
/// <param name="Id">The generation; -1 if the consumer is not a member.</param>
/// <param name="MemberId">The member id from the coordinator; empty before the first one.</param>
/// <param name="Protocol">The name of the assignor that all members support.</param>
internal sealed record Generation(int Id, string MemberId, string Protocol)
{
    public static readonly Generation None = new(-1, "", "");
}

/// <summary>Represents a member of a group that commits offsets with a transaction (KIP-447).</summary>
/// <param name="Group">The name of the group.</param>
/// <param name="Generation">The generation; <see cref="Generation.None"/> for a consumer that is not subscribed.</param>
/// <param name="InstanceId">The name of a static member; null for a dynamic one.</param>
internal sealed record CommittingMember(string Group, Generation Generation, string? InstanceId);

/// <summary>Represents what a member tells the leader in a rebalance.</summary>
/// <param name="Topics">The subscribed topics.</param>
/// <param name="Owned">The partitions that the member keeps during the rebalance.</param>
/// <param name="UserData">The data of its stateful assignors, by their names.</param>
internal sealed record JoinOffer(
    IReadOnlyCollection<string> Topics,
    IReadOnlyCollection<TopicPartition> Owned,
    IReadOnlyDictionary<string, byte[]> UserData
);

/// <summary>Represents the result of a rebalance for one member.</summary>
/// <param name="Generation">The new generation.</param>
/// <param name="Assignment">The assigned partitions, and the data of the assignor.</param>
/// <param name="PartitionCounts">The partition counts on which the assignment is based, if the member is the leader; otherwise null.
/// Includes the topics of all members, with 0 for a topic that does not exist.</param>
internal sealed record JoinResult(Generation Generation, MemberAssignment Assignment, IReadOnlyDictionary<string, int>? PartitionCounts)
{
    /// <summary>Gets when SyncGroup was sent, which renews the session, as a timestamp of the clock.</summary>
    public long SyncedAt { get; init; }

    /// <summary>Gets whether this member has computed the assignment.</summary>
    public bool IsComputed { get; init; }
}
