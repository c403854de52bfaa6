using Microsoft.Extensions.DependencyInjection;
using Moldau.Client.Consuming;
using Moldau.Client.Failures;
using Moldau.Client.Telemetry;

namespace Moldau.Client.Hosting.Workers;

/// <summary>Calls the handler of a worker: in its scope, in the trace of its record, and within its time limit. Thread-safe.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
internal sealed class HandlerCaller<TKey, TValue>(
    WorkerSettings settings,
    Consumer<TKey, TValue> consumer,
    HandlerServices services,
    RecordCall<TKey, TValue> call,
    TimeProvider clock
)
{
    /// <summary>Calls the handler with the records of a slot.</summary>
    /// <exception cref="Exception">That of the handler, or a <see cref="TimeoutException"/> after its time limit.</exception>
    public async Task CallAsync(WorkSlot slot, List<ConsumedRecord<TKey, TValue>> records)
    {
        WorkItem<ConsumedRecord>? single = slot.Items.Count == 1 ? slot.Items[0] : null;
        using RecordProcessing processing = single is { TraceParent: not null }
            ? consumer.Untyped.BeginProcessing(RecordTrace.ForRetry(single))
            : consumer.BeginProcessing(records);
        slot.Enqueued.Begin();
        try
        {
            await (settings.TimeLimit is { } limit ? CallWithinAsync(limit, slot, records) : CallInScopeAsync(records, slot.Cancellation));
        }
        catch (Exception e)
        {
            processing.Fail(e);
            if (single is not null)
                RecordTrace.Remember(single);
            throw;
        }
        finally
        {
            slot.Enqueued.TakeOpen(slot.Outputs);
        }
    }

    private async Task CallWithinAsync(TimeSpan limit, WorkSlot slot, List<ConsumedRecord<TKey, TValue>> records)
    {
        slot.LimitStartedAt = clock.GetTimestamp();
        try
        {
            await FailurePolicy.RunWithinAsync("the handler", limit, clock, CallUntilAsync, slot.Cancellation);
        }
        finally
        {
            slot.LimitStartedAt = -1;
        }

        // A handler may return early when it is cancelled. One that returns long after that has ignored the token and finished its
        // record, but a loop over several may have looked at it only then.
        async Task CallUntilAsync(CancellationToken over)
        {
            await CallInScopeAsync(records, over);
            if (records.Count > 1 || clock.GetElapsedTime(slot.LimitStartedAt) < limit + WorkerWatch.CancelledTime)
                over.ThrowIfCancellationRequested();
        }
    }

    private Task CallInScopeAsync(List<ConsumedRecord<TKey, TValue>> records, CancellationToken cancellation) =>
        services.Singletons is { } singletons ? call(singletons, records, cancellation) : CallInNewScopeAsync(records, cancellation);

    private async Task CallInNewScopeAsync(List<ConsumedRecord<TKey, TValue>> records, CancellationToken cancellation)
    {
        await using AsyncServiceScope scope = services.Scopes.CreateAsyncScope();
        await call(scope.ServiceProvider, records, cancellation);
    }
}

/// <summary>Calls the handler of the application.</summary>
internal delegate Task RecordCall<TKey, TValue>(
    IServiceProvider services,
    IReadOnlyList<ConsumedRecord<TKey, TValue>> records,
    CancellationToken cancellation
);
