namespace Moldau.Raft.Roles;

/// <summary>A replica that follows no leader, because the leader or its endpoints are unknown.</summary>
internal sealed class UnattachedRole(int epoch, int leaderId, ReplicaKey? voted, long electionDeadlineMs) : Role(RaftRole.Unattached, epoch)
{
    private long deadlineMs = electionDeadlineMs;

    public override int LeaderId { get; } = leaderId;

    public override ReplicaKey? Voted { get; } = voted;

    public override long DeadlineMs => deadlineMs;

    // The winner writes its state before it announces itself.
    public override int AwaitedWrites => 1;

    // A replica that has not voted keeps the deadline of its previous role. If that deadline moved with each write, a candidate that
    // cannot win could prevent all elections by raising the epoch again and again.
    public override void Postpone(long ms)
    {
        if (Voted is not null)
            deadlineMs += ms;
    }

    public override bool Grants(ReplicaKey candidate, bool isUpToDate, bool preVote) =>
        preVote ? isUpToDate : GrantsOnce(candidate, isUpToDate);
}
