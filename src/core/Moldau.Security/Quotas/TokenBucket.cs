namespace Moldau.Security.Quotas;

/// <summary>
/// Limits the creation and deletion of partitions (KIP-599). The bucket is refilled at the rate of the quota, up to what all windows allow
/// together. One request may take more than is left; the next one then waits until the debt is paid.
/// </summary>
public sealed class TokenBucket(QuotaWindows windows)
{
    // Full at the start.
    private double tokens = double.PositiveInfinity;
    private long refilledMs,
        fullMs;

    /// <summary>Returns whether earlier requests have taken more than the quota allows.</summary>
    public bool IsExhausted(double perSecond, long nowMs)
    {
        Refill(perSecond, nowMs);
        return tokens < 0;
    }

    /// <summary>Takes tokens, also more than there are.</summary>
    public void Take(double amount, double perSecond, long nowMs)
    {
        Refill(perSecond, nowMs);
        tokens -= amount;
        fullMs = nowMs + SampledRate.Rounded((Capacity(perSecond) - tokens) / perSecond * 1000);
    }

    /// <summary>Returns for how many milliseconds the bucket stays exhausted; 0 if it is not.</summary>
    public int ThrottleMs(double perSecond, long nowMs) =>
        IsExhausted(perSecond, nowMs) ? SampledRate.Rounded(-tokens / perSecond * 1000) : 0;

    /// <summary>Returns whether the bucket is full, so that a new instance would allow the same.</summary>
    public bool IsIdle(long nowMs) => nowMs >= fullMs;

    private double Capacity(double perSecond) => windows.TotalMs / 1000.0 * perSecond;

    private void Refill(double perSecond, long nowMs)
    {
        tokens = Math.Min(Capacity(perSecond), tokens + (perSecond * (nowMs - refilledMs) / 1000.0));
        refilledMs = nowMs;
    }
}
