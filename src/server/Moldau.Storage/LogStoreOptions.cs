using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Storage;

/// <summary>Specifies how a node stores its logs, with Kafka's defaults.</summary>
public sealed record LogStoreOptions
{
    /// <summary>Gets <c>log.dirs</c>: the folders for partitions; empty on a node that is only a controller.</summary>
    public required IReadOnlyList<string> Directories { get; init; }

    /// <summary>
    /// Gets the folder of the metadata log if it is not one of <see cref="Directories"/>; null otherwise. Only the metadata log is opened
    /// and created in it.
    /// </summary>
    public string? MetadataDirectory { get; init; }

    /// <summary>Gets the configuration of logs found on disk until that of their topic is known.</summary>
    public LogConfig DefaultConfig { get; init; } = LogConfig.Default;

    /// <summary>Gets a function that returns the configuration of a log found on disk, or null for the default.</summary>
    public Func<TopicPartition, LogConfig?>? ConfigOf { get; init; }

    /// <summary>
    /// Gets whether logs that the disk alone leaves in doubt stay closed, since the owner of the store decides on them when it has the
    /// metadata of the cluster (<see cref="LogStore.OpenUntouched"/>, <see cref="DirectoryMoves.SettleAbandonedCopies"/>).
    /// </summary>
    public bool WaitsForMetadata { get; init; }

    /// <summary>Gets <c>moldau.durability</c>.</summary>
    public FlushPolicy FlushPolicy { get; init; } = FlushPolicy.Fsync;

    /// <summary>Gets <c>moldau.journal.bytes</c>: the largest journal of each directory; 0 flushes every log in place.</summary>
    public long JournalBytes { get; init; } = 512 * 1024 * 1024;

    /// <summary>Gets <c>moldau.journal.dir</c>: the folder for the journals of all directories; null keeps each in its directory.</summary>
    public string? JournalDirectory { get; init; }

    /// <summary>Gets a function that returns whether the operator has agreed to the <see cref="JournalMissingException.Code"/> of a loss.</summary>
    public Func<string, bool>? IsJournalGivenUp { get; init; }

    /// <summary>Gets <c>moldau.journal.threshold.bytes</c>: the waiting bytes from which a log is flushed in place.</summary>
    public int JournalThresholdBytes { get; init; } = Limits.FullBatchBytes;

    /// <summary>Gets <c>moldau.journal.interval.ms</c>: the time between the frames of a journal with many logs; null for none.</summary>
    public int? JournalIntervalMs { get; init; }

    /// <summary>
    /// Gets <c>num.recovery.threads.per.data.dir</c>: the logs of one directory that are opened or closed concurrently; null for as many as
    /// are useful. <see cref="LogStore.ThreadsPerDirectory"/> changes it.
    /// </summary>
    public int? ThreadsPerDirectory { get; init; }

    /// <summary>Gets <c>log.initial.task.delay.ms</c>: the delay of the first retention check and checkpoints.</summary>
    public long InitialTaskDelayMs { get; init; } = 30_000;

    /// <summary>Gets <c>log.retention.check.interval.ms</c>.</summary>
    public long RetentionCheckIntervalMs { get; init; } = 300_000;

    /// <summary>Gets how long after its last write the active segment stays although all its records are deleted.</summary>
    public long DeletedTailKeptMs { get; init; }

    /// <summary>
    /// Gets <c>log.flush.offset.checkpoint.interval.ms</c>: the interval between recovery checkpoints. Many appended bytes cause an earlier
    /// one.
    /// </summary>
    public long RecoveryCheckpointIntervalMs { get; init; } = 60_000;

    /// <summary>Gets <c>log.flush.start.offset.checkpoint.interval.ms</c>.</summary>
    public long LogStartCheckpointIntervalMs { get; init; } = 60_000;

    /// <summary>Gets <c>replica.high.watermark.checkpoint.interval.ms</c>.</summary>
    public long HighWatermarkCheckpointIntervalMs { get; init; } = 5_000;

    /// <summary>The default of <see cref="FlushCheckIntervalMs"/>.</summary>
    public const long DefaultFlushCheckIntervalMs = 250;

    /// <summary>
    /// Gets <c>log.flush.scheduler.interval.ms</c>: the interval of the check for records older than <c>flush.ms</c>, which runs only if a
    /// log sets that.
    /// </summary>
    public long FlushCheckIntervalMs { get; init; } = DefaultFlushCheckIntervalMs;

    /// <summary>Gets <c>producer.id.expiration.ms</c>: the idle time after which a producer is forgotten.</summary>
    public long ProducerExpirationMs { get; init; } = 86_400_000;

    /// <summary>Gets <c>producer.id.expiration.check.interval.ms</c>.</summary>
    public long ProducerExpirationCheckIntervalMs { get; init; } = 600_000;

    /// <summary>Gets <c>log.cleaner.*</c>, until <see cref="LogStore.Cleaner"/> changes them.</summary>
    public CleanerOptions Cleaner { get; init; } = new();

    /// <summary>
    /// Gets an action that is called for each online directory when it is locked, before a log is read. It may block. Its exception ends
    /// the opening.
    /// </summary>
    public Action<LogDirectory>? Inspect { get; init; }

    /// <summary>Gets <c>moldau.scrub.*</c>, until <see cref="Scrubbing.Scrubber.Options"/> changes them.</summary>
    public Scrubbing.ScrubOptions Scrub { get; init; } = new();

    /// <summary>Gets the memory budget of the node.</summary>
    public MemoryBudget Memory { get; init; } = new();

    /// <summary>Gets the number of idle log files that stay open.</summary>
    public int CachedFilesMax { get; init; } = Limits.CachedFilesMax;
}

/// <summary>Reports the progress of opening the logs.</summary>
/// <param name="LogsOpened">The number of opened logs.</param>
/// <param name="Logs">The number of logs in all directories.</param>
/// <param name="Current">The log that was opened last.</param>
public readonly record struct RecoveryProgress(int LogsOpened, int Logs, TopicPartition Current);
