using Moldau.Broker;
using Moldau.Simulation.Disk;

namespace Moldau.Simulation.Tests.Lies;

/// <summary>
/// Represents a fault under a node that keeps its promises, with the effect of a bug in the node, so that a check of a scenario has
/// something to find.
/// </summary>
/// <param name="Name">The name in the list of scenarios.</param>
/// <param name="Finding">A part of the message of the check that has to notice.</param>
/// <param name="Disk">How the node's disk lies.</param>
internal sealed record Lie(string Name, string Finding, DiskLie Disk)
{
    /// <summary>Gets the absence of any.</summary>
    public static Lie None { get; } = new("none", "", DiskLie.None);

    /// <summary>Creates, for one world, what alters messages; null: nothing does.</summary>
    public Func<MessageLie>? Messages { get; init; }

    /// <summary>Gets what changes each started broker; null: nothing does.</summary>
    public Action<BrokerNode>? Broker { get; init; }

    /// <summary>Gets whether a single node runs without its journal, which would bring back what a segment loses.</summary>
    public bool DisablesJournal { get; init; }

    /// <summary>Gets whether damage to files is kept from the checks, so that a node's report of it is a false alarm.</summary>
    public bool HidesDamage { get; init; }

    /// <summary>Gets the ends of the paths of files that go back in time with a folder, as if a single node did not read them.</summary>
    public (Rewinds.Rewind Of, string[] Files)? Witnesses { get; init; }

    /// <summary>Gets whether each round of a rewind repeats the first format of the voter that has led last.</summary>
    public bool RepeatsFormat { get; init; }

    /// <summary>Gets the path of a file that stays current when all disks go back behind their backup; null: none does.</summary>
    public string? LatestFile { get; init; }

    /// <summary>Gets what alters the objects of the store after each request has taken effect; null: nothing does.</summary>
    public Func<MemoryObjectStore, StoreRequest, Task>? Store { get; init; }

    /// <summary>
    /// Gets <c>delete.retention.ms</c> of the compacted topic. The default is longer than a scenario, whatever the clocks do: its ledger
    /// expects every tombstone.
    /// </summary>
    public long DeleteRetentionMs { get; init; } = 864_000_000;
}
