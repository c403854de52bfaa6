using Moldau.Protocol;
using static Moldau.Metadata.Configuration.Traits;

namespace Moldau.Metadata.Configuration;

/// <summary>Declares the keys of topics. If a topic does not set a key with broker keys, the value of the broker applies.</summary>
public static class TopicKeys
{
    internal static readonly KeySection Section = new("Topics");

    public static readonly ConfigKey<IReadOnlyList<string>?> CleanupPolicy = Section.List(
        "cleanup.policy",
        ["delete"],
        ConfigRule.ListOf(true, "compact", "delete"),
        Topic(
            "How old data is removed: `delete` deletes whole segments by age and size, `compact` keeps the latest record of each key, `compact,delete` does both; empty: nothing is removed.",
            "log.cleanup.policy"
        )
    );

    public static readonly ConfigKey<int> CompressionGzipLevel = Section.Int(
        "compression.gzip.level",
        -1,
        ConfigRule.BetweenOr(1, 9, -1),
        Topic("Level at which the broker compresses with gzip: 1 (fast) to 9 (small); -1: the library's default.", "compression.gzip.level")
    );

    public static readonly ConfigKey<int> CompressionLz4Level = Section.Int(
        "compression.lz4.level",
        9,
        ConfigRule.Between(1, 17),
        Topic("Level at which the broker compresses with lz4: 1 (fast) to 17 (small).", "compression.lz4.level")
    );

    public static readonly ConfigKey<string?> CompressionType = Section.String(
        "compression.type",
        "producer",
        ConfigRule.OneOf("uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"),
        Topic(
            "Codec in which batches are stored. `producer` keeps the codec of the producer; with any other value the broker recompresses batches that have a different codec.",
            "compression.type"
        )
    );

    public static readonly ConfigKey<int> CompressionZstdLevel = Section.Int(
        "compression.zstd.level",
        3,
        ConfigRule.Between(-131072, 22),
        Topic("Level at which the broker compresses with zstd: -131072 (fast) to 22 (small).", "compression.zstd.level")
    );

    public static readonly ConfigKey<bool> KeySchemaValidation = Section.Bool(
        "confluent.key.schema.validation",
        false,
        Topic(
                "Whether brokers refuse a key whose schema id is not registered under its subject: see [schema validation](schema-validation.md)."
            )
            .Extension()
    );

    public static readonly ConfigKey<string?> KeySubjectStrategy = Section.String(
        "confluent.key.subject.name.strategy",
        SchemaKeys.TopicStrategy,
        ConfigRule.OneOf(SchemaKeys.TopicStrategy, SchemaKeys.RecordStrategy, SchemaKeys.TopicRecordStrategy),
        Topic("How schema validation names the subject of a key.").Extension()
    );

    public static readonly ConfigKey<bool> ValueSchemaValidation = Section.Bool(
        "confluent.value.schema.validation",
        false,
        Topic(
                "Whether brokers refuse a value whose schema id is not registered under its subject: see [schema validation](schema-validation.md)."
            )
            .Extension()
    );

    public static readonly ConfigKey<string?> ValueSubjectStrategy = Section.String(
        "confluent.value.subject.name.strategy",
        SchemaKeys.TopicStrategy,
        ConfigRule.OneOf(SchemaKeys.TopicStrategy, SchemaKeys.RecordStrategy, SchemaKeys.TopicRecordStrategy),
        Topic("How schema validation names the subject of a value.").Extension()
    );

    public static readonly ConfigKey<string?> SchemaDepth = Section.String(
        "moldau.schema.validation",
        SchemaKeys.Id,
        ConfigRule.OneOf(SchemaKeys.Id, SchemaKeys.Content, SchemaKeys.Json),
        Topic(
                "What schema validation checks: the schema `id`; also the `content`; or with `json` also values without an id, against the latest JSON schema of their subject. `content` and `json` turn it on for values."
            )
            .Extension()
    );

    public static readonly ConfigKey<string?> Owner = Section.String(
        "moldau.owner",
        null,
        null,
        Topic("Who is responsible for the topic, as text. It grants nothing.").Extension()
    );

    public static readonly ConfigKey<string?> Description = Section.String(
        "moldau.description",
        null,
        null,
        Topic("What the topic contains, as text.").Extension()
    );

    public static readonly ConfigKey<long> DeleteRetentionMs = Section.Long(
        "delete.retention.ms",
        86400000,
        ConfigRule.AtLeast(0),
        Topic(
            "How long a compacted topic keeps tombstones after cleaning, in milliseconds. A consumer that reads the topic from the start within this time sees every deletion.",
            "log.cleaner.delete.retention.ms"
        )
    );

    public static readonly ConfigKey<bool> ErrorsDeadletterqueueGroupEnable = Section.Bool(
        "errors.deadletterqueue.group.enable",
        false,
        Topic("Whether share groups may use this topic as their dead letter queue.")
    );

    public static readonly ConfigKey<long> FileDeleteDelayMs = Section.Long(
        "file.delete.delay.ms",
        60000,
        ConfigRule.AtLeast(0),
        Topic(
            "How long files of deleted segments stay on disk, in milliseconds, for readers that still use them.",
            "log.segment.delete.delay.ms"
        )
    );

    public static readonly ConfigKey<long> FlushMessages = Section.Long(
        "flush.messages",
        long.MaxValue,
        ConfigRule.AtLeast(1),
        Topic(
            "Number of records after which the log is flushed to the device, even if no client waits for the flush.",
            "log.flush.interval.messages"
        )
    );

    public static readonly ConfigKey<long> FlushMs = Section.Long(
        "flush.ms",
        long.MaxValue,
        ConfigRule.AtLeast(0),
        Topic(
            "Maximum time until a record is flushed to the device, in milliseconds.",
            "log.flush.interval.ms",
            "log.flush.scheduler.interval.ms"
        )
    );

    public static readonly ConfigKey<IReadOnlyList<string>?> FollowerReplicationThrottledReplicas = Section.List(
        "follower.replication.throttled.replicas",
        [],
        ConfigRule.ThrottledReplicas,
        Topic("Replicas whose fetches as followers are throttled, as `partition:broker,...`, or `*` for all.")
    );

    public static readonly ConfigKey<int> IndexIntervalBytes = Section.Int(
        "index.interval.bytes",
        4096,
        ConfigRule.AtLeast(0),
        Topic(
            "Bytes of log between two entries of the offset index. A smaller value makes lookups faster and the index larger.",
            "log.index.interval.bytes"
        )
    );

    public static readonly ConfigKey<int?> InternalSegmentBytes = Section.OptionalInt(
        "internal.segment.bytes",
        null,
        Topic("Segment size without the minimum of `segment.bytes`. For tests.").Internal()
    );

    public static readonly ConfigKey<string?> WriteMode = Section.String(
        OwnKeys.WriteMode,
        "clients",
        ConfigRule.OneOf("clients", "mirror", "sealed"),
        Topic("Who writes to the topic: `mirror` until a promotion or failover, and `sealed` during it. Only the nodes change it.")
            .Internal()
    );

    public static readonly ConfigKey<string?> MirrorSource = Section.String(
        OwnKeys.MirrorSource,
        null,
        null,
        Topic("The mirror that copies the topic, and the ids of its source. Only the nodes change it.").Internal()
    );

    public static readonly ConfigKey<bool> MirrorRetention = Section.Bool(
        OwnKeys.MirrorRetention,
        false,
        Topic("Whether retention applies to a mirror topic, which otherwise keeps what its source keeps. Only the nodes change it.")
            .Internal()
    );

    public static readonly ConfigKey<string?> MirrorReserved = Section.String(
        OwnKeys.MirrorReserved,
        null,
        null,
        Topic(
                "On `_moldau_mirrors`: the deleted mirror topics that will be copied again, and so are not auto-created. Only the nodes change it."
            )
            .Internal()
    );

    public static readonly ConfigKey<IReadOnlyList<string>?> LeaderReplicationThrottledReplicas = Section.List(
        "leader.replication.throttled.replicas",
        [],
        ConfigRule.ThrottledReplicas,
        Topic("Replicas that are throttled when they serve followers, as `partition:broker,...`, or `*` for all.")
    );

    public static readonly ConfigKey<long> LocalRetentionBytes = Section.Long(
        "local.retention.bytes",
        -2,
        ConfigRule.AtLeast(-2),
        Topic("Bytes kept on local disk per partition where tiered storage is on; -2: as `retention.bytes`.", "log.local.retention.bytes")
    );

    public static readonly ConfigKey<long> LocalRetentionMs = Section.Long(
        "local.retention.ms",
        -2,
        ConfigRule.AtLeast(-2),
        Topic("Time kept on local disk where tiered storage is on, in milliseconds; -2: as `retention.ms`.", "log.local.retention.ms")
    );

    public static readonly ConfigKey<long> MaxCompactionLagMs = Section.Long(
        "max.compaction.lag.ms",
        long.MaxValue,
        ConfigRule.AtLeast(1),
        Topic("Maximum time before a record is compacted, in milliseconds.", "log.cleaner.max.compaction.lag.ms")
    );

    public static readonly ConfigKey<int> MaxDecompressedMessageBytes = Section.Int(
        "max.decompressed.message.bytes",
        2147483639,
        ConfigRule.Between(1, 2147483639),
        Topic(
            "Maximum size of a record batch after decompression, in bytes; above 134217728, that is the limit.",
            "max.decompressed.message.bytes"
        )
    );

    public static readonly ConfigKey<int> MaxMessageBytes = Section.Int(
        "max.message.bytes",
        1048588,
        ConfigRule.AtLeast(0),
        Topic("Maximum size of a record batch as the producer sends it, in bytes.", "message.max.bytes")
    );

    public static readonly ConfigKey<long> MessageTimestampAfterMaxMs = Section.Long(
        "message.timestamp.after.max.ms",
        3600000,
        ConfigRule.AtLeast(0),
        Topic(
            "How far a record's timestamp may be ahead of the broker's clock, in milliseconds, with `CreateTime`.",
            "log.message.timestamp.after.max.ms"
        )
    );

    public static readonly ConfigKey<long> MessageTimestampBeforeMaxMs = Section.Long(
        "message.timestamp.before.max.ms",
        long.MaxValue,
        ConfigRule.AtLeast(0),
        Topic(
            "How far a record's timestamp may be behind the broker's clock, in milliseconds, with `CreateTime`.",
            "log.message.timestamp.before.max.ms"
        )
    );

    public static readonly ConfigKey<string?> MessageTimestampType = Section.String(
        "message.timestamp.type",
        "CreateTime",
        ConfigRule.OneOf("CreateTime", "LogAppendTime"),
        Topic(
            "Source of the records' timestamps: the producer (`CreateTime`) or the broker's clock at the append (`LogAppendTime`).",
            "log.message.timestamp.type"
        )
    );

    public static readonly ConfigKey<double> MinCleanableDirtyRatio = Section.Double(
        "min.cleanable.dirty.ratio",
        0.5,
        ConfigRule.Between(0, 1),
        Topic(
            "Minimum dirty ratio at which a compacted log is cleaned: the fraction of the log that has not been cleaned yet, 0 to 1.",
            "log.cleaner.min.cleanable.ratio"
        )
    );

    public static readonly ConfigKey<long> MinCompactionLagMs = Section.Long(
        "min.compaction.lag.ms",
        0,
        ConfigRule.AtLeast(0),
        Topic("Minimum time before a record may be compacted, in milliseconds.", "log.cleaner.min.compaction.lag.ms")
    );

    public static readonly ConfigKey<int> MinInsyncReplicas = Section.Int(
        "min.insync.replicas",
        1,
        ConfigRule.AtLeast(1),
        Topic("Minimum number of in-sync replicas for a write with acks=all.", "min.insync.replicas")
    );

    public static readonly ConfigKey<bool> Preallocate = Section.Bool(
        "preallocate",
        false,
        Topic("Whether the space for a new segment is allocated when its file is created.", "log.preallocate")
    );

    public static readonly ConfigKey<long> RemoteCopyLagBytes = Section.Long(
        "remote.copy.lag.bytes",
        -1,
        ConfigRule.AtLeast(-1),
        Topic(
            "Bytes of newer records after which a closed segment is copied to tiered storage, unless `remote.copy.lag.ms` is reached first; 0: at once; -1: as the local retention by size.",
            "log.remote.copy.lag.bytes"
        )
    );

    public static readonly ConfigKey<long> RemoteCopyLagMs = Section.Long(
        "remote.copy.lag.ms",
        0,
        ConfigRule.AtLeast(-1),
        Topic(
            "Age of its latest record at which a closed segment is copied to tiered storage, in milliseconds, unless `remote.copy.lag.bytes` is reached first; 0: at once; -1: as the local retention by time.",
            "log.remote.copy.lag.ms"
        )
    );

    public static readonly ConfigKey<bool> RemoteLogCopyDisable = Section.Bool(
        "remote.log.copy.disable",
        false,
        Topic(
            "Whether no more segments are copied to tiered storage. Those that are there stay readable. Local retention must then equal the whole retention."
        )
    );

    public static readonly ConfigKey<bool> RemoteLogDeleteOnDisable = Section.Bool(
        "remote.log.delete.on.disable",
        false,
        Topic("Whether `remote.storage.enable` may be switched off, which deletes the topic's segments in tiered storage.")
    );

    public static readonly ConfigKey<bool> RemoteStorageEnable = Section.Bool(
        "remote.storage.enable",
        false,
        Topic(
            "Whether closed segments are copied to tiered storage, and read from there after the local retention. The nodes need an object store, and the topic must not be compacted."
        )
    );

    public static readonly ConfigKey<long> RetentionBytes = Section.Long(
        "retention.bytes",
        -1,
        null,
        Topic("Bytes a partition may hold before its oldest segments are deleted; -1: no limit.", "log.retention.bytes")
    );

    public static readonly ConfigKey<long> RetentionMs = Section.Long(
        "retention.ms",
        604800000,
        ConfigRule.AtLeast(-1),
        Topic(
            "Age in milliseconds after which segments are deleted; -1: never.",
            "log.retention.ms",
            "log.retention.minutes",
            "log.retention.hours"
        )
    );

    public static readonly ConfigKey<int> SegmentBytes = Section.Int(
        "segment.bytes",
        1073741824,
        ConfigRule.AtLeast(1048576),
        Topic("Size in bytes at which a new segment begins.", "log.segment.bytes")
    );

    public static readonly ConfigKey<int> SegmentIndexBytes = Section.Int(
        "segment.index.bytes",
        10485760,
        ConfigRule.AtLeast(4),
        Topic(
            "Maximum size of a segment's offset index, in bytes. A new segment begins when the index is full.",
            "log.index.size.max.bytes"
        )
    );

    public static readonly ConfigKey<long> SegmentJitterMs = Section.Long(
        "segment.jitter.ms",
        0,
        ConfigRule.AtLeast(0),
        Topic(
            "Maximum random time subtracted from `segment.ms`, in milliseconds, so that segments do not all roll at the same time.",
            "log.roll.jitter.ms",
            "log.roll.jitter.hours"
        )
    );

    public static readonly ConfigKey<long> SegmentMs = Section.Long(
        "segment.ms",
        604800000,
        ConfigRule.AtLeast(1),
        Topic("Age in milliseconds at which a new segment begins even if the old one is not full.", "log.roll.ms", "log.roll.hours")
    );

    public static readonly ConfigKey<bool> UncleanLeaderElectionEnable = Section.Bool(
        "unclean.leader.election.enable",
        false,
        Topic(
            "Whether a replica that is not in sync may become the leader when no other is left; records may be lost then.",
            "unclean.leader.election.enable"
        )
    );
}
