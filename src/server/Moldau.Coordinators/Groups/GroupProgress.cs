using Moldau.Protocol;

namespace Moldau.Coordinators.Groups;

/// <summary>Represents how far a group has come.</summary>
/// <param name="GroupId">The group.</param>
/// <param name="Type">The type, as in ListGroups.</param>
/// <param name="State">The state, as in ListGroups.</param>
/// <param name="Offsets">The committed offsets. One of an earlier topic of the same name has another topic id; zero if the id is
/// unknown.</param>
/// <param name="Assigned">The partitions that are assigned to members. Some may not exist. Empty for a share group.</param>
public sealed record GroupProgress(
    string GroupId,
    string Type,
    string State,
    IReadOnlyList<(TopicPartition Partition, Uuid TopicId, long Offset)> Offsets,
    IReadOnlyList<TopicPartition> Assigned
);
