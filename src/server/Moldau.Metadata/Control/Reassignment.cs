using System.Collections.Immutable;
using Moldau.Metadata.Image;

namespace Moldau.Metadata.Control;

/// <summary>Represents the replicas of a partition while it is moved to other brokers.</summary>
/// <param name="Replicas">All replicas. Those that it removes come last.</param>
/// <param name="Adding">The replicas that the reassignment adds.</param>
/// <param name="Removing">The replicas that it removes once the added ones are in sync.</param>
internal readonly record struct Reassignment(ImmutableArray<int> Replicas, ImmutableArray<int> Adding, ImmutableArray<int> Removing)
{
    /// <summary>Returns the reassignment of a partition to the wanted replicas. It replaces one that is in progress.</summary>
    internal static Reassignment Of(PartitionRegistration partition, ImmutableArray<int> wanted)
    {
        // Replicas of the previous reassignment that are no longer wanted leave at once, unless they may be needed until the end: in the
        // ISR, or to elect a leader.
        bool IsNeeded(int replica) =>
            partition.Isr.Contains(replica) || partition.Elr.Contains(replica) || partition.LastKnownElr.Contains(replica);
        ImmutableArray<int> current = partition.Replicas.RemoveAll(replica =>
            partition.AddingReplicas.Contains(replica) && !wanted.Contains(replica) && !IsNeeded(replica)
        );
        ImmutableArray<int> removing = [.. current.Where(replica => !wanted.Contains(replica)).Order()];
        ImmutableArray<int> adding =
        [
            .. wanted.Where(replica => !current.Contains(replica) || partition.AddingReplicas.Contains(replica)).Order(),
        ];
        return new Reassignment([.. wanted, .. removing], adding, removing);
    }

    /// <summary>Returns whether the reassignment can be completed with an ISR, and the ISR afterwards.</summary>
    internal bool IsComplete(ImmutableArray<int> isr, out ImmutableArray<int> remainingIsr)
    {
        remainingIsr = isr;
        if (Removing.IsEmpty && Adding.IsEmpty)
            return false;
        remainingIsr = isr.Without(Removing.AsSpan());
        ImmutableArray<int> remaining = Replicas.Without(Removing.AsSpan()),
            added = Adding.Without(Removing.AsSpan());

        // Replicas that stay may be down: the reassignment does not make that worse. With fewer replicas than before it could, so it waits
        // for all of them.
        bool shrinks = Adding.Length < Removing.Length;
        return !remainingIsr.IsEmpty
            && !remaining.IsEmpty
            && remainingIsr.ContainsAll(added)
            && (!shrinks || remainingIsr.ContainsAll(remaining));
    }
}
