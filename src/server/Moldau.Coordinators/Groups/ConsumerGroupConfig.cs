namespace Moldau.Coordinators.Groups;

/// <summary>Represents the settings of consumer groups, with Kafka's defaults.</summary>
public sealed record ConsumerGroupConfig
{
    /// <summary>group.consumer.max.size: the most members that a group may have.</summary>
    public int MaxSize { get; init; } = int.MaxValue;

    /// <summary>group.consumer.assignors: the names of the assignors. The first one is the default.</summary>
    public IReadOnlyList<string> Assignors { get; init; } = ["uniform", "range"];

    /// <summary>group.consumer.migration.policy: whether a classic group with members may become a consumer group.</summary>
    public bool AllowsUpgrade { get; init; } = true;

    /// <summary>group.consumer.migration.policy: whether a consumer group with members may become a classic group.</summary>
    public bool AllowsDowngrade { get; init; } = true;

    /// <summary>group.consumer.regex.refresh.interval.ms: how often topics are matched with regular expressions.</summary>
    public int RegexRefreshIntervalMs { get; init; } = 600_000;

    /// <summary>Gets what returns the intervals of a group, which may change at any time.</summary>
    public Func<string, ConsumerGroupIntervals> Of { get; init; } = static _ => ConsumerGroupIntervals.Default;
}

/// <summary>Represents the intervals of a consumer group, which can be configured for each group.</summary>
/// <param name="SessionTimeoutMs">consumer.session.timeout.ms: how long a member may be silent.</param>
/// <param name="Pace">The intervals of heartbeats and assignments.</param>
public sealed record ConsumerGroupIntervals(int SessionTimeoutMs, GroupPace Pace)
{
    /// <summary>The defaults.</summary>
    public static readonly ConsumerGroupIntervals Default = new(45_000, new GroupPace());
}
