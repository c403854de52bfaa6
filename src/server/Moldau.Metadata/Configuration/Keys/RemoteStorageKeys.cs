using static Moldau.Metadata.Configuration.Traits;
using static Moldau.Metadata.Configuration.UpdateMode;

namespace Moldau.Metadata.Configuration;

/// <summary>Declares the keys for tiered storage.</summary>
public static class RemoteStorageKeys
{
    internal static readonly KeySection Section = new("Tiered storage");

    public static readonly ConfigKey<bool> RemoteLogStorageSystemEnable = Section.Bool(
        "remote.log.storage.system.enable",
        false,
        Medium(ReadOnly, "Whether tiered storage is on.")
    );

    public static readonly ConfigKey<int> RemoteFetchMaxWaitMs = Section.Int(
        "remote.fetch.max.wait.ms",
        500,
        ConfigRule.AtLeast(1),
        Medium(ClusterWide, "How long a fetch waits for tiered storage, in milliseconds.")
    );

    public static readonly ConfigKey<long> RemoteListOffsetsRequestTimeoutMs = Section.Long(
        "remote.list.offsets.request.timeout.ms",
        30000,
        ConfigRule.AtLeast(1),
        Medium(ClusterWide, "How long ListOffsets waits for tiered storage, in milliseconds.")
    );

    public static readonly ConfigKey<long> RemoteLogIndexFileCacheTotalSizeBytes = Section.Long(
        "remote.log.index.file.cache.total.size.bytes",
        1073741824,
        ConfigRule.AtLeast(1),
        Low(ClusterWide, "Memory for the indexes of tiered segments, in bytes. Unless the key is set, 64 MiB.")
    );

    public static readonly ConfigKey<long> RemoteLogIndexFileCacheTtlMs = Section.Long(
        "remote.log.index.file.cache.ttl.ms",
        900000,
        ConfigRule.AtLeast(-1),
        Low(ReadOnly, "How long an unused index of a tiered segment stays in memory, in milliseconds; -1: no limit.").Internal()
    );

    public static readonly ConfigKey<int> RemoteLogManagerCopierThreadPoolSize = Section.Int(
        "remote.log.manager.copier.thread.pool.size",
        10,
        ConfigRule.AtLeast(1),
        Medium(ClusterWide, "Segments that a broker copies to tiered storage at once.")
    );

    public static readonly ConfigKey<long> RemoteLogManagerCopyMaxBytesPerSecond = Section.Long(
        "remote.log.manager.copy.max.bytes.per.second",
        long.MaxValue,
        ConfigRule.AtLeast(1),
        Medium(ClusterWide, "Maximum bytes per second that are copied to tiered storage.")
    );

    public static readonly ConfigKey<int> RemoteLogManagerCopyQuotaWindowNum = Section.Int(
        "remote.log.manager.copy.quota.window.num",
        11,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "Number of windows over which copying is measured.")
    );

    public static readonly ConfigKey<int> RemoteLogManagerCopyQuotaWindowSizeSeconds = Section.Int(
        "remote.log.manager.copy.quota.window.size.seconds",
        1,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "Length of each window of `remote.log.manager.copy.quota.window.num`, in seconds.")
    );

    public static readonly ConfigKey<int> RemoteLogManagerExpirationThreadPoolSize = Section.Int(
        "remote.log.manager.expiration.thread.pool.size",
        10,
        ConfigRule.AtLeast(1),
        Medium(ClusterWide, "Partitions for which a broker deletes from tiered storage at once.")
    );

    public static readonly ConfigKey<long> RemoteLogManagerFetchMaxBytesPerSecond = Section.Long(
        "remote.log.manager.fetch.max.bytes.per.second",
        long.MaxValue,
        ConfigRule.AtLeast(1),
        Medium(ClusterWide, "Maximum bytes per second that are fetched from tiered storage.")
    );

    public static readonly ConfigKey<int> RemoteLogManagerFetchQuotaWindowNum = Section.Int(
        "remote.log.manager.fetch.quota.window.num",
        11,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "Number of windows over which fetching is measured.")
    );

    public static readonly ConfigKey<int> RemoteLogManagerFetchQuotaWindowSizeSeconds = Section.Int(
        "remote.log.manager.fetch.quota.window.size.seconds",
        1,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "Length of each window of `remote.log.manager.fetch.quota.window.num`, in seconds.")
    );

    public static readonly ConfigKey<int> RemoteLogManagerFollowerThreadPoolSize = Section.Int(
        "remote.log.manager.follower.thread.pool.size",
        2,
        ConfigRule.AtLeast(1),
        Medium(ClusterWide, "Partitions whose copied segments a broker releases for local retention at once.")
    );

    public static readonly ConfigKey<long> RemoteLogManagerTaskIntervalMs = Section.Long(
        "remote.log.manager.task.interval.ms",
        30000,
        ConfigRule.AtLeast(1),
        Low(ReadOnly, "How often the node checks for segments to copy or delete, in milliseconds.")
    );

    public static readonly ConfigKey<long> RemoteLogManagerTaskRetryBackoffMaxMs = Section.Long(
        "remote.log.manager.task.retry.backoff.max.ms",
        30000,
        ConfigRule.AtLeast(1),
        Low(ReadOnly, "Maximum wait before a failed task is retried, in milliseconds.").Internal()
    );

    public static readonly ConfigKey<long> RemoteLogManagerTaskRetryBackoffMs = Section.Long(
        "remote.log.manager.task.retry.backoff.ms",
        500,
        ConfigRule.AtLeast(1),
        Low(ReadOnly, "Initial wait before a failed task is retried, in milliseconds.").Internal()
    );

    public static readonly ConfigKey<double> RemoteLogManagerTaskRetryJitter = Section.Double(
        "remote.log.manager.task.retry.jitter",
        0.2,
        ConfigRule.Between(0, 0.5),
        Low(ReadOnly, "Random fraction of the wait before a retry.").Internal().NoEffect()
    );

    public static readonly ConfigKey<int> RemoteLogManagerThreadPoolSize = Section.Int(
        "remote.log.manager.thread.pool.size",
        2,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "Threads that schedule the work of tiered storage.").NoEffect()
    );

    public static readonly ConfigKey<int> RemoteLogMetadataCustomMetadataMaxBytes = Section.Int(
        "remote.log.metadata.custom.metadata.max.bytes",
        128,
        ConfigRule.AtLeast(0),
        Low(ReadOnly, "Largest plugin metadata of a segment, in bytes.")
    );

    public static readonly ConfigKey<string?> RemoteLogMetadataManagerClassName = Section.String(
        "remote.log.metadata.manager.class.name",
        "org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager",
        ConfigRule.NonEmpty,
        Medium(
            ReadOnly,
            "Java class that keeps the metadata of tiered segments in Kafka. A node with an object store accepts only the default, whose topic `__remote_log_metadata` it uses."
        )
    );

    public static readonly ConfigKey<string?> RemoteLogMetadataManagerClassPath = Section.String(
        "remote.log.metadata.manager.class.path",
        null,
        null,
        Medium(ReadOnly, "Class path of `remote.log.metadata.manager.class.name`.").NoEffect()
    );

    public static readonly ConfigKey<string?> RemoteLogMetadataManagerImplPrefix = Section.String(
        "remote.log.metadata.manager.impl.prefix",
        "rlmm.config.",
        ConfigRule.NonEmpty,
        Medium(ReadOnly, "Prefix of the [keys of `__remote_log_metadata`](#metadata-of-tiered-segments).")
    );

    public static readonly ConfigKey<string?> RemoteLogMetadataManagerListenerName = Section.String(
        "remote.log.metadata.manager.listener.name",
        null,
        ConfigRule.NonEmpty,
        Medium(ReadOnly, "Listener at which Kafka reads and writes `__remote_log_metadata`. Moldau uses the listener between brokers.")
            .NoEffect()
    );

    public static readonly ConfigKey<int> RemoteLogReaderMaxPendingTasks = Section.Int(
        "remote.log.reader.max.pending.tasks",
        100,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "Maximum number of reads that wait for tiered storage. Unless the key is set, 1024.")
    );

    public static readonly ConfigKey<int> RemoteLogReaderThreads = Section.Int(
        "remote.log.reader.threads",
        10,
        ConfigRule.AtLeast(1),
        Medium(ClusterWide, "Downloads from tiered storage that a broker runs at once.")
    );

    public static readonly ConfigKey<string?> RemoteLogStorageManagerClassName = Section.String(
        "remote.log.storage.manager.class.name",
        null,
        ConfigRule.NonEmpty,
        Medium(ReadOnly, "Java class that stores segments. Only Aiven's is accepted: its layout is built in.")
    );

    public static readonly ConfigKey<string?> RemoteLogStorageManagerClassPath = Section.String(
        "remote.log.storage.manager.class.path",
        null,
        null,
        Medium(ReadOnly, "Class path of `remote.log.storage.manager.class.name`.").NoEffect()
    );

    public static readonly ConfigKey<string?> RemoteLogStorageManagerImplPrefix = Section.String(
        "remote.log.storage.manager.impl.prefix",
        "rsm.config.",
        ConfigRule.NonEmpty,
        Medium(ReadOnly, "Prefix of the keys that are passed to `remote.log.storage.manager.class.name`.")
    );

    public static readonly ConfigKey<long> LogRemoteCopyLagBytes = Section.Long(
        "log.remote.copy.lag.bytes",
        -1,
        ConfigRule.AtLeast(-1),
        Medium(
            ClusterWide,
            "For topics without `remote.copy.lag.bytes` of their own. Bytes of newer records after which a closed segment is copied to tiered storage, unless `remote.copy.lag.ms` is reached first; 0: at once; -1: as the local retention by size."
        )
    );

    public static readonly ConfigKey<long> LogRemoteCopyLagMs = Section.Long(
        "log.remote.copy.lag.ms",
        0,
        ConfigRule.AtLeast(-1),
        Medium(
            ClusterWide,
            "For topics without `remote.copy.lag.ms` of their own. Age of its latest record at which a closed segment is copied to tiered storage, in milliseconds, unless `remote.copy.lag.bytes` is reached first; 0: at once; -1: as the local retention by time."
        )
    );
}
