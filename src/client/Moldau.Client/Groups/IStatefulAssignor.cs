using Moldau.Protocol;

namespace Moldau.Client.Groups;

/// <summary>
/// Assigns partitions by data that the members send, such as the state on their disks, and sends data back to each of them (the user data
/// of the classic protocol). Each consumer needs an instance of its own.
/// </summary>
public interface IStatefulAssignor : IPartitionAssignor
{
    /// <summary>
    /// Returns the data of this member, which the leader gets in <see cref="GroupMember.UserData"/>. Called within a poll, before each
    /// rebalance.
    /// </summary>
    ReadOnlyMemory<byte> GetUserData();

    /// <summary>
    /// Computes an assignment, instead of <see cref="IPartitionAssignor.Assign"/>. Called in the background, on the leader only, whose next
    /// poll throws its exception. The whole group waits for it.
    /// </summary>
    /// <param name="partitions">The number of partitions of each existing topic.</param>
    /// <param name="members">The members of the group, in any order.</param>
    /// <param name="cancellation">Is cancelled when the consumer leaves the group.</param>
    /// <returns>The assignment of each member, by member id.</returns>
    ValueTask<IReadOnlyDictionary<string, MemberAssignment>> AssignAsync(
        IReadOnlyDictionary<string, int> partitions,
        IReadOnlyList<GroupMember> members,
        CancellationToken cancellation
    );

    /// <summary>
    /// Receives the whole assignment of this member. Called within a poll, after each rebalance and before the rebalance listener. A static
    /// member that has restarted gets the assignment that was computed for its predecessor.
    /// </summary>
    void OnAssigned(MemberAssignment assignment);

#pragma warning disable CA1033 // Implementations have AssignAsync instead.
    /// <inheritdoc/>
    IReadOnlyDictionary<string, List<TopicPartition>> IPartitionAssignor.Assign(
        IReadOnlyDictionary<string, int> partitions,
        IReadOnlyList<GroupMember> members
    ) => throw new NotSupportedException($"the assignor '{Name}' has data for the members: call {nameof(AssignAsync)}");
#pragma warning restore CA1033
}

/// <summary>Represents what an <see cref="IStatefulAssignor"/> gives to a member.</summary>
/// <param name="Partitions">The partitions.</param>
/// <param name="UserData">The data for the assignor of the member; empty for none.</param>
public sealed record MemberAssignment(IReadOnlyList<TopicPartition> Partitions, ReadOnlyMemory<byte> UserData = default);
