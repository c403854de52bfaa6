using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Replication.Holding;
using Moldau.Storage;
using Moldau.Storage.Scrubbing;

namespace Moldau.Broker.Configuration;

/// <summary>Converts the configuration of a node into options of the log store.</summary>
internal static class StorageOptions
{
    // The path is recorded in one block of each log directory.
    private const int JournalPathMax = 1000;

    /// <summary>Returns the options with which the log store is opened.</summary>
    public static LogStoreOptions AtStart(NodeOptions node, bool hasTier = false)
    {
        ConfigValues values = node.Values;
        IReadOnlyList<string> forPartitions = NodeRoles.OrBoth(values).IsBroker ? node.LogDirs : [];
        var options = new LogStoreOptions
        {
            Directories = forPartitions,
            MetadataDirectory = forPartitions.Contains(node.MetadataLogDir) ? null : node.MetadataLogDir,
            WaitsForMetadata = true,
            FlushPolicy = node.Durability,
            // A controller may share its file with brokers, and has no volume for a journal.
            JournalDirectory = NodeRoles.OrBoth(values).IsBroker ? JournalDirectory(values) : null,
            IsJournalGivenUp = new LossAcceptance(values.Get(MoldauKeys.RecoveryAcceptLoss) ?? []).CoversJournal,
            JournalBytes = values.Get(MoldauKeys.JournalBytes),
            JournalThresholdBytes = values.Get(MoldauKeys.JournalThresholdBytes),
            JournalIntervalMs = values.Get(MoldauKeys.JournalIntervalMs),
            DefaultConfig = TopicSettings.OfNode(node.FileValues()) with { IsTiered = hasTier },
            ThreadsPerDirectory = ThreadsPerDirectory(values),
            InitialTaskDelayMs = values.Get(LogKeys.LogInitialTaskDelayMs),
            RetentionCheckIntervalMs = values.Get(RetentionKeys.LogRetentionCheckIntervalMs),
            // A restore point that was cut just before a deletion still has to read the newest records.
            DeletedTailKeptMs = BackupOptions.From(values) is null ? 0 : Limits.DeletedTailKeptMs,
            RecoveryCheckpointIntervalMs = values.Get(LogKeys.LogFlushOffsetCheckpointIntervalMs),
            LogStartCheckpointIntervalMs = values.Get(LogKeys.LogFlushStartOffsetCheckpointIntervalMs),
            HighWatermarkCheckpointIntervalMs = values.Get(ReplicationKeys.ReplicaHighWatermarkCheckpointIntervalMs),
            FlushCheckIntervalMs = FlushCheckIntervalMs(values),
            ProducerExpirationMs = ProducerExpirationMs(values),
            ProducerExpirationCheckIntervalMs = values.Get(LogKeys.ProducerIdExpirationCheckIntervalMs),
            Cleaner = Cleaner(values),
            Scrub = Scrub(values),
        };
        return options with { CachedFilesMax = node.CachedLogFilesMax ?? options.CachedFilesMax };
    }

    /// <summary>Checks <c>moldau.journal.dir</c>.</summary>
    /// <param name="node">The configuration.</param>
    /// <param name="warnings">Receives a sentence if the node writes no journal.</param>
    /// <exception cref="ConfigException">The folder cannot be used.</exception>
    public static void CheckJournalDirectory(NodeOptions node, ICollection<string> warnings)
    {
        ConfigValues values = node.Values;
        if (JournalDirectory(values) is not { } folder)
            return;
        if (!Path.IsPathRooted(folder) || folder.Length > JournalPathMax || folder.Contains('\0', StringComparison.Ordinal))
            throw values.Invalid(MoldauKeys.JournalDir, $"it must be one absolute path of at most {JournalPathMax} characters");
        // Apache Kafka does not start with a folder in a log directory that is no log.
        IEnumerable<string> directories = node.LogDirs.Append(values.Get(QuorumKeys.MetadataLogDir)).OfType<string>();
        if (
            directories.FirstOrDefault(each => each.Length > 0 && AsFolder(folder).StartsWith(AsFolder(each), StringComparison.Ordinal)) is
            { } around
        )
            throw values.Invalid(MoldauKeys.JournalDir, $"it must be outside of the log directory {around}, on a volume of its own");
        if (WhyNoJournal(node) is { } reason)
            warnings.Add($"{MoldauKeys.JournalDir.Name} gets no journal, because {reason}");
    }

    /// <summary>
    /// Returns how many logs of a directory are opened or closed concurrently. Null selects the store's default, because recovery after a
    /// crash would be slower with Kafka's default of 2 threads.
    /// </summary>
    public static int? ThreadsPerDirectory(ConfigValues values) =>
        values.Given.ContainsKey(LogKeys.NumRecoveryThreadsPerDataDir.Name) ? values.Get(LogKeys.NumRecoveryThreadsPerDataDir) : null;

    /// <summary>Returns how long a log keeps the state of an idle producer.</summary>
    public static long ProducerExpirationMs(ConfigValues values) => values.Get(LogKeys.ProducerIdExpirationMs);

    private static string? JournalDirectory(ConfigValues values) =>
        values.Get(MoldauKeys.JournalDir) is { Length: > 0 } folder ? folder : null;

    private static string AsFolder(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)) + Path.DirectorySeparatorChar;

    private static string? WhyNoJournal(NodeOptions node) =>
        node switch
        {
            { Durability: FlushPolicy.PageCache } => $"{MoldauKeys.Durability.Name} is pagecache",
            _ when node.Values.Get(MoldauKeys.JournalBytes) == 0 => $"{MoldauKeys.JournalBytes.Name} is 0",
            _ when !NodeRoles.OrBoth(node.Values).IsBroker => "this node is no broker",
            _ => null,
        };

    // With Kafka's default the check would never run, and flush.ms would have no effect.
    private static long FlushCheckIntervalMs(ConfigValues values) =>
        values.Get(LogKeys.LogFlushSchedulerIntervalMs) is var interval && interval == LogKeys.LogFlushSchedulerIntervalMs.Default
            ? LogStoreOptions.DefaultFlushCheckIntervalMs
            : interval;

    public static ScrubOptions Scrub(ConfigValues values) =>
        new() { IntervalMs = values.Get(MoldauKeys.ScrubIntervalMs), BytesPerSecond = values.Get(MoldauKeys.ScrubBytesPerSecond) };

    /// <summary>Returns the options of the log cleaner.</summary>
    public static CleanerOptions Cleaner(ConfigValues values) =>
        new()
        {
            Enabled = values.Get(RetentionKeys.LogCleanerEnable),
            Threads = values.Get(RetentionKeys.LogCleanerThreads),
            BackoffMs = values.Get(RetentionKeys.LogCleanerBackoffMs),
            DedupeBufferBytes = values.Get(RetentionKeys.LogCleanerDedupeBufferSize),
            DedupeBufferLoadFactor = values.Get(RetentionKeys.LogCleanerIoBufferLoadFactor),
            IoBufferBytes = values.Get(RetentionKeys.LogCleanerIoBufferSize),
            IoBytesPerSecondMax = values.Get(RetentionKeys.LogCleanerIoMaxBytesPerSecond),
        };
}
