using static Moldau.Metadata.Configuration.Traits;
using static Moldau.Metadata.Configuration.UpdateMode;

namespace Moldau.Metadata.Configuration;

/// <summary>Declares the keys for streams groups (KIP-1071).</summary>
public static class StreamsGroupKeys
{
    internal static readonly KeySection Section = new("Streams groups");

    public static readonly ConfigKey<long> GroupStreamsAcceptableRecoveryLag = Section.Long(
        "group.streams.acceptable.recovery.lag",
        10000,
        ConfigRule.AtLeast(0),
        Medium(ReadOnly, "Maximum lag, in offsets, at which a streams client counts as caught up.").Internal()
    );

    public static readonly ConfigKey<int> GroupStreamsAssignmentIntervalMs = Section.Int(
        "group.streams.assignment.interval.ms",
        1000,
        ConfigRule.AtLeast(0),
        Medium(
            ClusterWide,
            "Minimum time between two assignments of a streams group, in milliseconds. If it is not set, the time depends on the size of the last assignment, and the default is its limit."
        )
    );

    public static readonly ConfigKey<int> GroupStreamsMinAssignmentIntervalMs = Section.Int(
        "group.streams.min.assignment.interval.ms",
        0,
        ConfigRule.AtLeast(0),
        Medium(ReadOnly, "Smallest value that a group may set for `streams.assignment.interval.ms`.")
    );

    public static readonly ConfigKey<int> GroupStreamsMaxAssignmentIntervalMs = Section.Int(
        "group.streams.max.assignment.interval.ms",
        15000,
        ConfigRule.AtLeast(0),
        Medium(ReadOnly, "Largest value that a group may set for `streams.assignment.interval.ms`.")
    );

    public static readonly ConfigKey<bool> GroupStreamsAssignorOffloadEnable = Section.Bool(
        "group.streams.assignor.offload.enable",
        true,
        Medium(ClusterWide, "Whether assignments of streams groups are computed outside the coordinator's loop. In Moldau they always are.")
            .Internal()
            .NoEffect()
    );

    public static readonly ConfigKey<IReadOnlyList<string>?> GroupStreamsAssignors = Section.List(
        "group.streams.assignors",
        ["sticky"],
        ConfigRule.NonEmptyDistinctList,
        Medium(ReadOnly, "Assignors of streams groups; the first is the default.")
    );

    public static readonly ConfigKey<int> GroupStreamsHeartbeatIntervalMs = Section.Int(
        "group.streams.heartbeat.interval.ms",
        5000,
        ConfigRule.AtLeast(1),
        Medium(
            ReadOnly,
            "How often members of streams groups send heartbeats outside of a rebalance, in milliseconds. If it is not set: every 500 ms, and on a coordinator with many members up to the default."
        )
    );

    public static readonly ConfigKey<int> GroupStreamsMinHeartbeatIntervalMs = Section.Int(
        "group.streams.min.heartbeat.interval.ms",
        5000,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "Smallest value that a group may set for `streams.heartbeat.interval.ms`.")
    );

    public static readonly ConfigKey<int> GroupStreamsMaxHeartbeatIntervalMs = Section.Int(
        "group.streams.max.heartbeat.interval.ms",
        15000,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "Largest value that a group may set for `streams.heartbeat.interval.ms`.")
    );

    public static readonly ConfigKey<int> GroupStreamsInitialRebalanceDelayMs = Section.Int(
        "group.streams.initial.rebalance.delay.ms",
        3000,
        ConfigRule.AtLeast(0),
        Medium(ReadOnly, "How long a new streams group waits for more members before its first assignment, in milliseconds.")
    );

    public static readonly ConfigKey<int> GroupStreamsSessionTimeoutMs = Section.Int(
        "group.streams.session.timeout.ms",
        45000,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "How long a member of a streams group may go without a heartbeat, in milliseconds.")
    );

    public static readonly ConfigKey<int> GroupStreamsMinSessionTimeoutMs = Section.Int(
        "group.streams.min.session.timeout.ms",
        45000,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "Smallest value that a group may set for `streams.session.timeout.ms`.")
    );

    public static readonly ConfigKey<int> GroupStreamsMaxSessionTimeoutMs = Section.Int(
        "group.streams.max.session.timeout.ms",
        60000,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "Largest value that a group may set for `streams.session.timeout.ms`.")
    );

    public static readonly ConfigKey<int> GroupStreamsMaxSize = Section.Int(
        "group.streams.max.size",
        int.MaxValue,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "Maximum number of members in a streams group.")
    );

    public static readonly ConfigKey<int> GroupStreamsNumStandbyReplicas = Section.Int(
        "group.streams.num.standby.replicas",
        0,
        ConfigRule.AtLeast(0),
        Medium(ReadOnly, "Standby replicas of each stateful task of a streams group.")
    );

    public static readonly ConfigKey<int> GroupStreamsMaxStandbyReplicas = Section.Int(
        "group.streams.max.standby.replicas",
        2,
        ConfigRule.AtLeast(0),
        Medium(ReadOnly, "Largest value that a group may set for `streams.num.standby.replicas`.")
    );

    public static readonly ConfigKey<int> GroupStreamsNumWarmupReplicas = Section.Int(
        "group.streams.num.warmup.replicas",
        2,
        ConfigRule.AtLeast(0),
        Medium(
                ReadOnly,
                "Maximum number of warm-up replicas of a streams group at a time. As in Apache Kafka 4.4, no warm-up tasks are assigned."
            )
            .Internal()
            .NoEffect()
    );

    public static readonly ConfigKey<int> GroupStreamsMaxWarmupReplicas = Section.Int(
        "group.streams.max.warmup.replicas",
        20,
        ConfigRule.AtLeast(0),
        Medium(ReadOnly, "Largest value that a group may set for `streams.num.warmup.replicas`. No warm-up tasks are assigned.")
            .Internal()
            .NoEffect()
    );

    public static readonly ConfigKey<IReadOnlyList<string>?> GroupStreamsRackAwareAssignmentTags = Section.List(
        "group.streams.rack.aware.assignment.tags",
        [],
        ConfigRule.DistinctList,
        Low(ReadOnly, "Client tags over which standby tasks are spread.")
    );

    public static readonly ConfigKey<int> GroupStreamsTaskOffsetIntervalMs = Section.Int(
        "group.streams.task.offset.interval.ms",
        60000,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "How often members of a streams group report their task offsets, in milliseconds.").Internal()
    );

    public static readonly ConfigKey<int> GroupStreamsMinTaskOffsetIntervalMs = Section.Int(
        "group.streams.min.task.offset.interval.ms",
        15000,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "Smallest value that a group may set for `streams.task.offset.interval.ms`.").Internal()
    );

    public static readonly ConfigKey<string?> GroupStreamsTopologyDescriptionPluginClass = Section.Class(
        "group.streams.topology.description.plugin.class",
        null,
        Medium(ReadOnly, "Java class that stores descriptions of topologies. Moldau runs no Java classes, and stores none.").NoEffect()
    );
}
