namespace Moldau.Raft;

/// <summary>The role of a replica in its epoch (KIP-595, KIP-996).</summary>
public enum RaftRole
{
    /// <summary>Knows the epoch but follows no leader. May have voted.</summary>
    Unattached,

    /// <summary>Fetches from the leader of the epoch.</summary>
    Follower,

    /// <summary>Asks the voters whether they would elect it, without starting a new epoch.</summary>
    Prospective,

    /// <summary>Has started an epoch and asks for votes.</summary>
    Candidate,

    /// <summary>Appends and commits records.</summary>
    Leader,

    /// <summary>Was the leader of this epoch and has resigned. Keeps this role until the next epoch.</summary>
    Resigned,
}
