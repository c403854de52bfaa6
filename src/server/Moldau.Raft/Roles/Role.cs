namespace Moldau.Raft.Roles;

/// <summary>
/// The role of a replica with its state. Each change of role creates a new object, so that no state of the old role can remain in the new
/// epoch.
/// </summary>
internal abstract class Role(RaftRole kind, int epoch)
{
    /// <summary>Gets the role.</summary>
    public RaftRole Kind { get; } = kind;

    /// <summary>Gets the epoch.</summary>
    public int Epoch { get; } = epoch;

    /// <summary>Gets the leader of the epoch; -1 if it is unknown.</summary>
    public virtual int LeaderId => ElectionState.NoLeader;

    /// <summary>Gets the candidate that this replica voted for in the epoch.</summary>
    public virtual ReplicaKey? Voted => null;

    /// <summary>Gets when <see cref="RaftCore.Tick"/> must be called for this role.</summary>
    public abstract long DeadlineMs { get; }

    /// <summary>Gets how many election states other replicas write, one after another, before this role learns who has won.</summary>
    public virtual int AwaitedWrites => 0;

    /// <summary>Gets the state to persist.</summary>
    public ElectionState Election => new(Epoch, LeaderId, Voted);

    /// <summary>Returns whether to grant a vote in this epoch.</summary>
    public abstract bool Grants(ReplicaKey candidate, bool isUpToDate, bool preVote);

    /// <summary>Gives other replicas more time to answer, if the role waits for them.</summary>
    public virtual void Postpone(long ms) { }

    /// <summary>Grants one vote per epoch, and none while the leader is known.</summary>
    protected bool GrantsOnce(ReplicaKey candidate, bool isUpToDate) =>
        Voted switch
        {
            { } voted => voted.Id == candidate.Id && (!voted.HasDirectory || voted.DirectoryId == candidate.DirectoryId),
            null => LeaderId == ElectionState.NoLeader && isUpToDate,
        };
}
