using Moldau.Fixtures;
using Moldau.Simulation.Disk;

namespace Moldau.Simulation.Tests.Lies;

/// <summary>The lies that <see cref="Nodes.NodeScenario"/> has to notice.</summary>
internal static class NodeLies
{
    private const string Topic = "/numbers-",
        Offsets = "/__consumer_offsets-",
        Log = ".log";

    /// <summary>Records are acknowledged that a power cut loses.</summary>
    public static Lie LostRecords { get; } =
        new("lost-records", "was before", DiskLieCatalog.LostFlushes(Log, Topic)) { DisablesJournal = true };

    /// <summary>The same, so that the log ends before an acknowledged record.</summary>
    public static Lie ShorterLog { get; } = LostRecords with { Name = "shorter-log", Finding = "is gone: the log ends at" };

    /// <summary>A damaged part of a log is sent to consumers. A node finds damage on its disk, so this one is done on the way.</summary>
    public static Lie DamagedLog { get; } =
        new("damaged-log", "no whole batches", DiskLie.None) { Messages = MessageLieCatalog.DamagedRecords };

    /// <summary>A restart makes partitions forget the sequence numbers of their producers.</summary>
    public static Lie ForgottenSequences { get; } =
        new("forgotten-sequences", "is there twice", DiskLieCatalog.EmptyProducerSnapshots(Topic));

    /// <summary>Committed offsets are acknowledged that a power cut loses.</summary>
    public static Lie LostCommits { get; } =
        new("lost-commits", "was acknowledged, and", DiskLieCatalog.LostFlushes(Log, Offsets)) { DisablesJournal = true };

    /// <summary>Gets all of them.</summary>
    public static IReadOnlyList<Lie> All { get; } = [LostRecords, ShorterLog, DamagedLog, ForgottenSequences, LostCommits];
}
