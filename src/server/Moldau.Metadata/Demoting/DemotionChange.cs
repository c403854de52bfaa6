namespace Moldau.Metadata.Demoting;

/// <summary>Specifies why a demotion begins or ends.</summary>
public enum DemotionCause
{
    /// <summary>It begins, because the broker or directory is much slower than its peers.</summary>
    Slow,

    /// <summary>It ends after the probation.</summary>
    Recovered,

    /// <summary>It ends, because another broker shuts down and partitions would have too few replicas in sync.</summary>
    Needed,

    /// <summary>It ends, because the broker has restarted, is down or was removed.</summary>
    Gone,

    /// <summary>It ends, because a node does not take part in demotion.</summary>
    TurnedOff,

    /// <summary>It begins, because the flushes of the directory make no progress.</summary>
    Stalled,

    /// <summary>It ends before the probation does, because a volume in another rack has stalled.</summary>
    Displaced,
}

/// <summary>Represents the begin or end of a demotion.</summary>
/// <param name="Demotion">The demotion.</param>
/// <param name="Cause">The cause.</param>
/// <param name="Evidence">The latest measurements; null if there are none.</param>
public sealed record DemotionChange(Demotion Demotion, DemotionCause Cause, DelayComparison? Evidence)
{
    /// <summary>Gets whether the demotion begins.</summary>
    public bool Begins => Cause is DemotionCause.Slow or DemotionCause.Stalled;

    /// <summary>Gets the time without progress, if the cause is a stall.</summary>
    public int? StalledMs { get; init; }
}
