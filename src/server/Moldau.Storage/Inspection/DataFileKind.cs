using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Inspection;

/// <summary>Specifies the content of a file in a log directory.</summary>
public enum DataFileKind
{
    /// <summary>Unknown content. The node ignores the file.</summary>
    Unknown,

    /// <summary>Record batches of a log.</summary>
    Segment,

    /// <summary><c>.index</c>.</summary>
    OffsetIndex,

    /// <summary><c>.timeindex</c>.</summary>
    TimeIndex,

    /// <summary><c>.txnindex</c>.</summary>
    TransactionIndex,

    /// <summary>Producers of a log: <c>.snapshot</c>.</summary>
    ProducerSnapshot,

    /// <summary>A snapshot of the cluster's metadata: <c>.checkpoint</c>.</summary>
    MetadataSnapshot,

    /// <summary>One of a log directory's offset checkpoints.</summary>
    OffsetCheckpoint,

    /// <summary><c>leader-epoch-checkpoint</c>.</summary>
    LeaderEpochs,

    /// <summary><c>partition.metadata</c>.</summary>
    PartitionMetadata,

    /// <summary><c>meta.properties</c>.</summary>
    MetaProperties,

    /// <summary><c>quorum-state</c>.</summary>
    QuorumState,

    /// <summary><c>.kafka_cleanshutdown</c>.</summary>
    CleanShutdown,

    /// <summary><c>.lock</c>.</summary>
    Lock,
}

/// <summary>Identifies files in a log directory by Kafka's names.</summary>
public static class DataFileNames
{
    /// <summary>The file that a running node locks.</summary>
    public const string Lock = ".lock";

    /// <summary>The state of the metadata quorum, in the folder of the metadata log.</summary>
    public const string QuorumState = "quorum-state";

    /// <summary>The suffix of metadata snapshots.</summary>
    public const string MetadataSnapshot = ".checkpoint";

    private static readonly string[] Leftovers = [SegmentNames.Deleted, SegmentNames.Cleaned, SegmentNames.Swap, ".part", ".tmp"];

    /// <summary>Returns the names of the <c>.log</c> files in the folder of a partition.</summary>
    public static IEnumerable<string> LogsIn(IFileSystem files, string folder) =>
        files.ListFiles(folder).Where(static name => name.EndsWith(SegmentNames.Log, StringComparison.Ordinal));

    /// <summary>Returns whether one of these files is not empty.</summary>
    public static bool HasRecords(IFileSystem files, string folder) =>
        LogsIn(files, folder).Any(name => files.FileLength(Path.Join(folder, name)) > 0);

    /// <summary>
    /// Returns the content of a file by its name. Files that wait for their removal or replacement have the kind of the original file.
    /// </summary>
    public static DataFileKind KindOf(string name)
    {
        string plain = LeftoverSuffix(name) is { } leftover ? name[..^leftover.Length] : name;
        return plain switch
        {
            Lock => DataFileKind.Lock,
            QuorumState => DataFileKind.QuorumState,
            Moldau.Storage.MetaProperties.FileName => DataFileKind.MetaProperties,
            CleanShutdownFile.Name => DataFileKind.CleanShutdown,
            PartitionMetadataFile.Name => DataFileKind.PartitionMetadata,
            LeaderEpochCheckpointFile.Name => DataFileKind.LeaderEpochs,
            OffsetCheckpointFile.RecoveryPoint
            or OffsetCheckpointFile.HighWatermark
            or OffsetCheckpointFile.LogStart
            or OffsetCheckpointFile.Cleaner => DataFileKind.OffsetCheckpoint,
            _ when SegmentNames.TryParse(plain, out _, out ReadOnlySpan<char> suffix) => OfSuffix(suffix),
            _ => DataFileKind.Unknown,
        };
    }

    /// <summary>
    /// Returns the suffix of a removed or unfinished file: <c>.deleted</c>, <c>.cleaned</c>, <c>.swap</c>, <c>.part</c> or <c>.tmp</c>;
    /// null for others.
    /// </summary>
    public static string? LeftoverSuffix(string name) => Array.Find(Leftovers, suffix => name.EndsWith(suffix, StringComparison.Ordinal));

    /// <summary>Returns the names of a kind, without those of removed or unfinished files.</summary>
    public static IEnumerable<string> OfKind(IEnumerable<string> names, DataFileKind kind) =>
        names.Where(name => KindOf(name) == kind && LeftoverSuffix(name) is null);

    /// <summary>Returns the offset in the name of a file, or null.</summary>
    public static long? BaseOffset(string name) => SegmentNames.TryParse(name, out long offset, out _) ? offset : null;

    /// <summary>Returns the topic of a partition's folder, also of a deleted, stray or moved log; null for other folders.</summary>
    public static string? TopicOf(string folder)
    {
        // TOPIC-0 or TOPIC-0.UNIQUE-delete, -stray, -future.
        if (folder.LastIndexOf('.') is > 0 and int dot && folder.AsSpan(dot).IndexOf('-') > 0)
            folder = folder[..dot];
        return Directories.FolderNames.TryParse(folder, out Protocol.TopicPartition partition) ? partition.Topic : null;
    }

    private static DataFileKind OfSuffix(ReadOnlySpan<char> suffix) =>
        suffix switch
        {
            SegmentNames.Log => DataFileKind.Segment,
            SegmentNames.OffsetIndex => DataFileKind.OffsetIndex,
            SegmentNames.TimeIndex => DataFileKind.TimeIndex,
            SegmentNames.TransactionIndex => DataFileKind.TransactionIndex,
            SegmentNames.Snapshot => DataFileKind.ProducerSnapshot,
            _ when suffix.EndsWith(MetadataSnapshot, StringComparison.Ordinal) => DataFileKind.MetadataSnapshot,
            _ => DataFileKind.Unknown,
        };
}
