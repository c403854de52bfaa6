using Moldau.Broker.Publishing;
using Moldau.Broker.Quotas;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Protocol.Transport;
using Moldau.Security;

namespace Moldau.Broker.Controllers;

/// <summary>Runs requests on the controller of this process (<see cref="ControllerOperationTable"/>).</summary>
/// <param name="controller">The controller.</param>
/// <param name="metadata">The metadata that this node has published.</param>
/// <param name="scheduler">Measures the time.</param>
/// <param name="requestTimeoutMs"><c>request.timeout.ms</c>: the time limit of requests that carry none.</param>
/// <param name="quotas">The quota for creating and deleting partitions; null: none.</param>
internal sealed class LocalControllerChannel(
    ControllerLoop controller,
    MetadataCache metadata,
    IScheduler scheduler,
    int requestTimeoutMs,
    MutationQuotaLimiter? quotas = null
) : IControllerChannel
{
    public async Task<ControllerAnswer<TResponse>> SendAsync<TResponse>(
        IRequest<TResponse> request,
        short version,
        Access access,
        Func<bool>? hasCallerLeft = null
    )
        where TResponse : class, IResponse, new()
    {
        // Here and not on the node that has received the request, whose rules may be behind.
        ErrorCode refusal = access.CheckRequest(request.Key);
        if (refusal != ErrorCode.None)
            return new ControllerAnswer<TResponse>(refusal, null);
        ControllerOperation<TResponse> operation = ControllerOperationTable.Find(request);
        int timeoutMs = operation.TimeoutMs(request) ?? requestTimeoutMs;
        // As in Kafka, a request without time changes nothing.
        if (timeoutMs <= 0)
            return new ControllerAnswer<TResponse>(ErrorCode.RequestTimedOut, null);
        var gate = new OperationGate();
        Task<ControllerAnswer<TResponse>> work = RunAsync(operation, request, version, access, gate);
        var timeout = TimeSpan.FromMilliseconds(timeoutMs);
        if (await work.EndsWithinAsync(timeout, scheduler))
            return await work;
        // As in Kafka, the timeout ends the wait in the queue. An operation that has begun gets the time for its flush.
        if (!gate.TryClose() && timeout < Limits.OwnFlushWait && await work.EndsWithinAsync(Limits.OwnFlushWait - timeout, scheduler))
            return await work;
        await gate.CloseAsync();
        return new ControllerAnswer<TResponse>(ErrorCode.RequestTimedOut, null);
    }

    private async Task<ControllerAnswer<TResponse>> RunAsync<TResponse>(
        ControllerOperation<TResponse> operation,
        IRequest<TResponse> request,
        short version,
        Access access,
        OperationGate gate
    )
        where TResponse : class, IResponse, new()
    {
        MutationQuota? quota = quotas?.For(request.Key, version, access);
        CommittedResult<TResponse> result = await controller.SubmitAsync(
            (core, context) => operation.Run(core, context with { Quota = quota }, request),
            version,
            access,
            gate
        );
        // A client that is told of a new topic must find it here.
        if (result.Error == ErrorCode.None && operation.IsForClients)
            await metadata.WaitForAsync(result.Offset);
        if (quota is { ThrottleMs: > 0 and var throttleMs } && result.Response is { } response)
            response.ThrottleTimeMs = throttleMs;
        return new ControllerAnswer<TResponse>(result.Error, result.Response);
    }
}
