using Moldau.Protocol;
using Moldau.Security;
using Moldau.Security.Quotas;

namespace Moldau.Broker.Quotas;

/// <summary>The quota for creating and deleting partitions, which the active controller applies (KIP-599). Thread-safe.</summary>
internal sealed class MutationQuotaLimiter(QuotaWindows windows, Func<long> nowMs)
{
    private readonly ClientMeters<QuotaClient, MutationMeter> meters = new(() => new MutationMeter(windows));
    private volatile QuotaLimits limits = QuotaLimits.None;

    /// <summary>Gets whether any client has a limit.</summary>
    public bool IsSet => !limits.IsEmpty;

    /// <summary>Replaces the limits.</summary>
    public void Apply(QuotaLimits next) => limits = next;

    /// <summary>Removes the meters of idle clients.</summary>
    public void Sweep() => meters.Sweep(nowMs());

    /// <summary>Returns the quota of a request; null if none applies.</summary>
    /// <param name="api">The API.</param>
    /// <param name="version">The version of the request. Clients know THROTTLING_QUOTA_EXCEEDED from some version on; earlier ones are
    /// never refused, and pause afterwards.</param>
    /// <param name="caller">The client.</param>
    public MutationQuota? For(ApiKey api, short version, Access caller)
    {
        if (limits.IsEmpty || caller.IsNode || ReferenceEquals(caller, Access.Unrestricted) || FirstStrictVersion(api) is not { } strict)
            return null;
        if (limits.Find(caller.Principal.Name, caller.ClientId) is not { } found)
            return null;
        return new MutationQuota(meters.Of(ClientNames.KeyOf(found.Client)), found.Limit, version >= strict, nowMs);
    }

    private static short? FirstStrictVersion(ApiKey api) =>
        api switch
        {
            ApiKey.CreateTopics => 6,
            ApiKey.DeleteTopics => 5,
            ApiKey.CreatePartitions => 3,
            _ => null,
        };
}

/// <summary>The quota of one request. Used by the controller's loop, and afterwards by the request.</summary>
internal sealed class MutationQuota(MutationMeter meter, double limit, bool isStrict, Func<long> nowMs) : IMutationQuota
{
    private long throttledUntilMs;

    /// <summary>Gets for how many milliseconds the client must pause from now on.</summary>
    public int ThrottleMs => (int)Math.Clamp(throttledUntilMs - nowMs(), 0, int.MaxValue);

    public bool TryTake(int partitions)
    {
        long now = nowMs();
        bool isTaken = meter.TryTake(partitions, limit, isStrict, now, out int throttleMs);
        if (throttleMs > 0)
            throttledUntilMs = now + throttleMs;
        return isTaken;
    }
}
