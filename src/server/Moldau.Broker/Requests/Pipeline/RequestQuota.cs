using Moldau.Broker.Quotas;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Security.Authorization;
using Moldau.Security.Quotas;

namespace Moldau.Broker.Requests.Pipeline;

/// <summary>
/// Applies the quotas for produced and fetched bytes and for request time, as Kafka does. Followers, other requests between nodes, and
/// built-in services are exempt. A request without a matching quota costs a few reads of memory.
/// </summary>
internal sealed class RequestQuota(QuotaEnforcer quotas, TimeProvider time) : IClientQuota
{
    public bool LimitsFetches => quotas.Fetch.IsSet || quotas.RequestTime.IsSet;

    public void Begin(RequestContext context)
    {
        if (quotas.RequestTime.IsSet)
            context.TookThread = time.GetTimestamp();
    }

    public void LeftThread(RequestContext context)
    {
        if (context.TookThread != 0)
            context.LeftThread = time.GetTimestamp();
    }

    public int Record(RequestContext context)
    {
        // RecordFetch has counted what consumers fetch; the fetches of followers are exempt. A login has no user yet.
        Access access = context.Access;
        if (context.Handler.Key == ApiKey.Fetch || access.IsNode || ReferenceEquals(access, Access.None))
            return 0;
        int throttleMs = 0;
        if (context.Handler.Key == ApiKey.Produce && quotas.Produce.IsSet)
            throttleMs = Charge(quotas.Produce, QuotaNames.ProducerByteRate, context, context.FrameBytes, quotas.NowMs);
        // Unlike a fetch, the response has its records all the same: they are locked for the member, and nobody else would get them.
        if (context.Handler.Key == ApiKey.ShareFetch && quotas.Fetch.IsSet)
            throttleMs = Charge(quotas.Fetch, QuotaNames.ConsumerByteRate, context, context.ResponseBytesHint, quotas.NowMs);
        // A producer that wants no answer is not limited by time, as in Kafka.
        bool isExempt =
            context.SendsNoAnswer || PermissionTable.OfRequest(context.Handler.Key) is { Operation: AclOperation.ClusterAction };
        return quotas.RequestTime.IsSet && !isExempt ? Math.Max(throttleMs, RecordTime(context, quotas.NowMs)) : throttleMs;
    }

    public int LargestFetch(RequestContext context) =>
        quotas.Fetch.IsSet && !context.Access.IsNode
            ? (int)Math.Min(int.MaxValue, quotas.Fetch.LargestBurst(UserOf(context), context.ClientId ?? ""))
            : int.MaxValue;

    public int RecordFetch(RequestContext context, long bytes)
    {
        if (context.Access.IsNode)
            return 0;
        long nowMs = quotas.NowMs;
        int throttleMs = Math.Max(
            Charge(quotas.Fetch, QuotaNames.ConsumerByteRate, context, bytes, nowMs),
            quotas.RequestTime.IsSet ? RecordTime(context, nowMs) : 0
        );
        if (throttleMs > 0)
            quotas.Fetch.Record(UserOf(context), context.ClientId ?? "", -bytes, nowMs);
        return throttleMs;
    }

    private static string UserOf(RequestContext context) => context.Access.Principal.Name;

    private static int Charge(RateQuota quota, string name, RequestContext context, double amount, long nowMs)
    {
        string user = UserOf(context),
            clientId = context.ClientId ?? "";
        int throttleMs = quota.Record(user, clientId, amount, nowMs);
        if (throttleMs > (context.Pause?.Ms ?? 0))
            context.Pause = new QuotaPause(name, quota.LimitOf(user, clientId), throttleMs);
        return throttleMs;
    }

    // One thread that is always busy has 100 percent. A fetch that did not wait is still on its thread.
    private int RecordTime(RequestContext context, long nowMs)
    {
        if (context.TookThread == 0)
            return 0;
        TimeSpan used = time.GetElapsedTime(context.TookThread, context.LeftThread == 0 ? time.GetTimestamp() : context.LeftThread);
        return Charge(quotas.RequestTime, QuotaNames.RequestPercentage, context, used.TotalSeconds * 100, nowMs);
    }
}
