namespace Moldau.Raft.Roles;

/// <summary>The former leader of an epoch. It informs the voters until all have acknowledged or the next election is due.</summary>
internal sealed class ResignedRole(
    int epoch,
    ReplicaKey local,
    IReadOnlyList<ReplicaKey> preferredCandidates,
    VoterSet voters,
    long electionDeadlineMs
) : Role(RaftRole.Resigned, epoch)
{
    private readonly SortedSet<int> unacknowledged = [.. voters.Nodes.Where(voter => voter.Id != local.Id).Select(voter => voter.Id)];

    public override int LeaderId => local.Id;

    /// <summary>Gets the voters in the order in which they should start an election: most up-to-date log first.</summary>
    public IReadOnlyList<ReplicaKey> PreferredCandidates { get; } = preferredCandidates;

    /// <summary>Gets the voters that have not acknowledged yet.</summary>
    public IReadOnlySet<int> Unacknowledged => unacknowledged;

    public override long DeadlineMs { get; } = electionDeadlineMs;

    public void Acknowledged(int voterId) => unacknowledged.Remove(voterId);

    public override bool Grants(ReplicaKey candidate, bool isUpToDate, bool preVote) => preVote && isUpToDate;
}
