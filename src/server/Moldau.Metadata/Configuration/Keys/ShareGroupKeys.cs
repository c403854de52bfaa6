using static Moldau.Metadata.Configuration.Traits;
using static Moldau.Metadata.Configuration.UpdateMode;

namespace Moldau.Metadata.Configuration;

/// <summary>Declares the keys for share groups (KIP-932), their coordinator and dead letter queues.</summary>
public static class ShareGroupKeys
{
    internal static readonly KeySection Section = new("Share groups");

    public static readonly ConfigKey<int> GroupShareAssignmentIntervalMs = Section.Int(
        "group.share.assignment.interval.ms",
        1000,
        ConfigRule.AtLeast(0),
        Medium(
            ClusterWide,
            "Minimum time between two assignments of a share group, in milliseconds. If it is not set, the time depends on the size of the last assignment, and the default is its limit."
        )
    );

    public static readonly ConfigKey<int> GroupShareMinAssignmentIntervalMs = Section.Int(
        "group.share.min.assignment.interval.ms",
        0,
        ConfigRule.AtLeast(0),
        Medium(ReadOnly, "Smallest value that a group may set for `share.assignment.interval.ms`.")
    );

    public static readonly ConfigKey<int> GroupShareMaxAssignmentIntervalMs = Section.Int(
        "group.share.max.assignment.interval.ms",
        15000,
        ConfigRule.AtLeast(0),
        Medium(ReadOnly, "Largest value that a group may set for `share.assignment.interval.ms`.")
    );

    public static readonly ConfigKey<bool> GroupShareAssignorOffloadEnable = Section.Bool(
        "group.share.assignor.offload.enable",
        true,
        Medium(ClusterWide, "Whether assignments of share groups are computed outside the coordinator's loop. In Moldau they never are.")
            .Internal()
            .NoEffect()
    );

    public static readonly ConfigKey<IReadOnlyList<string>?> GroupShareAssignors = Section.List(
        "group.share.assignors",
        ["simple"],
        ConfigRule.NonEmptyDistinctList,
        Medium(ReadOnly, "Assignors of share groups.")
    );

    public static readonly ConfigKey<int> GroupShareDeliveryCountLimit = Section.Int(
        "group.share.delivery.count.limit",
        5,
        ConfigRule.Between(2, 10),
        Medium(ReadOnly, "Maximum number of times that a record is delivered to a share group.")
    );

    public static readonly ConfigKey<int> GroupShareMinDeliveryCountLimit = Section.Int(
        "group.share.min.delivery.count.limit",
        2,
        ConfigRule.Between(2, 5),
        Medium(ReadOnly, "Smallest value that a group may set for `share.delivery.count.limit`.")
    );

    public static readonly ConfigKey<int> GroupShareMaxDeliveryCountLimit = Section.Int(
        "group.share.max.delivery.count.limit",
        10,
        ConfigRule.Between(5, 25),
        Medium(ReadOnly, "Largest value that a group may set for `share.delivery.count.limit`.")
    );

    public static readonly ConfigKey<string?> GroupShareDlqManagerClassName = Section.String(
        "group.share.dlq.manager.class.name",
        "org.apache.kafka.server.share.dlq.DefaultShareGroupDLQManager",
        null,
        Medium(ReadOnly, "Java class that writes to dead letter queues. Moldau has a writer of its own.").Internal().NoEffect()
    );

    public static readonly ConfigKey<int> GroupShareHeartbeatIntervalMs = Section.Int(
        "group.share.heartbeat.interval.ms",
        5000,
        ConfigRule.AtLeast(1),
        Medium(
            ReadOnly,
            "How often members of share groups send heartbeats outside of a rebalance, in milliseconds. If it is not set: every 500 ms, and on a coordinator with many members up to the default."
        )
    );

    public static readonly ConfigKey<int> GroupShareMinHeartbeatIntervalMs = Section.Int(
        "group.share.min.heartbeat.interval.ms",
        5000,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "Smallest value that a group may set for `share.heartbeat.interval.ms`.")
    );

    public static readonly ConfigKey<int> GroupShareMaxHeartbeatIntervalMs = Section.Int(
        "group.share.max.heartbeat.interval.ms",
        15000,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "Largest value that a group may set for `share.heartbeat.interval.ms`.")
    );

    public static readonly ConfigKey<int> GroupShareInitializeRetryIntervalMs = Section.Int(
        "group.share.initialize.retry.interval.ms",
        30000,
        ConfigRule.AtLeast(1),
        Low(
                ReadOnly,
                "Wait before the state of a share partition is initialized again after a failure, in milliseconds. In Moldau the next heartbeat does that."
            )
            .Internal()
            .NoEffect()
    );

    public static readonly ConfigKey<int> GroupSharePartitionMaxRecordLocks = Section.Int(
        "group.share.partition.max.record.locks",
        2000,
        ConfigRule.Between(100, 10000),
        Medium(ReadOnly, "Maximum number of records of a partition that a share group has delivered and not finished.")
    );

    public static readonly ConfigKey<int> GroupShareMinPartitionMaxRecordLocks = Section.Int(
        "group.share.min.partition.max.record.locks",
        100,
        ConfigRule.Between(100, 2000),
        Medium(ReadOnly, "Smallest value that a group may set for `share.partition.max.record.locks`.")
    );

    public static readonly ConfigKey<int> GroupShareMaxPartitionMaxRecordLocks = Section.Int(
        "group.share.max.partition.max.record.locks",
        4000,
        ConfigRule.Between(2000, 10000),
        Medium(ReadOnly, "Largest value that a group may set for `share.partition.max.record.locks`.")
    );

    public static readonly ConfigKey<int> GroupShareRecordLockDurationMs = Section.Int(
        "group.share.record.lock.duration.ms",
        30000,
        ConfigRule.Between(1000, 3600000),
        Medium(ReadOnly, "How long a record stays locked for the member that fetched it, in milliseconds.")
    );

    public static readonly ConfigKey<int> GroupShareMinRecordLockDurationMs = Section.Int(
        "group.share.min.record.lock.duration.ms",
        15000,
        ConfigRule.Between(1000, 30000),
        Medium(ReadOnly, "Smallest value that a group may set for `share.record.lock.duration.ms`.")
    );

    public static readonly ConfigKey<int> GroupShareMaxRecordLockDurationMs = Section.Int(
        "group.share.max.record.lock.duration.ms",
        60000,
        ConfigRule.Between(30000, 3600000),
        Medium(ReadOnly, "Largest value that a group may set for `share.record.lock.duration.ms`.")
    );

    public static readonly ConfigKey<int> GroupShareMaxReleaseBackoffMs = Section.Int(
        "group.share.max.release.backoff.ms",
        900000,
        ConfigRule.AtLeast(0),
        Medium(ReadOnly, "Largest value that a group may set for `share.release.backoff.ms` and `share.release.backoff.max.ms` (KIP-1395).")
            .Extension()
    );

    public static readonly ConfigKey<int> GroupShareSessionTimeoutMs = Section.Int(
        "group.share.session.timeout.ms",
        45000,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "How long a member of a share group may go without a heartbeat, in milliseconds.")
    );

    public static readonly ConfigKey<int> GroupShareMinSessionTimeoutMs = Section.Int(
        "group.share.min.session.timeout.ms",
        45000,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "Smallest value that a group may set for `share.session.timeout.ms`.")
    );

    public static readonly ConfigKey<int> GroupShareMaxSessionTimeoutMs = Section.Int(
        "group.share.max.session.timeout.ms",
        60000,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "Largest value that a group may set for `share.session.timeout.ms`.")
    );

    public static readonly ConfigKey<int> GroupShareMaxShareSessions = Section.Int(
        "group.share.max.share.sessions",
        2000,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "Maximum number of share sessions.")
    );

    public static readonly ConfigKey<int> GroupShareMaxSize = Section.Int(
        "group.share.max.size",
        200,
        ConfigRule.Between(1, 1000),
        Medium(ReadOnly, "Maximum number of members in a share group.")
    );

    public static readonly ConfigKey<string?> GroupSharePersisterClassName = Section.String(
        "group.share.persister.class.name",
        "org.apache.kafka.server.share.persister.DefaultStatePersister",
        null,
        Medium(ReadOnly, "Java class that keeps the state of share partitions. Moldau always uses `__share_group_state`.")
            .Internal()
            .NoEffect()
    );

    public static readonly ConfigKey<int> ShareCoordinatorAppendLingerMs = Section.Int(
        "share.coordinator.append.linger.ms",
        -1,
        ConfigRule.AtLeast(-1),
        Medium(
                ReadOnly,
                "How long the share coordinator collects writes into a batch, in milliseconds. Moldau writes at once, and flushes the writes of many requests together."
            )
            .NoEffect()
    );

    public static readonly ConfigKey<int> ShareCoordinatorCachedBufferMaxBytes = Section.Int(
        "share.coordinator.cached.buffer.max.bytes",
        1048588,
        ConfigRule.AtLeast(524288),
        Medium(ClusterWide, "Largest write buffer the share coordinator keeps for reuse, in bytes.")
    );

    public static readonly ConfigKey<int> ShareCoordinatorColdPartitionSnapshotIntervalMs = Section.Int(
        "share.coordinator.cold.partition.snapshot.interval.ms",
        300000,
        ConfigRule.AtLeast(1),
        Low(ReadOnly, "How often a share partition without changes gets a snapshot, in milliseconds.").Internal()
    );

    public static readonly ConfigKey<int> ShareCoordinatorLoadBufferSize = Section.Int(
        "share.coordinator.load.buffer.size",
        5242880,
        ConfigRule.AtLeast(1),
        High(ReadOnly, "Bytes read at a time while share state is loaded.")
    );

    public static readonly ConfigKey<int> ShareCoordinatorSnapshotUpdateRecordsPerSnapshot = Section.Int(
        "share.coordinator.snapshot.update.records.per.snapshot",
        500,
        ConfigRule.Between(0, 500),
        Medium(ReadOnly, "Updates of a share partition between two snapshots.")
    );

    public static readonly ConfigKey<int> ShareCoordinatorStateTopicCompressionCodec = Section.Int(
        "share.coordinator.state.topic.compression.codec",
        0,
        null,
        High(ReadOnly, "Codec of the records in `__share_group_state`, as a number: 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd.")
    );

    public static readonly ConfigKey<short> ShareCoordinatorStateTopicMinIsr = Section.Short(
        "share.coordinator.state.topic.min.isr",
        2,
        ConfigRule.AtLeast(1),
        High(ReadOnly, "In-sync replicas that a write to `__share_group_state` needs.")
    );

    public static readonly ConfigKey<int> ShareCoordinatorStateTopicNumPartitions = Section.Int(
        "share.coordinator.state.topic.num.partitions",
        50,
        ConfigRule.AtLeast(1),
        High(ReadOnly, "Partitions of `__share_group_state`; it must not be changed once the topic exists.")
    );

    public static readonly ConfigKey<int> ShareCoordinatorStateTopicPruneIntervalMs = Section.Int(
        "share.coordinator.state.topic.prune.interval.ms",
        300000,
        ConfigRule.AtLeast(1),
        Low(ReadOnly, "How often records of `__share_group_state` that are no longer needed are deleted, in milliseconds.").Internal()
    );

    public static readonly ConfigKey<short> ShareCoordinatorStateTopicReplicationFactor = Section.Short(
        "share.coordinator.state.topic.replication.factor",
        3,
        ConfigRule.AtLeast(1),
        High(ReadOnly, "Replicas of `__share_group_state`.")
    );

    public static readonly ConfigKey<int> ShareCoordinatorStateTopicSegmentBytes = Section.Int(
        "share.coordinator.state.topic.segment.bytes",
        104857600,
        ConfigRule.AtLeast(1),
        High(ReadOnly, "Segment size of `__share_group_state`, in bytes.")
    );

    public static readonly ConfigKey<int> ShareCoordinatorThreads = Section.Int(
        "share.coordinator.threads",
        1,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "Threads of the share coordinator. Moldau uses the shared thread pool.").NoEffect()
    );

    public static readonly ConfigKey<int> ShareCoordinatorWriteTimeoutMs = Section.Int(
        "share.coordinator.write.timeout.ms",
        5000,
        ConfigRule.AtLeast(1),
        High(ReadOnly, "How long a write of the share coordinator waits until it is replicated, in milliseconds.")
    );

    public static readonly ConfigKey<bool> ErrorsDeadletterqueueAutoCreateTopicsEnable = Section.Bool(
        "errors.deadletterqueue.auto.create.topics.enable",
        false,
        Medium(ClusterWide, "Whether dead letter queue topics are created automatically.")
    );

    public static readonly ConfigKey<string?> ErrorsDeadletterqueueTopicNamePrefix = Section.String(
        "errors.deadletterqueue.topic.name.prefix",
        "dlq.",
        null,
        Medium(ClusterWide, "Prefix that the names of dead letter queue topics must have.")
    );
}
