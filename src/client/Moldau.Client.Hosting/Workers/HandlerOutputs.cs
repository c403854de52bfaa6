using Microsoft.Extensions.Logging;
using Moldau.Client.Consuming;
using Moldau.Client.Failures;
using Moldau.Client.Producing;
using Moldau.Runtime;

namespace Moldau.Client.Hosting.Workers;

/// <summary>
/// Holds back the commit of a record until the records that its handler has enqueued are in the log. A handler of single records goes on
/// meanwhile, because it would otherwise send one record for each round trip. Thread-safe.
/// </summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
/// <param name="settings">The settings of the worker.</param>
/// <param name="dispatcher">The records of the worker.</param>
/// <param name="group">Passes on the records whose output is refused.</param>
/// <param name="scheduler">Runs the loop that waits.</param>
/// <param name="fail">Stops the worker.</param>
/// <param name="logger">The logger.</param>
internal sealed class HandlerOutputs<TKey, TValue>(
    WorkerSettings settings,
    WorkDispatcher dispatcher,
    IWorkerGroup<TKey, TValue> group,
    IScheduler scheduler,
    Action<Exception> fail,
    ILogger logger
)
{
    private readonly Lock gate = new();

    // The record is set at the last of its outputs. The open records of the partitions bound the queue.
    private readonly Queue<(ValueTask<Delivery> Output, WorkItem<ConsumedRecord>? Item)> pending = new();
    private bool isWaiting;
    private volatile bool isFailing;

    /// <summary>
    /// Gets whether the handler of a slot goes on without waiting. It does not while outputs fail, so that retries, pauses and the breaker
    /// apply to them. Nor for batches and share groups, whose failed records cannot be told apart or read again.
    /// </summary>
    public bool MayDefer => !isFailing && !settings.IsShared && settings.BatchMax == 1;

    /// <summary>Waits for the outputs of a slot.</summary>
    /// <exception cref="KafkaException">One of them was not delivered.</exception>
    public async Task WaitAsync(WorkSlot slot)
    {
        foreach (ValueTask<Delivery> output in slot.Outputs)
            await EnqueuedRecords.WaitAsync(output, slot.Cancellation);
        slot.Outputs.Clear();
        isFailing = false;
    }

    /// <summary>Takes over the outputs of a slot whose only record has succeeded, and is not finished yet.</summary>
    public void Defer(WorkSlot slot)
    {
        dispatcher.AwaitOutput(slot);
        lock (gate)
        {
            for (int i = 0; i < slot.Outputs.Count; i++)
                pending.Enqueue((slot.Outputs[i], i == slot.Outputs.Count - 1 ? slot.Items[0] : null));
            if (isWaiting)
                return;
            isWaiting = true;
        }

        _ = scheduler.Start("outputs of handlers", WaitForAllAsync);
    }

    private async Task WaitForAllAsync()
    {
        Exception? failure = null;
        while (TryTake(out ValueTask<Delivery> output, out WorkItem<ConsumedRecord>? item))
        {
            try
            {
                if (!output.IsCompletedSuccessfully || !output.Result.IsDelivered)
                    await EnqueuedRecords.WaitAsync(output, CancellationToken.None);
            }
            catch (Exception e)
            {
                failure ??= e;
            }

            if (item is null)
                continue;
            if (failure is null || await TryGiveUpAsync(item, failure))
                dispatcher.EndOutput(item);
            else
                dispatcher.Rewind(item.Partition);
            failure = null;
        }
    }

    private bool TryTake(out ValueTask<Delivery> output, out WorkItem<ConsumedRecord>? item)
    {
        lock (gate)
        {
            isWaiting = pending.TryDequeue(out (ValueTask<Delivery>, WorkItem<ConsumedRecord>?) next);
            (output, item) = next;
            return isWaiting;
        }
    }

    // The producer has retried already, and a retry in place would come after later records with the key. Returns false if the record has
    // to be handled again.
    private async Task<bool> TryGiveUpAsync(WorkItem<ConsumedRecord> item, Exception failure)
    {
        isFailing = true;
        if (dispatcher.IsAbandoned(item.Partition))
            return false;
        try
        {
            FailureKind kind = settings.Rules.KindOf(failure);
            if (kind != FailureKind.Outage)
            {
                item.Failures++;
                await group.GiveUpAsync(item, failure, kind == FailureKind.Permanent, CancellationToken.None);
                return true;
            }
        }
        catch (KafkaException e) when (e.IsRetriable)
        {
            failure = e;
        }
        catch (Exception e)
        {
            fail(e);
            return false;
        }

        logger.OutputNotDelivered(failure, item.Partition.Name, item.Offset);
        return false;
    }
}
