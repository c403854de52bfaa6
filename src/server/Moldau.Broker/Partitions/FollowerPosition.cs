using Moldau.Protocol;

namespace Moldau.Broker.Partitions;

/// <summary>Represents from where a follower continues to fetch.</summary>
/// <param name="Leader">The leader.</param>
/// <param name="LeaderEpoch">The epoch of the leader.</param>
/// <param name="LogStart">The start of this node's log.</param>
/// <param name="LogEnd">The end of this node's log.</param>
/// <param name="LastEpoch">The epoch of the last record in this node's log; <see cref="LeaderEpoch.None"/> if there is none.</param>
internal readonly record struct FollowerPosition(
    BrokerId Leader,
    LeaderEpoch LeaderEpoch,
    Offset LogStart,
    Offset LogEnd,
    LeaderEpoch LastEpoch
);
