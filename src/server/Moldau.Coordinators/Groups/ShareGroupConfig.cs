namespace Moldau.Coordinators.Groups;

/// <summary>Represents the settings of share groups (KIP-932), with Kafka's defaults.</summary>
public sealed record ShareGroupConfig
{
    /// <summary>group.share.max.size: the most members that a group may have.</summary>
    public int MaxSize { get; init; } = 200;

    /// <summary>Gets what returns the intervals of a group, which may change at any time.</summary>
    public Func<string, ShareGroupIntervals> Of { get; init; } = static _ => ShareGroupIntervals.Default;
}

/// <summary>Represents the intervals of a share group, which can be configured for each group.</summary>
/// <param name="SessionTimeoutMs">share.session.timeout.ms: how long a member may be silent.</param>
/// <param name="Pace">The intervals of heartbeats and assignments.</param>
public sealed record ShareGroupIntervals(int SessionTimeoutMs, GroupPace Pace)
{
    /// <summary>The defaults.</summary>
    public static readonly ShareGroupIntervals Default = new(45_000, new GroupPace());
}
