using Moldau.Protocol;

namespace Moldau.Raft;

/// <summary>The election state that a replica must keep across restarts (Kafka's <c>quorum-state</c>).</summary>
/// <param name="Epoch">The epoch; 0 before the first election.</param>
/// <param name="LeaderId">The leader of the epoch; -1 if it is unknown.</param>
/// <param name="Voted">The candidate that this replica voted for in the epoch; null for none.</param>
public readonly record struct ElectionState(int Epoch, int LeaderId, ReplicaKey? Voted)
{
    /// <summary>The state before the first election.</summary>
    public static readonly ElectionState Initial = new(0, NoLeader, null);

    /// <summary>Leader id for an unknown leader.</summary>
    public const int NoLeader = -1;
}
