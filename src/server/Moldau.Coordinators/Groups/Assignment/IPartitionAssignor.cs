using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Groups.Assignment;

/// <summary>
/// Distributes partitions among the members of a group. Pure and deterministic: the result depends only on the arguments, whose order does
/// not matter. Runs on another thread than the shard.
/// </summary>
internal interface IPartitionAssignor
{
    /// <summary>Gets the name by which members and the configuration choose the assignor.</summary>
    string Name { get; }

    /// <summary>Returns the partitions of each member by topic, in ascending order. Members without partitions have an empty entry.</summary>
    /// <param name="members">The members, with what they subscribe to and have at present.</param>
    /// <param name="cluster">The topics, with their partitions and racks.</param>
    IReadOnlyDictionary<string, IReadOnlyDictionary<Uuid, int[]>> Assign(IReadOnlyList<AssignedMember> members, IClusterView cluster);
}

/// <summary>Represents a member for an assignment.</summary>
/// <param name="Id">The member id.</param>
/// <param name="InstanceId">The instance id of a static member (KIP-345), or null.</param>
/// <param name="Rack">The rack of the member, or null.</param>
/// <param name="Topics">The ids of the topics that it subscribes to, which exist.</param>
/// <param name="Current">Its partitions in the last assignment, by topic.</param>
internal sealed record AssignedMember(
    string Id,
    string? InstanceId,
    string? Rack,
    IReadOnlySet<Uuid> Topics,
    IReadOnlyDictionary<Uuid, int[]> Current
);
