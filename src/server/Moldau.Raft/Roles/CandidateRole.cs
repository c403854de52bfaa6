namespace Moldau.Raft.Roles;

/// <summary>A replica that has started an election and voted for itself.</summary>
internal sealed class CandidateRole(int epoch, ReplicaKey local, VoteTally tally, int retries, long electionDeadlineMs)
    : Role(RaftRole.Candidate, epoch)
{
    private long deadlineMs = electionDeadlineMs;

    public override ReplicaKey? Voted { get; } = local;

    public VoteTally Tally { get; } = tally;

    /// <summary>Gets the number of consecutive lost elections.</summary>
    public int Retries { get; } = retries;

    /// <summary>Gets whether the election is lost and the pause before the next one has started.</summary>
    public bool IsBackingOff { get; private set; }

    public override long DeadlineMs => deadlineMs;

    // A voter's, and then the winner's if that is another candidate. The pause after a rejection includes the winner's write, too.
    public override int AwaitedWrites => 2;

    public void BackOff(long untilMs)
    {
        IsBackingOff = true;
        deadlineMs = untilMs;
    }

    public override void Postpone(long ms) => deadlineMs += ms;

    public override bool Grants(ReplicaKey candidate, bool isUpToDate, bool preVote) => preVote && isUpToDate;
}
