using Moldau.Broker.Publishing;
using Moldau.Broker.Quotas;
using Moldau.Metadata.Control;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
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
    private static readonly TimeSpan HandOverRetry = TimeSpan.FromMilliseconds(50);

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
        var timeout = TimeSpan.FromMilliseconds(timeoutMs);
        long began = scheduler.Time.GetTimestamp();
        for (TimeSpan waited = default; waited < timeout; waited = scheduler.Time.GetElapsedTime(began))
        {
            // A leader's followers get at most half of the caller's time to catch up (docs/design/replication.md#hand-over).
            bool mayWait = request.Key is ApiKey.ElectLeaders or ApiKey.AlterPartitionReassignments && waited + HandOverRetry < timeout / 2;
            var gate = new OperationGate();
            ControllerAnswer<TResponse> answer = await InTimeAsync(
                RunAsync(operation, request, version, access, gate, mayWait),
                gate,
                timeout - waited
            );
            if (answer.Error != ErrorCode.OperationNotAttempted)
                return answer;
            await scheduler.Delay(HandOverRetry);
        }

        return new ControllerAnswer<TResponse>(ErrorCode.RequestTimedOut, null);
    }

    private async Task<ControllerAnswer<TResponse>> InTimeAsync<TResponse>(
        Task<ControllerAnswer<TResponse>> work,
        OperationGate gate,
        TimeSpan timeout
    )
        where TResponse : class, IResponse, new()
    {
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
        OperationGate gate,
        bool mayWait
    )
        where TResponse : class, IResponse, new()
    {
        MutationQuota? quota = quotas?.For(request.Key, version, access);
        bool isHeldBack = false;
        CommittedResult<TResponse> result = await controller.SubmitAsync(
            (core, context) =>
            {
                ControllerResult<TResponse> planned = operation.Run(core, context with { Quota = quota }, request);
                isHeldBack = mayWait && core.HoldsBack(planned.Records, context.NowMs);
                return isHeldBack ? planned with { Records = [] } : planned;
            },
            version,
            access,
            gate
        );
        if (isHeldBack)
            return new ControllerAnswer<TResponse>(ErrorCode.OperationNotAttempted, null);
        // A client that is told of a new topic must find it here.
        if (result.Error == ErrorCode.None && operation.IsForClients)
            await metadata.WaitForAsync(result.Offset);
        if (quota is { ThrottleMs: > 0 and var throttleMs } && result.Response is { } response)
            response.ThrottleTimeMs = throttleMs;
        return new ControllerAnswer<TResponse>(result.Error, result.Response);
    }
}
