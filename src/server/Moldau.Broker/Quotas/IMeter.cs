using Moldau.Security.Quotas;

namespace Moldau.Broker.Quotas;

/// <summary>Measures what some clients use of a quota. Thread-safe.</summary>
internal interface IMeter
{
    /// <summary>Returns whether a new meter would measure the same.</summary>
    bool IsIdle(long nowMs);
}

/// <summary>Measures an amount per second.</summary>
internal sealed class RateMeter(QuotaWindows windows) : IMeter
{
    private readonly Lock gate = new();
    private readonly SampledRate rate = new(windows);
    private int throttleMs;
    private long throttledAtMs;

    /// <summary>Adds an amount. Returns for how many milliseconds the clients must pause.</summary>
    public int Record(double amount, double limit, long nowMs)
    {
        lock (gate)
        {
            rate.Record(amount, nowMs);
            int pauseMs = rate.ThrottleMs(limit, nowMs);
            if (pauseMs > 0)
                (throttleMs, throttledAtMs) = (pauseMs, nowMs);
            return pauseMs;
        }
    }

    /// <summary>Returns the amount per second.</summary>
    public double PerSecond(long nowMs)
    {
        lock (gate)
            return rate.PerSecond(nowMs);
    }

    /// <summary>Returns the latest pause; 0 if it began before everything that counts at present.</summary>
    public int LatestThrottleMs(long nowMs)
    {
        lock (gate)
            return nowMs - throttledAtMs < windows.TotalMs ? throttleMs : 0;
    }

    public bool IsIdle(long nowMs)
    {
        lock (gate)
            return rate.IsIdle(nowMs);
    }
}

/// <summary>Measures partitions that are created and deleted.</summary>
internal sealed class MutationMeter(QuotaWindows windows) : IMeter
{
    private readonly Lock gate = new();
    private readonly TokenBucket bucket = new(windows);

    /// <summary>Counts partitions. Returns false, and counts nothing, if the quota is strict and was exhausted before.</summary>
    /// <param name="partitions">The number of partitions.</param>
    /// <param name="limit">The quota per second.</param>
    /// <param name="isStrict">Whether an exhausted quota refuses partitions.</param>
    /// <param name="nowMs">The time.</param>
    /// <param name="throttleMs">For how many milliseconds the clients must pause.</param>
    public bool TryTake(int partitions, double limit, bool isStrict, long nowMs, out int throttleMs)
    {
        lock (gate)
        {
            bool isRefused = isStrict && bucket.IsExhausted(limit, nowMs);
            if (!isRefused)
                bucket.Take(partitions, limit, nowMs);
            // A strict quota only pauses clients that it has refused something.
            throttleMs = isStrict && !isRefused ? 0 : bucket.ThrottleMs(limit, nowMs);
            return !isRefused;
        }
    }

    public bool IsIdle(long nowMs)
    {
        lock (gate)
            return bucket.IsIdle(nowMs);
    }
}
