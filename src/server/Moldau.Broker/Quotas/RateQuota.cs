using Moldau.Security.Quotas;

namespace Moldau.Broker.Quotas;

/// <summary>Represents one of the quotas for an amount per second, with the limits and the use of all clients. Thread-safe.</summary>
/// <param name="windows">The time over which the amount is measured.</param>
/// <param name="maxThrottleMs">The longest pause.</param>
internal sealed class RateQuota(QuotaWindows windows, int maxThrottleMs = int.MaxValue)
{
    private readonly ClientMeters<QuotaClient, RateMeter> meters = new(() => new RateMeter(windows));
    private volatile QuotaLimits limits = QuotaLimits.None;

    /// <summary>Gets whether any client has a limit.</summary>
    public bool IsSet => !limits.IsEmpty;

    /// <summary>Replaces the limits. What clients have used still counts.</summary>
    public void Apply(QuotaLimits next) => limits = next;

    /// <summary>Counts what a client has used. Returns for how many milliseconds it must pause.</summary>
    public int Record(string user, string clientId, double amount, long nowMs) =>
        limits.Find(user, clientId) is { } found
            ? Math.Min(maxThrottleMs, meters.Of(ClientNames.KeyOf(found.Client)).Record(amount, found.Limit, nowMs))
            : 0;

    /// <summary>Returns the limit of a client; null if it has none.</summary>
    public double? LimitOf(string user, string clientId) => limits.Find(user, clientId)?.Limit;

    /// <summary>Returns what the clients with a limit use at present. Idle ones are left out.</summary>
    public IEnumerable<ClientUsage> Usage(long nowMs) =>
        from client in meters.All
        let meter = client.Value
        where !meter.IsIdle(nowMs)
        select new ClientUsage(client.Key, meter.PerSecond(nowMs), Math.Min(maxThrottleMs, meter.LatestThrottleMs(nowMs)));

    /// <summary>Removes the meters of idle clients.</summary>
    public void Sweep(long nowMs) => meters.Sweep(nowMs);

    /// <summary>Returns the largest amount that a client can use at once without a pause, if it has used nothing before.</summary>
    public double LargestBurst(string user, string clientId) =>
        limits.Find(user, clientId) is { } found
            ? Math.Max(1, found.Limit * (windows.Count - 1) * windows.SizeMs / 1000)
            : double.PositiveInfinity;
}

/// <summary>Represents what a client uses of a quota.</summary>
/// <param name="Client">The user and client id that the quota applies to; one of them may be null.</param>
/// <param name="PerSecond">The amount per second.</param>
/// <param name="ThrottleMs">The latest pause; 0 if there was none within the time over which the amount is measured.</param>
internal readonly record struct ClientUsage(QuotaClient Client, double PerSecond, int ThrottleMs);
