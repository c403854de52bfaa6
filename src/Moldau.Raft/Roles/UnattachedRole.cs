namespace Moldau.Raft.Roles;

/// <summary>A replica that follows no leader, because the leader or its endpoints are unknown.</summary>
internal sealed class UnattachedRole(int epoch, int leaderId, ReplicaKey? voted, long electionDeadlineMs) : Role(RaftRole.Unattached, epoch)
{
    private long deadlineMs = electionDeadlineMs;

    public override int LeaderId { get; } = leaderId;

    public override ReplicaKey? Voted { get; } = voted;

    public override long DeadlineMs => deadlineMs;

    // The winner's, before it announces itself.
    public override int AwaitedWrites => 1;

    // Only a vote draws a new deadline. An inherited one would move with each higher epoch of a candidate that cannot win.
    public override void Postpone(long ms)
    {
        if (Voted is not null)
            deadlineMs += ms;
    }

    public override bool Grants(ReplicaKey candidate, bool isUpToDate, bool preVote) =>
        preVote ? isUpToDate : GrantsOnce(candidate, isUpToDate);
}
