namespace Moldau.Raft.Roles;

/// <summary>
/// A replica that asks the voters for a pre-vote, so that it does not interrupt a working leader after it was disconnected for some time
/// (KIP-996).
/// </summary>
internal sealed class ProspectiveRole(int epoch, int leaderId, ReplicaKey? voted, VoteTally tally, int retries, long electionDeadlineMs)
    : Role(RaftRole.Prospective, epoch)
{
    public override int LeaderId { get; } = leaderId;

    public override ReplicaKey? Voted { get; } = voted;

    public VoteTally Tally { get; } = tally;

    /// <summary>Gets the number of consecutive lost elections.</summary>
    public int Retries { get; } = retries;

    public override long DeadlineMs { get; } = electionDeadlineMs;

    public override bool Grants(ReplicaKey candidate, bool isUpToDate, bool preVote) =>
        preVote ? isUpToDate : GrantsOnce(candidate, isUpToDate);
}
