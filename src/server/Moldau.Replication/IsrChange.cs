using Moldau.Protocol;

namespace Moldau.Replication;

/// <summary>Represents a member of a proposed ISR.</summary>
/// <param name="Broker">The broker.</param>
/// <param name="Epoch">The broker epoch with which the replica has fetched; -1 if it is unknown, and for the leader itself
/// (KIP-903).</param>
public readonly record struct IsrMember(BrokerId Broker, long Epoch);

/// <summary>
/// Represents a change of the ISR that the leader requests from the controller. Compared by reference: an answer to an older request must
/// not complete a newer one.
/// </summary>
public sealed class IsrChange(LeaderEpoch leaderEpoch, int partitionEpoch, IReadOnlyList<IsrMember> isr, IReadOnlyList<BrokerId> removed)
{
    /// <summary>Gets the leader epoch in which the change was proposed.</summary>
    public LeaderEpoch LeaderEpoch => leaderEpoch;

    /// <summary>
    /// Gets the partition epoch on which the change is based. The controller refuses the change if the partition has changed since.
    /// </summary>
    public int PartitionEpoch => partitionEpoch;

    /// <summary>Gets the proposed ISR.</summary>
    public IReadOnlyList<IsrMember> Isr => isr;

    /// <summary>Gets the replicas that leave the ISR; empty if the change adds one.</summary>
    public IReadOnlyList<BrokerId> Removed => removed;
}
