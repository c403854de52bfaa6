using Moldau.Client.Consuming;
using Moldau.Client.Groups;
using Moldau.Client.Sharing;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Client.Hosting.Workers;

/// <summary>
/// Gives the records of a <see cref="WorkQueue{T}"/> to the handlers of a worker, and waits for them. Thread-safe: the loop that polls adds
/// records, and each handler has a <see cref="WorkSlot"/>.
/// </summary>
internal sealed class WorkDispatcher
{
    /// <summary>A timer takes 49 days at most, and a record may have to wait longer.</summary>
    private const long LongestWaitMs = 24 * 60 * 60 * 1000;

    private readonly WorkerSettings settings;
    private readonly TimeProvider time;
    private readonly WorkPause pause;
    private readonly Action wakePoll;
    private readonly WorkRoom room;
    private readonly Lock gate = new();
    private readonly WorkQueue<ConsumedRecord> queue = new();
    private readonly Queue<TaskCompletionSource> idle = new();
    private readonly List<WorkSlot> slots = [];
    private readonly List<TaskCompletionSource> drains = [];
    private Lease? lease;
    private bool isStopping;
    private bool isOver;

    /// <summary>Initializes a dispatcher without records.</summary>
    /// <param name="settings">The settings of the worker.</param>
    /// <param name="time">The worker's clock.</param>
    /// <param name="pause">Whether the worker pauses.</param>
    /// <param name="wakePoll">Ends the current poll, because there is room for records or a record waits for its time.</param>
    public WorkDispatcher(WorkerSettings settings, TimeProvider time, WorkPause pause, Action wakePoll)
    {
        (this.settings, this.time, this.pause, this.wakePoll) = (settings, time, pause, wakePoll);
        room = new WorkRoom(settings, queue);
        Offsets = new WorkOffsets(queue, gate);
    }

    /// <summary>Gets the offsets to which the handlers have come.</summary>
    public WorkOffsets Offsets { get; }

    /// <summary>Gets whether a handler is free and has no record to start, so that a member of a share group should acquire some.</summary>
    public bool NeedsRecords
    {
        get
        {
            lock (gate)
                return !isStopping
                    && !settings.IsSwitchedOff
                    && queue.Running < settings.Handlers
                    && !queue.MayStart(NowMs)
                    && queue.Delayed < settings.OpenMax
                    && queue.DelayedBytes < settings.OpenBytesMax;
        }
    }

    /// <summary>Gets whether the worker pauses, and waits for the time of the next probe.</summary>
    public bool IsBetweenProbes
    {
        get
        {
            lock (gate)
                return pause is { IsActive: true, Probe: null };
        }
    }

    /// <summary>Starts records only while a lease is valid, and cancels those in work when it is not. Called before the first record.</summary>
    public void Follow(Lease followed)
    {
        lease = followed;
        followed.Changed += () =>
        {
            lock (gate)
            {
                WakeAll();
                NotifyEnded();
            }

            Cancel(slot => slot.Items.Count > 0 && !followed.IsValid);
        };
    }

    /// <summary>Lets handlers and drains see that the application has paused or resumed the worker.</summary>
    public void Switched()
    {
        lock (gate)
        {
            WakeAll();
            NotifyEnded();
        }

        wakePoll();
    }

    /// <summary>Adds a slot for a handler.</summary>
    public WorkSlot AddSlot()
    {
        var slot = new WorkSlot();
        lock (gate)
            slots.Add(slot);
        return slot;
    }

    /// <summary>Ends the records of a slot if they have succeeded, and waits for the next ones. Returns false when the worker has stopped.</summary>
    public Task<bool> NextAsync(WorkSlot slot)
    {
        bool hasRoom,
            hasNext;
        TaskCompletionSource? waiting;
        lock (gate)
        {
            hasRoom = FinishSucceeded(slot);
            pause.EndProbe(queue, slot);
            hasNext = TryStart(slot, out waiting);
        }

        if (hasRoom || (waiting is not null && (settings.IsShared || HasWindow)))
            wakePoll();
        return waiting is null ? Task.FromResult(hasNext) : WaitAsync(slot, waiting);
    }

    /// <summary>Ends records for which nothing is left to do.</summary>
    public void Finish(WorkItem<ConsumedRecord> item)
    {
        bool hasRoom;
        lock (gate)
        {
            queue.Finish(item);
            hasRoom = room.IsNew(item.Partition);
            NotifyEnded();
        }

        if (hasRoom)
            wakePoll();
    }

    /// <summary>Holds back the commit of the only record of a slot until <see cref="EndOutput"/>.</summary>
    public void AwaitOutput(WorkSlot slot)
    {
        lock (gate)
            (slot.Items[0].AwaitsOutput, slot.Items[0].HeldSince) = (true, slot.StartedAt);
    }

    /// <summary>Lets a record be committed whose <see cref="WorkItem{T}.AwaitsOutput"/> is over.</summary>
    public void EndOutput(WorkItem<ConsumedRecord> item)
    {
        bool hasRoom;
        lock (gate)
        {
            item.AwaitsOutput = false;
            item.Partition.Advance();
            hasRoom = room.IsNew(item.Partition);
            NotifyEnded();
        }

        if (hasRoom)
            wakePoll();
    }

    /// <summary>Returns whether the open records of a partition are handled again, by this worker or by another one.</summary>
    public bool IsAbandoned(WorkPartition<ConsumedRecord> partition)
    {
        lock (gate)
            return partition.Limit < 0;
    }

    /// <summary>
    /// Starts no further records of a partition. Unless it is being revoked, <see cref="TakeRewound"/> then begins again at its first open
    /// record, so that each key keeps its order.
    /// </summary>
    public void Rewind(WorkPartition<ConsumedRecord> partition)
    {
        lock (gate)
        {
            bool isKept = partition.Limit == long.MaxValue || partition.IsRewinding;
            Abandon([partition]);
            partition.IsRewinding = isKept;
            NotifyEnded();
        }

        wakePoll();
    }

    /// <summary>Does what <see cref="Rewind"/> does, but also repeats the records from an offset on that were done.</summary>
    public void Repeat(TopicPartition name, long offset)
    {
        WorkPartition<ConsumedRecord>? partition;
        lock (gate)
        {
            if (!queue.TryGet(name, out partition))
                return;
            partition.RepeatFrom = offset;
        }

        Rewind(partition);
    }

    /// <summary>Returns the partitions of <see cref="Rewind"/> whose handlers have ended, with the offsets to which the caller seeks.</summary>
    public List<(TopicPartition Partition, long Offset)> TakeRewound()
    {
        List<(TopicPartition Partition, long Offset)> rewound = [];
        lock (gate)
        {
            foreach (WorkPartition<ConsumedRecord> partition in queue.Partitions)
            {
                if (partition is { IsRewinding: true, Running: 0 })
                    rewound.Add((partition.Name, partition.RewindOffset));
            }

            foreach ((TopicPartition name, _) in rewound)
                queue.Assign(name);
        }

        return rewound;
    }

    /// <summary>Ends a record that has to start again after a time.</summary>
    public void Return(WorkItem<ConsumedRecord> item, TimeSpan delay)
    {
        lock (gate)
        {
            if (item.Failures > 0)
                item.HeldSince ??= time.GetTimestamp();
            queue.Return(item, delay > TimeSpan.Zero ? NowMs + (long)delay.TotalMilliseconds : 0);
            NotifyEnded();
        }

        wakePoll();
    }

    /// <summary>Pauses the worker because a dependency has failed, and returns the records of a slot that are not done.</summary>
    public void Pause(WorkSlot slot, Exception failure)
    {
        lock (gate)
        {
            pause.Postpone(queue, slot, failure, takesAnother: false);
            NotifyEnded();
        }

        wakePoll();
    }

    /// <inheritdoc cref="WorkPause.TryPostpone"/>
    public bool TryPause(WorkSlot slot, Exception failure)
    {
        lock (gate)
        {
            if (!pause.TryPostpone(queue, slot, failure))
                return false;
            NotifyEnded();
        }

        wakePoll();
        return true;
    }

    /// <summary>Ends the record of a slot that the group delivers again. As a probe, it says nothing about the dependency.</summary>
    public void Withdraw(WorkSlot slot, WorkItem<ConsumedRecord> item)
    {
        Cancel(each => each == slot);
        Finish(item);
    }

    /// <summary>Counts the failure of a record. If the breaker is open then, does what <see cref="Pause"/> does and returns true.</summary>
    public bool TryBreak(WorkSlot slot, WorkItem<ConsumedRecord> failed, Exception failure)
    {
        if (pause.Breaker is not { } breaker)
            return false;
        lock (gate)
        {
            if (failed.Failures == 0)
                breaker.Count(hasFailed: true);
            if (!breaker.IsOpen)
                return false;
            // The record itself may be the reason, so that the next probe takes another one.
            pause.Postpone(queue, slot, failure, takesAnother: slot == pause.Probe);
            NotifyEnded();
        }

        wakePoll();
        return true;
    }

    /// <summary>Begins with partitions that were assigned to the worker.</summary>
    public void Assign(IEnumerable<TopicPartition> partitions)
    {
        lock (gate)
        {
            foreach (TopicPartition partition in partitions)
                queue.Assign(partition);
            if (isStopping)
                CloseAll();
        }
    }

    /// <summary>Starts no further records of partitions, except those before one that has started. Returns their state.</summary>
    /// <param name="partitions">The partitions.</param>
    /// <param name="removes">Whether they are not assigned any more.</param>
    public IReadOnlyList<WorkPartition<ConsumedRecord>> Close(IEnumerable<TopicPartition> partitions, bool removes)
    {
        List<WorkPartition<ConsumedRecord>> closed = [];
        lock (gate)
        {
            foreach (TopicPartition name in partitions)
            {
                if (!queue.TryGet(name, out WorkPartition<ConsumedRecord>? partition))
                    continue;
                if (removes)
                    queue.Remove(name, finishesStarted: true);
                else
                    queue.Close(partition, finishesStarted: true);
                closed.Add(partition);
            }
        }

        return closed;
    }

    /// <summary>Waits until no record of closed partitions is in work, and none may start any more.</summary>
    public async Task WaitForEndAsync(IReadOnlyList<WorkPartition<ConsumedRecord>> closed, CancellationToken cancellation)
    {
        while (true)
        {
            // A probe probably waits for the dependency that has failed.
            Cancel(slot => slot == pause.Probe && slot.Items.Exists(item => closed.Contains(item.Partition)));
            var next = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            lock (gate)
            {
                if (closed.All(partition => partition.IsEnded || ((isOver || IsHalted) && partition.Running == 0)))
                {
                    // Their next owner handles the records that a pause has left.
                    Abandon(closed);
                    return;
                }

                drains.Add(next);
            }

            // The loop that polls may wait here, and cannot wake a handler when a record is due.
            using ITimer? due = TimeToNext() is { } wait
                ? time.CreateTimer(static waiting => ((TaskCompletionSource)waiting!).TrySetResult(), next, wait, Timeout.InfiniteTimeSpan)
                : null;
            // Not Task.WaitAsync, which continues on the thread pool instead of the scheduler.
            await using CancellationTokenRegistration registration = cancellation.UnsafeRegister(
                static (waiting, token) => ((TaskCompletionSource)waiting!).TrySetCanceled(token),
                next
            );
            await next.Task;
        }
    }

    /// <summary>Cancels the handlers of closed partitions, and starts none of their records any more.</summary>
    public void Cancel(IReadOnlyList<WorkPartition<ConsumedRecord>> closed)
    {
        lock (gate)
            Abandon(closed);
        Cancel(slot => slot.Items.Exists(item => closed.Contains(item.Partition) && !item.IsDone));
    }

    /// <summary>Adds records that a member of a share group has acquired.</summary>
    public void AddShared(IReadOnlyList<SharedRecord> records)
    {
        lock (gate)
        {
            foreach (SharedRecord record in records)
                queue.AddUnordered(record.Partition, record.Offset, record.ForHandler, record, record.Bytes);
            WakeNext();
        }
    }

    /// <summary>Adds polled records, and returns the partitions to pause and to resume.</summary>
    public (List<TopicPartition> Pause, List<TopicPartition> Resume) Add(IReadOnlyList<ConsumedRecord> records)
    {
        lock (gate)
        {
            long windowEndMs = HasWindow ? NowMs + (long)settings.BatchWindow.TotalMilliseconds : 0;
            foreach (ConsumedRecord record in records)
                queue.Add(
                    record.Partition,
                    record.Key,
                    record.Offset,
                    record.LeaderEpoch,
                    record,
                    settings.DueMsOf(record, time),
                    record.Bytes,
                    windowEndMs
                );
            WakeNext();
            return room.Update(isStopping);
        }
    }

    /// <summary>Returns the time until the next probe, or the next record that waits for its time, is due; null if there is none.</summary>
    public TimeSpan? TimeToNext()
    {
        lock (gate)
        {
            // One reading of the clock: a record that became due between two would get neither a handler nor a positive time.
            long nowMs = NowMs;
            // A record that is due already waits for a handler, and not for the loop that polls.
            queue.ReleaseDue(nowMs);
            WakeNext();
            long? next = pause.IsActive && pause.ProbeAtMs > nowMs ? pause.ProbeAtMs : queue.NextDueMs();
            if (queue.WindowEndMs(nowMs, settings.BatchMax) is { } endMs && !(next < endMs))
                next = endMs;
            return next is { } dueMs ? TimeSpan.FromMilliseconds(Math.Min(dueMs - nowMs, LongestWaitMs)) : null;
        }
    }

    /// <summary>Returns the calls of handlers that are in progress.</summary>
    public HandlerCall[] Calls()
    {
        lock (gate)
            return
            [
                .. slots
                    .Where(static slot => slot.Items.Count > 0)
                    .Select(static slot => new HandlerCall(
                        slot.Items[0].Partition.Name,
                        slot.Items[0].Offset,
                        slot.StartedAt,
                        slot.LimitStartedAt
                    )),
            ];
    }

    /// <summary>Starts no further records, except those before one that has started. Handlers end when these are done.</summary>
    /// <param name="now">Whether handlers end after the records in work.</param>
    public void Stop(bool now = false)
    {
        lock (gate)
        {
            isStopping = true;
            isOver |= now;
            CloseAll();
            WakeAll();
        }

        Cancel(slot => slot == pause.Probe);
        wakePoll();
    }

    /// <summary>Cancels the handlers of some slots.</summary>
    public void Cancel(Func<WorkSlot, bool> isAffected)
    {
        CancellationTokenSource[] sources;
        lock (gate)
            sources = [.. slots.Where(isAffected).Select(static slot => slot.TakeSource())];
        // Callbacks of the application run within the call.
        foreach (CancellationTokenSource source in sources)
            source.Cancel();
    }

    /// <summary>Cancels all handlers.</summary>
    public void CancelAll()
    {
        Stop(now: true);
        Cancel(static _ => true);
    }

    // Ends the records that the handler of a slot has handled. Returns whether the loop that polls has to know of new room.
    private bool FinishSucceeded(WorkSlot slot)
    {
        if (!slot.HasSucceeded)
            return false;
        pause.Successes++;
        bool hasRoom = false;
        foreach (WorkItem<ConsumedRecord> item in slot.Items)
        {
            if (!item.IsDone && item.Failures == 0)
                pause.Breaker?.Count(hasFailed: false);
            if (!item.IsDone)
                queue.Finish(item);
            hasRoom |= room.IsNew(item.Partition);
        }

        queue.Reuse(slot.Items);
        NotifyEnded();
        return hasRoom;
    }

    // Starts the next records of a slot. Returns false without any: when the worker has stopped, or with what the handler has to wait for.
    private bool TryStart(WorkSlot slot, out TaskCompletionSource? waiting)
    {
        waiting = null;
        slot.Clear();
        if (isOver || (isStopping && (queue.IsIdle || IsHalted)))
        {
            WakeAll();
            return false;
        }

        if (
            MayDispatch
            && (
                pause.IsActive
                    ? pause.TryStartProbe(queue, slot, NowMs)
                    : !IsFilling && queue.TryStart(NowForStart, settings.BatchMax, slot.Items)
            )
        )
        {
            slot.StartedAt = time.GetTimestamp();
            WakeNext();
            return true;
        }

        waiting = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        idle.Enqueue(waiting);
        return false;
    }

    private void Abandon(IReadOnlyList<WorkPartition<ConsumedRecord>> closed)
    {
        foreach (WorkPartition<ConsumedRecord> partition in closed)
            queue.Close(partition, finishesStarted: false);
        // The worker may have waited for these records only.
        if (isStopping)
            WakeAll();
    }

    private async Task<bool> WaitAsync(WorkSlot slot, TaskCompletionSource? waiting)
    {
        bool hasNext = false;
        while (waiting is not null)
        {
            await waiting.Task;
            lock (gate)
                hasNext = TryStart(slot, out waiting);
        }

        return hasNext;
    }

    private long NowMs => time.MonotonicMs;

    private bool MayDispatch => lease is not { IsValid: false } && !settings.IsSwitchedOff;

    private bool HasWindow => settings.BatchWindow > TimeSpan.Zero;

    private bool IsFilling => HasWindow && queue.WindowEndMs(NowMs, settings.BatchMax) is not null;

    // Waiting records do not start, so that a drain need not wait for them.
    private bool IsHalted => pause.IsActive || !MayDispatch;

    // Most workers have no record that waits for its time, and need not read the clock for each one.
    private long NowForStart => settings.RetryTopics.Count > 0 || queue.NextDueMs() is not null ? NowMs : 0;

    // Each handler that finds a record wakes the next one, so that no more are woken than there are records.
    private void WakeNext()
    {
        if (idle.Count > 0 && MayDispatch && (pause.IsActive ? pause.MayProbe(NowMs) : queue.MayStart(NowMs) && !IsFilling))
            idle.Dequeue().SetResult();
    }

    private void WakeAll()
    {
        while (idle.TryDequeue(out TaskCompletionSource? waiting))
            waiting.SetResult();
    }

    private void CloseAll()
    {
        foreach (WorkPartition<ConsumedRecord> partition in queue.Partitions)
            queue.Close(partition, finishesStarted: true);
    }

    private void NotifyEnded()
    {
        foreach (TaskCompletionSource waiting in drains)
            waiting.TrySetResult();
        drains.Clear();
    }
}
