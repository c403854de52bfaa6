namespace Moldau.Metadata.Demoting;

/// <summary>Represents the delay of a process or log directory beside that of its peers (docs/design/replication.md#demotion).</summary>
/// <param name="Own">The delay.</param>
/// <param name="Usual">What is usual in the cluster for its kind.</param>
public readonly record struct DelayComparison(RecentDelay Own, UsualDelay Usual)
{
    /// <summary>The fewest brokers that can be compared. Of two, nothing tells which is the unusual one.</summary>
    public const int BrokersMin = 3;

    /// <summary>Shorter pauses are never slow. A CPU quota of Linux pauses a busy process for up to 100 ms.</summary>
    private const int PauseMinMs = 100;

    /// <summary>Shorter flushes are never slow, so that a healthy hard disk beside SSDs is not.</summary>
    private const int FlushMinMs = 50;

    private const int PeerFactor = 4;

    /// <summary>The load that explains no delay.</summary>
    private const double LightBytesPerSecond = 4 * 1024 * 1024;

    /// <summary>Gets whether the delay has stayed far above that of the peers.</summary>
    public bool IsSlow => Usual.Brokers >= BrokersMin && Own.SustainedMs > LimitMs;

    /// <summary>Gets whether the delay is clearly below the limit.</summary>
    public bool IsQuick => Own.MedianMs <= LimitMs * 3 / 4;

    /// <summary>Gets whether the delay is within the limit. That alone ends a demotion only after the longest probation.</summary>
    public bool IsTolerable => Own.MedianMs <= LimitMs;

    /// <summary>Gets whether clearly more is written here than at the peers.</summary>
    public bool IsBusier => Load > 1.25;

    private double Load => Math.Max(1, Own.BytesPerSecond / Math.Max(Usual.BytesPerSecond, LightBytesPerSecond));

    private double LimitMs => Math.Max(Own.IsOfProcess ? PauseMinMs : FlushMinMs, (double)PeerFactor * Usual.MedianMs) * Load;

    /// <summary>Returns whether a broker pauses so often that the times of its flushes say nothing about a disk.</summary>
    public static bool HasPauses(IEnumerable<RecentDelay> delays) =>
        delays.Any(static each => each is { IsOfProcess: true, MedianMs: > PauseMinMs });
}
