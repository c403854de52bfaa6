using Moldau.Broker.Metrics;
using Moldau.Broker.Requests.Connections;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Requests.Pipeline;

/// <summary>
/// The steps that every request takes once it is decoded: count, authorize, handle, throttle. <see cref="RequestMetrics"/> records it when
/// its response has been sent; authentication is checked before the body is decoded (<see cref="RequestDecoder"/>). One per node,
/// thread-safe.
/// </summary>
internal sealed class RequestPipeline(
    IClientQuota quota,
    RequestMetrics metrics,
    IScheduler scheduler,
    StartGate? gate,
    IRequestFilter? filter,
    RequestOutcomes? outcomes,
    ResponseSizes? sizes
)
{
    /// <summary>Authorizes and handles a request. A handler that throws gives a failed task, never an exception to the caller.</summary>
    public ValueTask HandleAsync(RequestContext context)
    {
        metrics.Begin(context);
        quota.Begin(context);
        // ApiVersions names the software of the client, and is answered at once.
        bool namesSoftware = context.Handler.Key == ApiKey.ApiVersions;
        if (!namesSoftware)
            context.Connection.Accounting?.Count(context);
        ValueTask handled = Handle(context);
        if (namesSoftware)
            context.Connection.Accounting?.Count(context);
        quota.LeftThread(context);
        metrics.LeftThread(context);
        return handled;
    }

    /// <summary>Asks the quota, once the response is complete. Returns the time in ms for which the connection is to be muted.</summary>
    public int Throttle(RequestContext context)
    {
        // A fetch has asked for its pause itself, and the controller may have set one.
        int asked = context.ResponseMessage.ThrottleTimeMs,
            throttleMs = Math.Max(quota.Record(context), asked);
        if (throttleMs > asked)
            context.ResponseMessage.ThrottleTimeMs = throttleMs;
        outcomes?.Completed(context, throttleMs);
        metrics.Completed(context);
        return throttleMs;
    }

    /// <summary>
    /// Returns whether the caller may send the request at all, and fills the response if not. Most APIs ask for access to single topics or
    /// groups, in their handlers.
    /// </summary>
    public static bool IsAuthorized(RequestContext context)
    {
        if (!context.Handler.ChecksRequests)
            return true;
        ErrorCode refusal = context.Access.CheckRequest(context.Handler.Key);
        if (refusal == ErrorCode.None)
            return true;
        context.Handler.Refuse(context, refusal);
        RefusalMessage.AddTo(context.ResponseMessage, refusal);
        return false;
    }

    // As in Kafka. Some clients go on after a refused access token, and learn here that the login has failed.
    private static ValueTask EndLoginAsync(RequestContext context)
    {
        context.Handler.Refuse(context, ErrorCode.IllegalSaslState);
        context.IsLastAnswer = true;
        return context.Connection.Authentication.EndLoginAsync(context.Handler.Name);
    }

    private ValueTask Handle(RequestContext context) =>
        gate is not null && gate.Holds(context) ? HandleAfterStartAsync(context)
        : filter is not null && filter.Concerns(context) ? HandleFilteredAsync(context)
        : HandlePassed(context);

    private async ValueTask HandleAfterStartAsync(RequestContext context)
    {
        if (await gate!.WaitAsync(context))
            await Handle(context);
    }

    private async ValueTask HandleFilteredAsync(RequestContext context)
    {
        if (await filter!.PassAsync(context))
            await HandlePassed(context);
    }

    private ValueTask HandlePassed(RequestContext context)
    {
        try
        {
            if (
                context.Connection.Authentication.ExpectsToken
                && context.Handler.Key is not (ApiKey.SaslHandshake or ApiKey.SaslAuthenticate)
            )
                return EndLoginAsync(context);
            if (EarlyRequests.MustWait(context))
                return HandleWhenReadyAsync(context);
            return IsAuthorized(context) ? HandleWithMemory(context) : ValueTask.CompletedTask;
        }
        catch (Exception e)
        {
            return ValueTask.FromException(e);
        }
    }

    private async ValueTask HandleWhenReadyAsync(RequestContext context)
    {
        if (await EarlyRequests.WaitAsync(context, scheduler) && IsAuthorized(context))
            await HandleWithMemory(context);
    }

    private ValueTask HandleWithMemory(RequestContext context) =>
        context.Handler.Describes
        && sizes?.Of(context.RequestMessage, context.Version) is > ConnectionLeases.SmallResponseBytes and long bytes
            ? HandleAfterLeaseAsync(context, bytes)
            : context.HandleAsync();

    private static async ValueTask HandleAfterLeaseAsync(RequestContext context, long bytes)
    {
        context.Reserved = await context.Connection.Leases.ReserveResponseAsync(bytes);
        await context.HandleAsync();
    }
}
