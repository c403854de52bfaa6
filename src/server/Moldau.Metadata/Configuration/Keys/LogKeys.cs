using static Moldau.Metadata.Configuration.Traits;
using static Moldau.Metadata.Configuration.UpdateMode;

namespace Moldau.Metadata.Configuration;

/// <summary>Declares the keys for logs on disk.</summary>
public static class LogKeys
{
    internal static readonly KeySection Section = new("Logs");

    public static readonly ConfigKey<IReadOnlyList<string>?> LogDir = Section.List(
        "log.dir",
        ["/tmp/kafka-logs"],
        ConfigRule.DistinctList,
        High(ReadOnly, "Log directory, if `log.dirs` is not set.")
    );

    public static readonly ConfigKey<IReadOnlyList<string>?> LogDirs = Section.List(
        "log.dirs",
        null,
        ConfigRule.DistinctList,
        High(ReadOnly, "Log directories, separated by commas.")
    );

    public static readonly ConfigKey<IReadOnlyList<string>?> CordonedLogDirs = Section.List(
        "cordoned.log.dirs",
        [],
        ConfigRule.DistinctList,
        Medium(PerBroker, "Log directories that get no new partitions; `*` for all.")
    );

    public static readonly ConfigKey<long> LogDirFailureTimeoutMs = Section.Long(
        "log.dir.failure.timeout.ms",
        30000,
        ConfigRule.AtLeast(1),
        Low(ReadOnly, "How long a broker waits until the controller has recorded a failed log directory before it stops, in milliseconds.")
    );

    public static readonly ConfigKey<long> LogFlushIntervalMessages = Section.Long(
        "log.flush.interval.messages",
        long.MaxValue,
        ConfigRule.AtLeast(1),
        High(
            ClusterWide,
            "For topics without `flush.messages` of their own. Number of records after which the log is flushed to the device, even if no client waits for the flush."
        )
    );

    public static readonly ConfigKey<long?> LogFlushIntervalMs = Section.OptionalLong(
        "log.flush.interval.ms",
        null,
        High(
            ClusterWide,
            "For topics without `flush.ms` of their own. Maximum time until a record is flushed to the device, in milliseconds."
        )
    );

    public static readonly ConfigKey<long> LogFlushSchedulerIntervalMs = Section.Long(
        "log.flush.scheduler.interval.ms",
        long.MaxValue,
        null,
        High(
            ReadOnly,
            "How often the node checks for logs that are due for a flush, in milliseconds. With the default, every 250 ms if a topic sets `flush.ms`."
        )
    );

    public static readonly ConfigKey<int> LogFlushOffsetCheckpointIntervalMs = Section.Int(
        "log.flush.offset.checkpoint.interval.ms",
        60000,
        ConfigRule.AtLeast(0),
        High(
            ReadOnly,
            "How often the recovery points, up to which logs are known to be flushed, are written to their checkpoint file, in milliseconds; 0: once."
        )
    );

    public static readonly ConfigKey<int> LogFlushStartOffsetCheckpointIntervalMs = Section.Int(
        "log.flush.start.offset.checkpoint.interval.ms",
        60000,
        ConfigRule.AtLeast(0),
        High(ReadOnly, "How often log start offsets are written to their checkpoint file, in milliseconds; 0: once.")
    );

    public static readonly ConfigKey<int> LogIndexIntervalBytes = Section.Int(
        "log.index.interval.bytes",
        4096,
        ConfigRule.AtLeast(0),
        Medium(
            ClusterWide,
            "For topics without `index.interval.bytes` of their own. Bytes of log between two entries of the offset index. A smaller value makes lookups faster and the index larger."
        )
    );

    public static readonly ConfigKey<int> LogIndexSizeMaxBytes = Section.Int(
        "log.index.size.max.bytes",
        10485760,
        ConfigRule.AtLeast(4),
        Medium(
            ClusterWide,
            "For topics without `segment.index.bytes` of their own. Maximum size of a segment's offset index, in bytes. A new segment begins when the index is full."
        )
    );

    public static readonly ConfigKey<long> LogInitialTaskDelayMs = Section.Long(
        "log.initial.task.delay.ms",
        30000,
        ConfigRule.AtLeast(0),
        Low(
                ReadOnly,
                "Delay after the start of the node before retention and the checkpoints of log start offsets and recovery points run for the first time, in milliseconds."
            )
            .Internal()
    );

    public static readonly ConfigKey<long> LogMessageTimestampAfterMaxMs = Section.Long(
        "log.message.timestamp.after.max.ms",
        3600000,
        ConfigRule.AtLeast(0),
        Medium(
            ClusterWide,
            "For topics without `message.timestamp.after.max.ms` of their own. How far a record's timestamp may be ahead of the broker's clock, in milliseconds, with `CreateTime`."
        )
    );

    public static readonly ConfigKey<long> LogMessageTimestampBeforeMaxMs = Section.Long(
        "log.message.timestamp.before.max.ms",
        long.MaxValue,
        ConfigRule.AtLeast(0),
        Medium(
            ClusterWide,
            "For topics without `message.timestamp.before.max.ms` of their own. How far a record's timestamp may be behind the broker's clock, in milliseconds, with `CreateTime`."
        )
    );

    public static readonly ConfigKey<string?> LogMessageTimestampType = Section.String(
        "log.message.timestamp.type",
        "CreateTime",
        ConfigRule.OneOf("CreateTime", "LogAppendTime"),
        Medium(
            ClusterWide,
            "For topics without `message.timestamp.type` of their own. Source of the records' timestamps: the producer (`CreateTime`) or the broker's clock at the append (`LogAppendTime`)."
        )
    );

    public static readonly ConfigKey<bool> LogPreallocate = Section.Bool(
        "log.preallocate",
        false,
        Medium(
            ClusterWide,
            "For topics without `preallocate` of their own. Whether the space for a new segment is allocated when its file is created."
        )
    );

    public static readonly ConfigKey<int> LogSegmentBytes = Section.Int(
        "log.segment.bytes",
        1073741824,
        ConfigRule.AtLeast(1048576),
        High(ClusterWide, "For topics without `segment.bytes` of their own. Size in bytes at which a new segment begins.")
    );

    public static readonly ConfigKey<long> LogSegmentDeleteDelayMs = Section.Long(
        "log.segment.delete.delay.ms",
        60000,
        ConfigRule.AtLeast(0),
        High(
            ClusterWide,
            "For topics without `file.delete.delay.ms` of their own. How long files of deleted segments stay on disk, in milliseconds, for readers that still use them."
        )
    );

    public static readonly ConfigKey<int> LogRollHours = Section.Int(
        "log.roll.hours",
        168,
        ConfigRule.AtLeast(1),
        High(ReadOnly, "Age in hours at which a new segment begins; `log.roll.ms` takes precedence.")
    );

    public static readonly ConfigKey<long?> LogRollMs = Section.OptionalLong(
        "log.roll.ms",
        null,
        High(
            ClusterWide,
            "For topics without `segment.ms` of their own. Age in milliseconds at which a new segment begins even if the old one is not full."
        )
    );

    public static readonly ConfigKey<int> LogRollJitterHours = Section.Int(
        "log.roll.jitter.hours",
        0,
        ConfigRule.AtLeast(0),
        High(ReadOnly, "Maximum random time subtracted from `log.roll.hours`, in hours; `log.roll.jitter.ms` takes precedence.")
    );

    public static readonly ConfigKey<long?> LogRollJitterMs = Section.OptionalLong(
        "log.roll.jitter.ms",
        null,
        High(
            ClusterWide,
            "For topics without `segment.jitter.ms` of their own. Maximum random time subtracted from `segment.ms`, in milliseconds, so that segments do not all roll at the same time."
        )
    );

    public static readonly ConfigKey<int> MessageMaxBytes = Section.Int(
        "message.max.bytes",
        1048588,
        ConfigRule.AtLeast(0),
        High(
            ClusterWide,
            "For topics without `max.message.bytes` of their own. Maximum size of a record batch as the producer sends it, in bytes."
        )
    );

    public static readonly ConfigKey<int> MaxDecompressedMessageBytes = Section.Int(
        "max.decompressed.message.bytes",
        2147483639,
        ConfigRule.Between(1, 2147483639),
        Medium(
            ClusterWide,
            "For topics without `max.decompressed.message.bytes` of their own. Maximum size of a record batch after decompression, in bytes; above 134217728, that is the limit."
        )
    );

    public static readonly ConfigKey<string?> CompressionType = Section.String(
        "compression.type",
        "producer",
        ConfigRule.OneOf("uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"),
        High(
            ClusterWide,
            "For topics without `compression.type` of their own. Codec in which batches are stored. `producer` keeps the codec of the producer; with any other value the broker recompresses batches that have a different codec."
        )
    );

    public static readonly ConfigKey<int> CompressionGzipLevel = Section.Int(
        "compression.gzip.level",
        -1,
        ConfigRule.BetweenOr(1, 9, -1),
        Medium(
            ClusterWide,
            "For topics without `compression.gzip.level` of their own. Level at which the broker compresses with gzip: 1 (fast) to 9 (small); -1: the library's default."
        )
    );

    public static readonly ConfigKey<int> CompressionLz4Level = Section.Int(
        "compression.lz4.level",
        9,
        ConfigRule.Between(1, 17),
        Medium(
            ClusterWide,
            "For topics without `compression.lz4.level` of their own. Level at which the broker compresses with lz4: 1 (fast) to 17 (small)."
        )
    );

    public static readonly ConfigKey<int> CompressionZstdLevel = Section.Int(
        "compression.zstd.level",
        3,
        ConfigRule.Between(-131072, 22),
        Medium(
            ClusterWide,
            "For topics without `compression.zstd.level` of their own. Level at which the broker compresses with zstd: -131072 (fast) to 22 (small)."
        )
    );

    public static readonly ConfigKey<int> NumRecoveryThreadsPerDataDir = Section.Int(
        "num.recovery.threads.per.data.dir",
        2,
        ConfigRule.AtLeast(1),
        High(
            ClusterWide,
            "Logs of a log directory that are opened, and recovered if necessary, in parallel at the start, and closed in parallel at the stop. If unset, 8, or 32 while a start after a crash flushes logs. A dynamic value applies at the stop only."
        )
    );

    public static readonly ConfigKey<int> ProducerIdExpirationMs = Section.Int(
        "producer.id.expiration.ms",
        86400000,
        ConfigRule.AtLeast(1),
        Low(ClusterWide, "How long the state of an idle idempotent producer is kept, in milliseconds.")
    );

    public static readonly ConfigKey<int> ProducerIdExpirationCheckIntervalMs = Section.Int(
        "producer.id.expiration.check.interval.ms",
        600000,
        ConfigRule.AtLeast(1),
        Low(ReadOnly, "How often the state of idle producers is checked for expiry, in milliseconds.").Internal()
    );
}
