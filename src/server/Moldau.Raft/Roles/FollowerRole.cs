namespace Moldau.Raft.Roles;

/// <summary>A replica that fetches from the leader. Without successful fetches it starts an election.</summary>
internal sealed class FollowerRole(int epoch, VoterNode leader, ReplicaKey? voted, long fetchDeadlineMs, long reportMs)
    : Role(RaftRole.Follower, epoch)
{
    private long deadlineMs = fetchDeadlineMs;
    private bool hasLeaderEnded;

    /// <summary>Gets the leader and its endpoints.</summary>
    public VoterNode Leader { get; } = leader;

    /// <summary>Gets whether a fetch was successful in this epoch, which shows that the leader is alive.</summary>
    public bool HasFetched { get; private set; }

    /// <summary>Gets or sets whether the leader has accepted the log as a prefix of its own.</summary>
    public bool IsMatched { get; set; }

    /// <summary>Gets or sets the snapshot being fetched and the number of bytes received.</summary>
    public (OffsetAndEpoch Id, long Position)? Snapshot { get; set; }

    /// <summary>Gets or sets when the replica next compares its entry in the voter set with its configuration.</summary>
    public long ReportMs { get; set; } = reportMs;

    /// <summary>Gets or sets whether the leader of this epoch knows the directory and the endpoints of this replica.</summary>
    public bool HasReported { get; set; }

    public override int LeaderId => Leader.Id;

    public override ReplicaKey? Voted { get; } = voted;

    public override long DeadlineMs => deadlineMs;

    /// <summary>Called after a successful response of the leader.</summary>
    public void LeaderAnswered(long nextDeadlineMs)
    {
        // The resignation comes on another connection, and may overtake the last response.
        if (hasLeaderEnded)
            return;
        HasFetched = true;
        deadlineMs = nextDeadlineMs;
    }

    /// <summary>
    /// Called when the leader resigns. Sets the time of the next election, and grants pre-votes from now on: otherwise the first candidate
    /// would follow the former leader for another fetch timeout.
    /// </summary>
    public void LeaderEnds(long electionMs)
    {
        (hasLeaderEnded, HasFetched) = (true, false);
        deadlineMs = electionMs;
    }

    /// <summary>
    /// Called when the leader seems to have crashed. Brings the election forward and grants pre-votes, until the leader answers again.
    /// </summary>
    public void SuspectLeader(long electionMs) => (HasFetched, deadlineMs) = (false, Math.Min(deadlineMs, electionMs));

    public override void Postpone(long ms) => deadlineMs += ms;

    // Before the first successful fetch the leader may be gone. If all voters then refused pre-votes, no leader could be elected (KIP-996).
    public override bool Grants(ReplicaKey candidate, bool isUpToDate, bool preVote) =>
        preVote ? isUpToDate && !HasFetched : GrantsOnce(candidate, isUpToDate);
}
