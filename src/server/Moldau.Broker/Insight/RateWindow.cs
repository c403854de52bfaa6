namespace Moldau.Broker.Insight;

/// <summary>Represents the time over which the rates of a report are computed, in milliseconds since 1970.</summary>
internal readonly record struct RateWindow(long StartMs, long NowMs)
{
    /// <summary>Gets the length. At least one second, so that the first requests of a client do not look like a flood.</summary>
    public double Seconds => Math.Max(1, (NowMs - StartMs) / 1000.0);
}
