using Moldau.Fixtures;
using Moldau.Simulation.Disk;
using Moldau.Simulation.Tests.Backups;
using Moldau.Simulation.Tests.Rewinds;

namespace Moldau.Simulation.Tests.Lies;

/// <summary>The lies that <see cref="RewindScenario"/> and <see cref="BackedUpRewindScenario"/> have to notice.</summary>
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
        // A disk that was formatted again passes for the one whose id it has, and leads with empty logs. Any check of the round may notice.
        new("no-unused", "after format on node", DiskLieCatalog.LostFiles("moldau.unused")) { RepeatsFormat = true },
        // A node takes an older version of a compacted segment for the latest, and serves earlier values of its keys.
        new("no-manifest", "' instead of '", DiskLieCatalog.WithoutManifests(DiskLie.None))
        {
            Witnesses = (new Rewind("segment with indexes", $@"(/\w+/{Business.Table}-0/\d+\.)log"), []),
        },
        // No round of the backup is later than the one that a broker has noted, so nothing shows that its disk is a copy.
        new("no-backup", "go on with copies from before their backup", DiskLie.None)
        {
            LatestFile = $"{SavedCluster.Data}/moldau.backup-round",
        },
    ];
}
