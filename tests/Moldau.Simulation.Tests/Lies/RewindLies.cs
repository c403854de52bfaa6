using Moldau.Simulation.Disk;
using Moldau.Simulation.Tests.Rewinds;

namespace Moldau.Simulation.Tests.Lies;

/// <summary>The lies that <see cref="RewindScenario"/> has to notice.</summary>
internal static class RewindLies
{
    /// <summary>Gets all of them.</summary>
    public static IReadOnlyList<Lie> All { get; } =
    [
        // A node takes older metadata for the latest, and forgets a topic.
        new("no-promises", "is gone", DiskLie.None)
        {
            Witnesses = (Rewind.MetadataFolder, ["/moldau.promises", "/moldau.broker-epoch", "/.kafka_cleanshutdown"]),
        },
        // A node takes an older log for the latest.
        new("no-watermarks", "was acknowledged, and is lost", DiskLie.None)
        {
            Witnesses = (new Rewind("partition folder", $@"(/\w+/{Business.Events}-0/).*"), ["-offset-checkpoint"]),
        },
    ];
}
