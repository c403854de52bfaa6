using Moldau.Tiering;

namespace Moldau.Broker.Backups.Restoring;

/// <summary>Represents a missing or damaged object of a partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Reason">Names the object and what is wrong with it.</param>
/// <param name="From">The first offset that it costs.</param>
/// <param name="To">The offset after the last one; <paramref name="From"/> if it costs none.</param>
internal sealed record RestoreDamage(RemotePartition Partition, string Reason, long From = 0, long To = 0)
{
    /// <summary>Gets whether the segment stays in the tier, where the cluster treats it like any damaged one.</summary>
    public bool StaysInTier { get; init; }

    /// <summary>Gets whether all records were salvaged from the damaged segment.</summary>
    public bool IsSalvaged { get; init; }

    /// <summary>Returns the damage as a part of a plan.</summary>
    public Shortfall ToShortfall() => Shortfall.Of(ShortfallKind.Damaged, Partition, From, To, ToString());

    /// <summary>Returns the warning of a salvage.</summary>
    public override string ToString() =>
        IsSalvaged ? $"{Partition} has all records of a damaged segment: {Reason}."
        : From >= To ? $"{Partition} has the segments that a listing of the object store has shown, because {Reason}."
        : StaysInTier
            ? $"{Partition} may lack the offsets {From} to {To - 1}, because {Reason}. Consumers stop at damage there. Put the object "
                + $"back and run 'moldau cluster scrub', or run 'moldau topic accept-gap {Partition.Topic}:{Partition.Partition}' once a "
                + "consumer has met the damage."
        : $"{Partition} lacks the offsets {From} to {To - 1}, because {Reason}.";
}
