namespace Moldau.Coordinators.Groups;

/// <summary>Represents the settings of streams groups, with Kafka's defaults.</summary>
public sealed record StreamsGroupConfig
{
    /// <summary>group.streams.max.size: the most members that a group may have.</summary>
    public int MaxSize { get; init; } = int.MaxValue;

    /// <summary>Gets what returns the settings of a group, which may change at any time.</summary>
    public Func<string, StreamsGroupSettings> Of { get; init; } = static _ => new StreamsGroupSettings();
}

/// <summary>Represents the settings that can be different for each streams group.</summary>
public sealed record StreamsGroupSettings
{
    /// <summary>streams.session.timeout.ms: how long a member may be silent.</summary>
    public int SessionTimeoutMs { get; init; } = 45_000;

    /// <summary>Gets the intervals of heartbeats and assignments.</summary>
    public GroupPace Pace { get; init; } = new();

    /// <summary>streams.initial.rebalance.delay.ms: how long an empty group waits for more members before its first assignment.</summary>
    public int InitialRebalanceDelayMs { get; init; } = 3_000;

    /// <summary>streams.num.standby.replicas: the standby replicas of each task with state.</summary>
    public int StandbyReplicas { get; init; }

    /// <summary>streams.rack.aware.assignment.tags: the client tags in which the replicas of a task should differ.</summary>
    public IReadOnlyList<string> RackAwareAssignmentTags { get; init; } = [];

    /// <summary>streams.task.offset.interval.ms: how often members report how far their state has come.</summary>
    public int TaskOffsetIntervalMs { get; init; } = 60_000;

    /// <summary>streams.acceptable.recovery.lag: the lag, in offsets, at which members take the state of a task for recent.</summary>
    public long AcceptableRecoveryLag { get; init; } = 10_000;

    /// <summary>streams.assignor.name: the assignor.</summary>
    public string Assignor { get; init; } = "sticky";
}
