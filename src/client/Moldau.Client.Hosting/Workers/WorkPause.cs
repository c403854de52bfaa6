using Microsoft.Extensions.Logging;
using Moldau.Client.Consuming;
using Moldau.Client.Failures;
using Moldau.Client.Waiting;
using Moldau.Runtime;

namespace Moldau.Client.Hosting.Workers;

/// <summary>
/// Represents whether a worker pauses because a dependency has failed. A paused worker starts one record at a time, the probe, at growing
/// intervals, and continues when a probe finds the dependency working. Guarded by the lock of the <see cref="WorkDispatcher"/>.
/// </summary>
internal sealed class WorkPause(WorkerSettings settings, IScheduler scheduler, TimeProvider clock, ILogger logger)
{
    /// <summary>The probes that fail before another record is tried too. Most outages are over by then.</summary>
    private const int ProbesAlone = 3;

    /// <summary>The <see cref="WorkItem{T}.Relapses"/> after which a record has failed by itself. One could be chance.</summary>
    private const int RelapsesMax = 3;

    private readonly Backoff intervals = FailurePolicy.ProbeIntervals(scheduler);
    private readonly LogThrottle throttle = new(clock);
    private volatile string? reason;
    private long since;
    private int probes;

    // The records that have just failed, and when they are tried again, while another one shows whether the dependency works.
    private (WorkItem<ConsumedRecord>[] Items, long AgainAtMs)? suspects;

    /// <summary>Gets why the worker pauses; null if it does not. Thread-safe.</summary>
    public string? Reason => reason;

    public bool IsActive => reason is not null;

    /// <summary>Gets the breaker; null if the worker has none.</summary>
    public FailureBreaker? Breaker { get; } = settings.BreakerRecords is { } records ? new FailureBreaker(records) : null;

    /// <summary>Gets the slot that handles the probe; null between two probes.</summary>
    public WorkSlot? Probe { get; private set; }

    /// <summary>Gets when the next probe may start, in milliseconds of the monotonic clock.</summary>
    public long ProbeAtMs { get; private set; }

    /// <summary>Gets or sets the number of calls of the handler that have succeeded.</summary>
    public long Successes { get; set; }

    /// <summary>
    /// Pauses for an exception whose whole type the application has named, unless the dependency works and the records are the reason: one
    /// status 404 must not stop all partitions.
    /// </summary>
    /// <returns>False if the failure counts as that of the records.</returns>
    public bool TryPostpone(WorkQueue<ConsumedRecord> queue, WorkSlot slot, Exception failure)
    {
        int relapses = 0;
        foreach (WorkItem<ConsumedRecord> item in slot.Items.Where(static item => !item.IsDone))
        {
            if (item.PausedAt < Successes)
                item.Relapses++;
            item.PausedAt = Successes;
            relapses = Math.Max(relapses, item.Relapses);
        }

        if (relapses >= RelapsesMax)
            return false;
        // At once, so that the other record hardly ever overtakes these at the end of an outage.
        bool triesAnother = suspects is null && (!IsActive || slot == Probe) && (relapses > 0 || probes >= ProbesAlone);
        Postpone(queue, slot, failure, triesAnother);
        if (triesAnother)
            (suspects, ProbeAtMs) = (([.. slot.Items], ProbeAtMs), 0);
        return true;
    }

    /// <summary>Returns whether a probe may start.</summary>
    public bool MayProbe(long nowMs) => Probe is null && ProbeAtMs <= nowMs;

    /// <summary>Returns the records of a slot that are not done to the queue, and begins or prolongs the pause.</summary>
    /// <param name="queue">The queue.</param>
    /// <param name="slot">The slot.</param>
    /// <param name="failure">The reason.</param>
    /// <param name="takesAnother">Whether probes take all other records before these.</param>
    public void Postpone(WorkQueue<ConsumedRecord> queue, WorkSlot slot, Exception failure, bool takesAnother)
    {
        WorkItem<ConsumedRecord>[] open = [.. slot.Items.Where(static item => !item.IsDone)];
        if (slot == Probe && suspects is not null)
        {
            takesAnother = true;
            ReturnToSuspects(queue);
        }
        else if (!IsActive || slot == Probe)
        {
            // Records that had started before the pause say nothing new.
            Fail(open[0].Record, failure);
        }

        foreach (WorkItem<ConsumedRecord> item in open)
            queue.Return(item, takesAnother ? WorkQueue<ConsumedRecord>.Parked : 0);
    }

    /// <summary>Starts a record as the probe, if one is due.</summary>
    public bool TryStartProbe(WorkQueue<ConsumedRecord> queue, WorkSlot slot, long nowMs)
    {
        if (!MayProbe(nowMs))
            return false;
        if (!queue.TryStart(nowMs, 1, slot.Items))
            queue.Unpark(item => suspects?.Items.Contains(item) != true);
        if (slot.Items.Count > 0 || queue.TryStart(nowMs, 1, slot.Items))
        {
            Probe = slot;
            probes++;
            return true;
        }

        if (suspects is not null)
            ReturnToSuspects(queue);
        // The records that have failed belong to another worker now.
        else if (queue.Running == 0)
            End(queue);
        return false;
    }

    /// <summary>Ends the pause if a slot has ended the probe without <see cref="Postpone"/>.</summary>
    public void EndProbe(WorkQueue<ConsumedRecord> queue, WorkSlot slot)
    {
        if (slot != Probe)
            return;
        Probe = null;
        // A probe that was cancelled says nothing about the dependency.
        if (slot.HasSucceeded || !slot.IsCancelled)
            End(queue);
    }

    private void ReturnToSuspects(WorkQueue<ConsumedRecord> queue)
    {
        (WorkItem<ConsumedRecord>[] items, ProbeAtMs) = suspects!.Value;
        (suspects, Probe) = (null, null);
        queue.Unpark(item => items.Contains(item));
    }

    private void Fail(in ConsumedRecord record, Exception failure)
    {
        if (!IsActive)
            since = clock.GetTimestamp();
        string cause = $"{failure.GetType()}: {failure.Message}";
        reason = Breaker is { IsOpen: true }
            ? $"most of the last {settings.BreakerRecords} records have failed, the last one with {cause}"
            : cause;
        Probe = null;
        TimeSpan interval = intervals.Next();
        ProbeAtMs = clock.MonotonicMs + (long)interval.TotalMilliseconds;
        if (throttle.ShouldLog())
            logger.WorkerPaused(failure, settings.Group, record.Partition, record.Offset, interval, reason);
    }

    private void End(WorkQueue<ConsumedRecord> queue)
    {
        (reason, probes, suspects) = (null, 0, null);
        queue.Unpark();
        intervals.Reset();
        throttle.Reset();
        Breaker?.Close();
        logger.WorkerResumed(settings.Group, settings.Topic, clock.GetElapsedTime(since));
    }
}
