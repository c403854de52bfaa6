using static Moldau.Metadata.Configuration.Traits;

namespace Moldau.Metadata.Configuration;

/// <summary>
/// Declares the keys of groups (KIP-848, KIP-932, KIP-1071), which override the broker's <c>group.*</c> keys for one group.
/// </summary>
public static class GroupConfigKeys
{
    internal static readonly KeySection Section = new("Groups");

    public static readonly ConfigKey<int> ConsumerAssignmentIntervalMs = Section.Int(
        "consumer.assignment.interval.ms",
        1000,
        ConfigRule.AtLeast(0),
        Medium(
                UpdateMode.ClusterWide,
                "Minimum time between two assignments of a consumer group, in milliseconds. If it is not set, the time depends on the size of the last assignment, and the default is its limit."
            )
            .From("group.consumer.assignment.interval.ms")
    );

    public static readonly ConfigKey<bool> ConsumerAssignorOffloadEnable = Section.Bool(
        "consumer.assignor.offload.enable",
        true,
        Medium(
                UpdateMode.ClusterWide,
                "Whether a consumer group's assignment is computed outside the coordinator's loop. In Moldau it always is."
            )
            .Internal()
            .From("group.consumer.assignor.offload.enable")
            .NoEffect()
    );

    public static readonly ConfigKey<int> ConsumerHeartbeatIntervalMs = Section.Int(
        "consumer.heartbeat.interval.ms",
        5000,
        ConfigRule.AtLeast(1),
        Medium(
                UpdateMode.ClusterWide,
                "How often members of a consumer group send heartbeats outside of a rebalance, in milliseconds. If it is not set: every 500 ms, and on a coordinator with many members up to the default."
            )
            .From("group.consumer.heartbeat.interval.ms")
    );

    public static readonly ConfigKey<int> ConsumerSessionTimeoutMs = Section.Int(
        "consumer.session.timeout.ms",
        45000,
        ConfigRule.AtLeast(1),
        Medium(UpdateMode.ClusterWide, "How long a member of a consumer group may go without a heartbeat, in milliseconds.")
            .From("group.consumer.session.timeout.ms")
    );

    public static readonly ConfigKey<bool> ErrorsDeadletterqueueCopyRecordEnable = Section.Bool(
        "errors.deadletterqueue.copy.record.enable",
        false,
        Medium(UpdateMode.ClusterWide, "Whether the dead letter queue of a share group gets a copy of the record, not only its position.")
    );

    public static readonly ConfigKey<string?> ErrorsDeadletterqueueTopicName = Section.String(
        "errors.deadletterqueue.topic.name",
        "",
        null,
        Medium(UpdateMode.ClusterWide, "Dead letter queue: the topic for records that a share group could not process; empty: none.")
    );

    public static readonly ConfigKey<int> ShareAssignmentIntervalMs = Section.Int(
        "share.assignment.interval.ms",
        1000,
        ConfigRule.AtLeast(0),
        Medium(
                UpdateMode.ClusterWide,
                "Minimum time between two assignments of a share group, in milliseconds. If it is not set, the time depends on the size of the last assignment, and the default is its limit."
            )
            .From("group.share.assignment.interval.ms")
    );

    public static readonly ConfigKey<bool> ShareAssignorOffloadEnable = Section.Bool(
        "share.assignor.offload.enable",
        true,
        Medium(
                UpdateMode.ClusterWide,
                "Whether a share group's assignment is computed outside the coordinator's loop. In Moldau it never is."
            )
            .Internal()
            .From("group.share.assignor.offload.enable")
            .NoEffect()
    );

    public static readonly ConfigKey<string?> ShareAutoOffsetReset = Section.String(
        "share.auto.offset.reset",
        "latest",
        ConfigRule.OffsetReset,
        Medium(
            UpdateMode.ClusterWide,
            "Where a share group starts in a partition that it has not read yet: `latest`, `earliest`, or `by_duration:` with the time to go back as an ISO-8601 duration."
        )
    );

    public static readonly ConfigKey<int> ShareDeliveryCountLimit = Section.Int(
        "share.delivery.count.limit",
        5,
        ConfigRule.AtLeast(2),
        Medium(UpdateMode.ClusterWide, "Maximum number of times that a record is delivered to a share group.")
            .From("group.share.delivery.count.limit")
    );

    public static readonly ConfigKey<int> ShareHeartbeatIntervalMs = Section.Int(
        "share.heartbeat.interval.ms",
        5000,
        ConfigRule.AtLeast(1),
        Medium(
                UpdateMode.ClusterWide,
                "How often members of a share group send heartbeats outside of a rebalance, in milliseconds. If it is not set: every 500 ms, and on a coordinator with many members up to the default."
            )
            .From("group.share.heartbeat.interval.ms")
    );

    public static readonly ConfigKey<string?> ShareIsolationLevel = Section.String(
        "share.isolation.level",
        "read_uncommitted",
        ConfigRule.OneOf("read_committed", "read_uncommitted"),
        Medium(UpdateMode.ClusterWide, "Whether a share group sees records of open and aborted transactions.")
    );

    public static readonly ConfigKey<int> SharePartitionMaxRecordLocks = Section.Int(
        "share.partition.max.record.locks",
        2000,
        ConfigRule.AtLeast(100),
        Medium(UpdateMode.ClusterWide, "Maximum number of records of a partition that a share group has delivered and not finished.")
            .From("group.share.partition.max.record.locks")
    );

    public static readonly ConfigKey<int> ShareRecordLockDurationMs = Section.Int(
        "share.record.lock.duration.ms",
        30000,
        ConfigRule.AtLeast(1000),
        Medium(UpdateMode.ClusterWide, "How long a record stays locked for the member that fetched it, in milliseconds.")
            .From("group.share.record.lock.duration.ms")
    );

    public static readonly ConfigKey<int> ShareReleaseBackoffMaxMs = Section.Int(
        "share.release.backoff.max.ms",
        60000,
        ConfigRule.AtLeast(0),
        Medium(
                UpdateMode.ClusterWide,
                "Longest wait of a record with `share.release.backoff.mode=exponential`, in milliseconds (KIP-1395)."
            )
            .Extension()
    );

    public static readonly ConfigKey<string?> ShareReleaseBackoffMode = Section.String(
        "share.release.backoff.mode",
        "off",
        ConfigRule.OneOf("off", "fixed", "exponential"),
        Medium(
                UpdateMode.ClusterWide,
                "Whether a record that was released, or whose lock has expired, waits before its next delivery: not at all, for the same time, or twice as long after each delivery (KIP-1395)."
            )
            .Extension()
    );

    public static readonly ConfigKey<int> ShareReleaseBackoffMs = Section.Int(
        "share.release.backoff.ms",
        1000,
        ConfigRule.AtLeast(0),
        Medium(
                UpdateMode.ClusterWide,
                "How long a record waits after its first delivery, in milliseconds, unless the back-off is off (KIP-1395)."
            )
            .Extension()
    );

    public static readonly ConfigKey<bool> ShareRenewAcknowledgeEnable = Section.Bool(
        "share.renew.acknowledge.enable",
        true,
        Medium(UpdateMode.ClusterWide, "Whether a member may renew its lock on a record.")
    );

    public static readonly ConfigKey<int> ShareSessionTimeoutMs = Section.Int(
        "share.session.timeout.ms",
        45000,
        ConfigRule.AtLeast(1),
        Medium(UpdateMode.ClusterWide, "How long a member of a share group may go without a heartbeat, in milliseconds.")
            .From("group.share.session.timeout.ms")
    );

    public static readonly ConfigKey<long> StreamsAcceptableRecoveryLag = Section.Long(
        "streams.acceptable.recovery.lag",
        10000,
        ConfigRule.AtLeast(0),
        Medium(UpdateMode.ClusterWide, "Maximum lag, in offsets, at which a streams client counts as caught up.")
            .Internal()
            .From("group.streams.acceptable.recovery.lag")
    );

    public static readonly ConfigKey<int> StreamsAssignmentIntervalMs = Section.Int(
        "streams.assignment.interval.ms",
        1000,
        ConfigRule.AtLeast(0),
        Medium(
                UpdateMode.ClusterWide,
                "Minimum time between two assignments of a streams group, in milliseconds. If it is not set, the time depends on the size of the last assignment, and the default is its limit."
            )
            .From("group.streams.assignment.interval.ms")
    );

    public static readonly ConfigKey<string?> StreamsAssignorName = Section.String(
        "streams.assignor.name",
        null,
        null,
        Medium(UpdateMode.ClusterWide, "Assignor of a streams group; unset: the first of `group.streams.assignors`.")
            .From("group.streams.assignors")
    );

    public static readonly ConfigKey<bool> StreamsAssignorOffloadEnable = Section.Bool(
        "streams.assignor.offload.enable",
        true,
        Medium(
                UpdateMode.ClusterWide,
                "Whether a streams group's assignment is computed outside the coordinator's loop. In Moldau it always is."
            )
            .Internal()
            .From("group.streams.assignor.offload.enable")
            .NoEffect()
    );

    public static readonly ConfigKey<int> StreamsHeartbeatIntervalMs = Section.Int(
        "streams.heartbeat.interval.ms",
        5000,
        ConfigRule.AtLeast(1),
        Medium(
                UpdateMode.ClusterWide,
                "How often members of a streams group send heartbeats outside of a rebalance, in milliseconds. If it is not set: every 500 ms, and on a coordinator with many members up to the default."
            )
            .From("group.streams.heartbeat.interval.ms")
    );

    public static readonly ConfigKey<int> StreamsInitialRebalanceDelayMs = Section.Int(
        "streams.initial.rebalance.delay.ms",
        3000,
        ConfigRule.AtLeast(0),
        Medium(UpdateMode.ClusterWide, "How long a new streams group waits for more members before its first assignment, in milliseconds.")
            .From("group.streams.initial.rebalance.delay.ms")
    );

    public static readonly ConfigKey<int> StreamsNumStandbyReplicas = Section.Int(
        "streams.num.standby.replicas",
        0,
        ConfigRule.AtLeast(0),
        Medium(UpdateMode.ClusterWide, "Standby replicas of each stateful task of a streams group.")
            .From("group.streams.num.standby.replicas")
    );

    public static readonly ConfigKey<int> StreamsNumWarmupReplicas = Section.Int(
        "streams.num.warmup.replicas",
        2,
        ConfigRule.AtLeast(0),
        Medium(
                UpdateMode.ClusterWide,
                "Maximum number of warm-up replicas of a streams group at a time. As in Apache Kafka 4.4, no warm-up tasks are assigned."
            )
            .Internal()
            .From("group.streams.num.warmup.replicas")
            .NoEffect()
    );

    public static readonly ConfigKey<IReadOnlyList<string>?> StreamsRackAwareAssignmentTags = Section.List(
        "streams.rack.aware.assignment.tags",
        [],
        ConfigRule.DistinctList,
        Low(UpdateMode.ClusterWide, "Client tags over which a streams group spreads standby tasks.")
            .From("group.streams.rack.aware.assignment.tags")
    );

    public static readonly ConfigKey<int> StreamsSessionTimeoutMs = Section.Int(
        "streams.session.timeout.ms",
        45000,
        ConfigRule.AtLeast(1),
        Medium(UpdateMode.ClusterWide, "How long a member of a streams group may go without a heartbeat, in milliseconds.")
            .From("group.streams.session.timeout.ms")
    );

    public static readonly ConfigKey<int> StreamsTaskOffsetIntervalMs = Section.Int(
        "streams.task.offset.interval.ms",
        60000,
        ConfigRule.AtLeast(1),
        Medium(UpdateMode.ClusterWide, "How often members of a streams group report their task offsets, in milliseconds.")
            .Internal()
            .From("group.streams.task.offset.interval.ms")
    );
}
