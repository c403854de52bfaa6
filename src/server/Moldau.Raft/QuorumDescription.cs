using Moldau.Raft.Roles;

namespace Moldau.Raft;

/// <summary>The state of a replica as known to the leader.</summary>
/// <param name="Key">The replica.</param>
/// <param name="IsVoter">Whether the replica is a voter, not an observer.</param>
/// <param name="LogEndOffset">The end of its log; -1 if it is unknown.</param>
/// <param name="LastFetchMs">Time of its last fetch; -1 for none. For the leader itself, the current time.</param>
/// <param name="LastCaughtUpMs">The last time at which it had all records; -1 for never. For the leader itself, the current time.</param>
public readonly record struct ReplicaStatus(ReplicaKey Key, bool IsVoter, long LogEndOffset, long LastFetchMs, long LastCaughtUpMs);

/// <summary>Creates the content of DescribeQuorum responses.</summary>
internal static class QuorumDescription
{
    /// <summary>Observers without a fetch for this time are omitted, as in Kafka.</summary>
    private const long ObserverTimeoutMs = 300_000;

    public static IReadOnlyList<ReplicaStatus> Of(LeaderRole leader, Quorum quorum, long nowMs)
    {
        List<ReplicaStatus> result = [];
        foreach (VoterNode voter in quorum.Voters.Current.Nodes)
        {
            result.Add(
                voter.Is(quorum.Local)
                    ? new ReplicaStatus(quorum.Local, true, quorum.Log.EndOffset, nowMs, nowMs)
                    : Status(leader.Progress.Of(voter.Key)!, isVoter: true)
            );
        }

        result.AddRange(
            leader
                .Progress.Observers.Where(observer => nowMs - observer.LastFetchMs < ObserverTimeoutMs)
                .Select(observer => Status(observer, isVoter: false))
        );
        return result;
    }

    private static ReplicaStatus Status(ReplicaProgress replica, bool isVoter) =>
        new(replica.Key, isVoter, replica.EndOffset, replica.LastFetchMs, replica.LastCaughtUpMs);
}
