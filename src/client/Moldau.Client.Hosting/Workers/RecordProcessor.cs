using Microsoft.Extensions.Logging;
using Moldau.Client.Consuming;
using Moldau.Client.Failures;
using Moldau.Client.Serialization;
using Moldau.Runtime;

namespace Moldau.Client.Hosting.Workers;

/// <summary>Handles records, and decides what happens with those that have failed. Each handler loop calls it.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
internal sealed class RecordProcessor<TKey, TValue>(
    WorkerSettings settings,
    WorkDispatcher dispatcher,
    IWorkerGroup<TKey, TValue> group,
    HandlerCaller<TKey, TValue> caller,
    HandlerOutputs<TKey, TValue> outputs,
    IScheduler scheduler,
    ILogger logger
)
{
    /// <summary>Handles the records of a slot, until each of them is done or returned to the queue.</summary>
    /// <param name="slot">The slot, whose <see cref="WorkSlot.HasSucceeded"/> is set if nothing is left to do.</param>
    /// <param name="records">An empty list, which the handler gets with the records.</param>
    /// <exception cref="WorkerStoppedException">A record has failed, and there is no topic for it.</exception>
    /// <exception cref="KafkaException">The topic for a failed record refuses it.</exception>
    public async Task ProcessAsync(WorkSlot slot, List<ConsumedRecord<TKey, TValue>> records)
    {
        try
        {
            await HandleAsync(slot, records);
        }
        catch (Exception) when (slot.Cancellation.IsCancellationRequested)
        {
            // The handler was interrupted. The records are handled again, by this worker or by another one.
            ReturnOpen(slot);
        }
        catch (Exception e) when (e is IOutage or KafkaException { IsRetriable: true })
        {
            // A failed record cannot be written at the moment. It is handled again, because the outage may have been its reason too.
            dispatcher.Pause(slot, e);
        }
    }

    /// <summary>Returns the records of a slot to the queue that are not done.</summary>
    public void ReturnOpen(WorkSlot slot)
    {
        foreach (WorkItem<ConsumedRecord> item in slot.Items)
        {
            if (!item.IsDone)
                dispatcher.Return(item, TimeSpan.Zero);
        }
    }

    private async Task HandleAsync(WorkSlot slot, List<ConsumedRecord<TKey, TValue>> records)
    {
        foreach (WorkItem<ConsumedRecord> item in slot.Items)
        {
            if (group.IsWithdrawn(item))
            {
                dispatcher.Withdraw(slot, item);
                return;
            }

            if (item.LastFailure is { } last)
            {
                await group.GiveUpAsync(item, last, isPermanent: false, slot.Cancellation);
                dispatcher.Withdraw(slot, item);
                return;
            }

            try
            {
                records.Add(await group.DeserializeAsync(item.Record, slot.Cancellation));
            }
            catch (Exception e) when (!slot.Cancellation.IsCancellationRequested)
            {
                if (!await TrySkipUnreadableAsync(slot, item, e))
                    return;
            }
        }

        try
        {
            slot.Cancellation.ThrowIfCancellationRequested();
            if (records.Count > 0)
                await caller.CallAsync(slot, records);
            if (slot.Outputs.Count > 0 && !outputs.MayDefer)
                await outputs.WaitAsync(slot);
        }
        catch (Exception e) when (!slot.Cancellation.IsCancellationRequested)
        {
            await HandleFailureAsync(slot, e, settings.Rules.KindOf(e));
            return;
        }

        // A handler may return early when it is cancelled, as a loop over a batch does.
        slot.Cancellation.ThrowIfCancellationRequested();
        if (slot.Outputs.Count > 0)
            outputs.Defer(slot);
        group.Accept(slot);
        slot.HasSucceeded = true;
    }

    // Returns whether the other records of the slot go on.
    private async Task<bool> TrySkipUnreadableAsync(WorkSlot slot, WorkItem<ConsumedRecord> item, Exception failure)
    {
        FailureKind kind = settings.Rules.KindOf(failure);
        // A bad record causes a SerializationException. All others come from a service that the deserializer needs, such as a registry.
        if (kind == FailureKind.Retriable && failure is not SerializationException)
            kind = FailureKind.Outage;
        if (kind == FailureKind.Outage || failure is not SerializationException)
        {
            await HandleFailureAsync(slot, failure, kind);
            return false;
        }

        if (dispatcher.TryBreak(slot, item, failure))
            return false;
        await GiveUpAsync(slot, item, failure, isPermanent: true);
        return true;
    }

    private async Task HandleFailureAsync(WorkSlot slot, Exception failure, FailureKind kind)
    {
        WorkItem<ConsumedRecord>[] open = [.. slot.Items.Where(static item => !item.IsDone)];
        if (kind == FailureKind.Outage && settings.Rules.IsPresumedOutage(failure))
        {
            if (dispatcher.TryPause(slot, failure))
                return;
            kind = FailureKind.Retriable;
        }

        if (kind == FailureKind.Outage)
            dispatcher.Pause(slot, failure);
        else if (open is not [var item])
            Split(open, failure);
        else if (dispatcher.TryBreak(slot, item, failure))
            return;
        else if (kind == FailureKind.Retriable && item.Failures < settings.Retries)
            Retry(item, failure);
        else if (kind == FailureKind.Retriable && settings is { IsShared: true, RetryDelayMax: not null })
            ReleaseLater(item, failure);
        else
            await GiveUpAsync(slot, item, failure, isPermanent: kind == FailureKind.Permanent);
    }

    // One of the records may be the reason: each of them gets a batch and all retries of its own.
    private void Split(WorkItem<ConsumedRecord>[] batch, Exception failure)
    {
        logger.BatchFailed(failure, batch.Length, batch[0].Partition.Name, batch[0].Offset);
        foreach (WorkItem<ConsumedRecord> item in batch)
        {
            item.IsAlone = true;
            dispatcher.Return(item, TimeSpan.Zero);
        }
    }

    private void Retry(WorkItem<ConsumedRecord> item, Exception failure)
    {
        TimeSpan delay = CountFailure(item);
        WorkerCounters.Retry(settings.Group, item.Partition.Name.Topic, failure);
        logger.RecordFailed(failure, item.Partition.Name, item.Offset, item.Failures, settings.Retries, delay);
        dispatcher.Return(item, delay);
    }

    // The next delivery is the next retry, and must not come sooner than the one before.
    private void ReleaseLater(WorkItem<ConsumedRecord> item, Exception failure)
    {
        item.LastFailure = failure;
        dispatcher.Return(item, CountFailure(item));
    }

    // Returns the time until the next attempt. Each earlier delivery has had all its attempts.
    private TimeSpan CountFailure(WorkItem<ConsumedRecord> item)
    {
        long earlier = group.EarlierDeliveries(item) * (settings.Retries + 1L) + item.Failures;
        TimeSpan delay = settings.DelayAfter(int.CreateSaturating(earlier), scheduler);
        item.Failures++;
        group.Postpone(item, delay);
        return delay;
    }

    private async Task GiveUpAsync(WorkSlot slot, WorkItem<ConsumedRecord> item, Exception failure, bool isPermanent)
    {
        item.Failures++;
        await group.GiveUpAsync(item, failure, isPermanent, slot.Cancellation);
        dispatcher.Finish(item);
    }
}
