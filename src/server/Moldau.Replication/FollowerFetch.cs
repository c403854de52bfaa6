using Moldau.Protocol;

namespace Moldau.Replication;

/// <summary>Represents a successful fetch of a follower.</summary>
/// <param name="Follower">The follower.</param>
/// <param name="Offset">The fetch offset: the follower has every record below it.</param>
/// <param name="LogStart">The start of the follower's log; -1 if the request does not contain it.</param>
/// <param name="LeaderEnd">The end of the leader's log before the fetch was read.</param>
/// <param name="BrokerEpoch">The follower's broker epoch; -1 if the request does not contain it.</param>
public readonly record struct FollowerFetch(BrokerId Follower, Offset Offset, Offset LogStart, Offset LeaderEnd, long BrokerEpoch);

/// <summary>Represents the effect of a follower's fetch on the leader.</summary>
/// <param name="Error">NONE, or the error with which the fetch is refused.</param>
/// <param name="HasAdvanced">Whether the high watermark has advanced.</param>
/// <param name="HasNewLogStart">Whether the start of the follower's log has changed.</param>
/// <param name="HasEndedIdle">Whether the fetch has replaced one that a session repeats, so that the session must read again.</param>
/// <param name="Change">The change of the ISR to request; null if there is none.</param>
public readonly record struct FollowerFetchResult(
    ErrorCode Error,
    bool HasAdvanced,
    bool HasNewLogStart,
    bool HasEndedIdle,
    IsrChange? Change
)
{
    internal static readonly FollowerFetchResult Refused = new(ErrorCode.NotLeaderOrFollower, false, false, false, null);
}
