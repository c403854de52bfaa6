using Moldau.Metadata.Configuration;
using Moldau.Storage;
using Moldau.Storage.Scrubbing;

namespace Moldau.Broker.Configuration;

/// <summary>Converts the configuration of a node into options of the log store.</summary>
internal static class StorageOptions
{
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

    /// <summary>
    /// Returns how many logs of a directory are opened or closed concurrently. Null selects the store's default, because recovery after a
    /// crash would be slower with Kafka's default of 2 threads.
    /// </summary>
    public static int? ThreadsPerDirectory(ConfigValues values) =>
        values.Given.ContainsKey(LogKeys.NumRecoveryThreadsPerDataDir.Name) ? values.Get(LogKeys.NumRecoveryThreadsPerDataDir) : null;

    /// <summary>Returns how long a log keeps the state of an idle producer.</summary>
    public static long ProducerExpirationMs(ConfigValues values) => values.Get(LogKeys.ProducerIdExpirationMs);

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
