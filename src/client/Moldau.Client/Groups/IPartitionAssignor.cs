using Moldau.Protocol;

namespace Moldau.Client.Groups;

/// <summary>
/// Assigns the partitions of a group's topics to its members. The member that the coordinator has chosen as the leader calls it.
/// Implementations are stateless, unless they are an <see cref="IStatefulAssignor"/>.
/// </summary>
public interface IPartitionAssignor
{
    /// <summary>Gets the name, by which the coordinator chooses an assignor that all members support.</summary>
    string Name { get; }

    /// <summary>
    /// Gets whether members keep their partitions during a rebalance (KIP-429). This takes effect if all assignors of a consumer are
    /// cooperative.
    /// </summary>
    bool IsCooperative { get; }

    /// <summary>Computes an assignment.</summary>
    /// <param name="partitions">The number of partitions of each existing topic.</param>
    /// <param name="members">The members of the group, in any order.</param>
    /// <returns>The partitions of each member, by member id.</returns>
    IReadOnlyDictionary<string, List<TopicPartition>> Assign(
        IReadOnlyDictionary<string, int> partitions,
        IReadOnlyList<GroupMember> members
    );
}

/// <summary>Represents a member of a group, for an <see cref="IPartitionAssignor"/>.</summary>
/// <param name="Id">The member id, which the coordinator has assigned.</param>
/// <param name="InstanceId">The <see cref="Consuming.ConsumerOptions.GroupInstanceId"/> of a static member; otherwise null.</param>
/// <param name="Topics">The subscribed topics.</param>
/// <param name="Owned">The partitions that the member owns at present.</param>
/// <param name="Generation">The generation in which the member got these partitions; -1 if unknown.</param>
public sealed record GroupMember(
    string Id,
    string? InstanceId,
    IReadOnlyList<string> Topics,
    IReadOnlyList<TopicPartition> Owned,
    int Generation
)
{
    /// <summary>Gets the data from <see cref="IStatefulAssignor.GetUserData"/> of the member; empty if it has sent none.</summary>
    public ReadOnlyMemory<byte> UserData { get; init; }

    // Static members come first and are ordered by their instance id, which survives a restart, so that a restart does not change the
    // assignment.
    internal static int Compare(GroupMember left, GroupMember right) =>
        (left.InstanceId, right.InstanceId) switch
        {
            ({ } one, { } other) => string.CompareOrdinal(one, other),
            ({ }, null) => -1,
            (null, { }) => 1,
            _ => string.CompareOrdinal(left.Id, right.Id),
        };

    internal static int Compare(TopicPartition left, TopicPartition right)
    {
        int topic = string.CompareOrdinal(left.Topic, right.Topic);
        return topic != 0 ? topic : left.Partition.CompareTo(right.Partition);
    }

    internal static List<GroupMember> Sorted(IReadOnlyList<GroupMember> members)
    {
        List<GroupMember> sorted = [.. members];
        sorted.Sort(Compare);
        return sorted;
    }
}
