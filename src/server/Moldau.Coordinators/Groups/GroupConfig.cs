namespace Moldau.Coordinators.Groups;

/// <summary>Represents the settings of the group coordinator, with Kafka's defaults.</summary>
public sealed record GroupConfig
{
    /// <summary>group.min.session.timeout.ms: the shortest session timeout that a member may request.</summary>
    public int MinSessionTimeoutMs { get; init; } = 6_000;

    /// <summary>group.max.session.timeout.ms: the longest session timeout that a member may request.</summary>
    public int MaxSessionTimeoutMs { get; init; } = 1_800_000;

    /// <summary>group.initial.rebalance.delay.ms: how long an empty group waits for more members before its first rebalance.</summary>
    public int InitialRebalanceDelayMs { get; init; } = 3_000;

    /// <summary>group.max.size: the most members that a group may have.</summary>
    public int MaxSize { get; init; } = int.MaxValue;

    /// <summary>
    /// The session timeout of a new member until its first JoinGroup is answered. It cannot send heartbeats without a member id, and its
    /// disconnection is not noticed: each retry of the client would add another member. A constant in Kafka.
    /// </summary>
    public int NewMemberJoinTimeoutMs { get; init; } = 300_000;

    /// <summary>Gets the settings of consumer groups (KIP-848).</summary>
    public ConsumerGroupConfig Consumers { get; init; } = new();

    /// <summary>Gets the settings of share groups (KIP-932).</summary>
    public ShareGroupConfig Shares { get; init; } = new();

    /// <summary>Gets the settings of streams groups (KIP-1071).</summary>
    public StreamsGroupConfig Streams { get; init; } = new();

    /// <summary>
    /// offset.metadata.max.bytes: the longest metadata of a committed offset. Like Kafka, counts UTF-16 code units and not bytes.
    /// </summary>
    public int OffsetMetadataMaxBytes { get; init; } = 4_096;

    /// <summary>offsets.retention.minutes, in milliseconds.</summary>
    public long OffsetsRetentionMs { get; init; } = 10_080L * 60_000;

    /// <summary>offsets.retention.check.interval.ms: how often expired offsets are deleted.</summary>
    public long OffsetsRetentionCheckIntervalMs { get; init; } = 600_000;
}
