using Moldau.Fixtures;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;

namespace Moldau.Simulation.Tests.Lies;

/// <summary>The lies that <see cref="Upkeep.UpkeepScenario"/> has to notice.</summary>
internal static class UpkeepLies
{
    private const string Table = "/table-",
        Window = "/window-",
        Log = ".log";

    /// <summary>Cleaned segments take the place of others before they are durable.</summary>
    public static Lie LostCleanedSegments { get; } =
        new("lost-cleaned-segments", "the recovery point says", DiskLieCatalog.LostFlushes(".cleaned"));

    /// <summary>The cleaner removes tombstones before consumers have seen them.</summary>
    public static Lie EarlyTombstoneRemoval { get; } =
        new("early-tombstone-removal", "the key is gone", DiskLie.None) { DeleteRetentionMs = 0 };

    /// <summary>Index entries lead to the wrong batches.</summary>
    public static Lie MisleadingIndexes { get; } =
        new("misleading-indexes", "after a stop in order", DiskLieCatalog.MisleadingIndexes(Table));

    /// <summary>A search by time skips records.</summary>
    public static Lie SkippedRecords { get; } =
        new("skipped-records", "is left out", DiskLie.None) { Messages = MessageLieCatalog.LateSearches };

    /// <summary>A cleaned log forgets its producers.</summary>
    public static Lie ForgottenProducers { get; } =
        new("forgotten-producers", "producers are remembered of", DiskLieCatalog.EmptyProducerSnapshots(Table));

    /// <summary>The recovery point covers records that are not durable.</summary>
    public static Lie EarlyRecoveryPoint { get; } =
        new("early-recovery-point", "the recovery point says", DiskLieCatalog.LostFlushes(Log, Window));

    /// <summary>The cleaner's checkpoint covers records that are not cleaned.</summary>
    public static Lie EarlyCleanerOffset { get; } =
        new(
            "early-cleaner-offset",
            "is said to be clean",
            DiskLieCatalog.WithoutManifests(DiskLieCatalog.LaterOffsets(OffsetCheckpointFile.Cleaner, by: 5))
        );

    /// <summary>A log moves to another directory before its copy is durable.</summary>
    public static Lie LostMoves { get; } = new("lost-moves", "the recovery point says", DiskLieCatalog.LostFlushes(Log, "-future"));

    /// <summary>A flush that fails counts as done.</summary>
    public static Lie HiddenFlushFailures { get; } =
        new("hidden-flush-failures", "OUT_OF_ORDER_SEQUENCE_NUMBER", new DiskLie { HidesFailedFlush = true });

    /// <summary>A restart brings deleted records back.</summary>
    public static Lie ForgottenDeletions { get; } =
        new(
            "forgotten-deletions",
            "was deleted for good",
            DiskLieCatalog.WithoutManifests(DiskLieCatalog.LostFiles(OffsetCheckpointFile.LogStart))
        );

    /// <summary>Retention removes a segment whose records count.</summary>
    public static Lie LostSegments { get; } =
        new("lost-segments", "nobody has asked for more than", DiskLieCatalog.WithoutManifests(DiskLieCatalog.LostFirstSegments(Window)));

    /// <summary>Metadata snapshots lack the configurations.</summary>
    public static Lie LostConfigs { get; } = new("lost-configs", "is shown", MetadataLies.SnapshotsWithoutConfigs);

    /// <summary>A topic that is created anew gets the records of the deleted one.</summary>
    public static Lie RevivedLogs { get; } = new("revived-logs", "shows what was written in", MetadataLies.RevivedLogs("fleeting-0"));

    /// <summary>Metadata records are committed that a power cut loses.</summary>
    public static Lie LostMetadata { get; } = new("lost-metadata", "is shown", MetadataLies.LostFlushes);

    /// <summary>Gets all of them.</summary>
    public static IReadOnlyList<Lie> All { get; } =
    [
        LostCleanedSegments,
        EarlyTombstoneRemoval,
        MisleadingIndexes,
        SkippedRecords,
        ForgottenProducers,
        EarlyRecoveryPoint,
        EarlyCleanerOffset,
        LostMoves,
        HiddenFlushFailures,
        ForgottenDeletions,
        LostSegments,
        LostConfigs,
        RevivedLogs,
        LostMetadata,
    ];
}
