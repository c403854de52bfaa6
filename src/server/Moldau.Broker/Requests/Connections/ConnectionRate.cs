using Moldau.Runtime;
using Moldau.Security.Quotas;

namespace Moldau.Broker.Requests.Connections;

/// <summary>
/// Limits the rate of new connections (KIP-612). It is measured over all windows, so that as many may come at once as the others allow
/// together. Not thread-safe.
/// </summary>
internal sealed class ConnectionRate(QuotaWindows windows, TimeProvider time)
{
    private readonly SampledRate rate = new(windows);

    /// <summary>Counts a connection. Returns how long it has to wait, at most for one window.</summary>
    public TimeSpan Take(int perSecond)
    {
        if (perSecond == int.MaxValue)
            return TimeSpan.Zero;
        long nowMs = time.MonotonicMs;
        rate.Record(1, nowMs);
        return TimeSpan.FromMilliseconds(Math.Min(rate.ThrottleMs(Math.Max(1, perSecond), nowMs), windows.SizeMs));
    }

    /// <summary>Takes back a connection that was counted.</summary>
    public void Return(int perSecond)
    {
        if (perSecond != int.MaxValue)
            rate.Record(-1, time.MonotonicMs);
    }
}
