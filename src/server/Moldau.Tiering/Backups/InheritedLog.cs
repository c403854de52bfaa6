using Moldau.Protocol;

namespace Moldau.Tiering.Backups;

/// <summary>
/// Represents a partition as a take-over has restored it. Descriptions of earlier epochs are those of the replaced cluster.
/// </summary>
/// <param name="TopicId">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="LeaderEpoch">The first leader epoch in the new cluster.</param>
/// <param name="IsDamaged">Whether the take-over could not read all that the description names.</param>
public sealed record InheritedLog(Uuid TopicId, int Partition, int LeaderEpoch, bool IsDamaged);
