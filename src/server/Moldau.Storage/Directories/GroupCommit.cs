using Moldau.Runtime;
using Moldau.Storage.Journaling;
using Moldau.Storage.Logs;
using Moldau.Storage.Scheduling;

namespace Moldau.Storage.Directories;

/// <summary>
/// Flushes the logs of a directory in place. A flush covers all appends that arrived while the log was queued or last flushed. Awaited
/// flushes and those in the background each have as much in flight as the <see cref="IoScheduler"/> allows, and the metadata log waits for
/// neither. Each log waits in at most one queue. After a failure nothing is flushed again. Thread-safe.
/// </summary>
internal sealed class GroupCommit(LogDirectory directory)
{
    private readonly Lock gate = new();
    private readonly CancellationTokenSource closing = new();
    private readonly TaskCompletionSource drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly FlushQueue metadata = new(directory.Io, $"metadata log in {directory.Path}", IoClass.Awaited),
        awaited = new(directory.Io, $"flushes in {directory.Path}", IoClass.Awaited),
        background = new(directory.Io, directory.BackgroundThreads, IoClass.Reassignment);
    private int workers;
    private bool closed;

    /// <summary>Gets whether a flush is in progress. Takes no lock.</summary>
    public bool IsFlushing => Volatile.Read(ref workers) > 0;

    /// <summary>Requests the flush of a log. Never blocks.</summary>
    public void Request(FlushTicket log, FlushScope scope)
    {
        FlushQueue queue;
        lock (gate)
        {
            if (closed || directory.IsOffline || log.Asked >= scope)
                return;
            log.Asked = scope;
            if (log.Covered is not null)
                return;
            queue = Enqueue(log);
        }

        StartWorkers(queue);
    }

    /// <summary>Stops accepting requests, and completes when the accepted ones are done.</summary>
    public Task CloseAsync()
    {
        lock (gate)
        {
            closed = true;
            if (workers == 0)
                drained.TrySetResult();
        }

        closing.Cancel();
        return drained.Task;
    }

    private FlushQueue Enqueue(FlushTicket log)
    {
        FlushQueue queue =
            log.Owner.SpaceUse == SpaceUse.MetadataLog ? metadata
            : log.Asked == FlushScope.Rolled || log.Owner.IsCatchingUp ? background
            : awaited;
        // A log that somebody now waits for leaves its place in the background, which is then skipped.
        if (log.Queue != queue)
            queue.Logs.Enqueue(log);
        log.Queue = queue;
        return queue;
    }

    private void StartWorkers(FlushQueue queue)
    {
        while (TryTake(queue) is { } first)
            StartWorker(queue, first);
    }

    // Separate method, so that a request which starts nothing allocates no closure.
    private void StartWorker(FlushQueue queue, FlushTicket first) =>
        _ = directory.Scheduler.StartOn(queue.Threads, "group-commit", () => WorkAsync(queue, first));

    private FlushTicket? TryTake(FlushQueue queue)
    {
        lock (gate)
        {
            while (queue.Logs.TryPeek(out FlushTicket? moved) && moved.Queue != queue)
                queue.Logs.Dequeue();
            if (queue.Logs.Count == 0 || drained.Task.IsCompleted || !queue.HasRoom)
                return null;
            FlushTicket log = queue.Logs.Dequeue();
            (log.Covered, log.Asked, log.Queue) = (log.Asked, null, null);
            // A large log leaves room for the others.
            log.FlightBytes = Math.Min(LogWriteBack.DirtyBytes(log.Log, log.Covered!.Value), queue.PieceBytes);
            (queue.Running, queue.FlightBytes, workers) = (queue.Running + 1, queue.FlightBytes + log.FlightBytes, workers + 1);
            return log;
        }
    }

    // Stays on its thread for as long as the queue has logs.
    private async Task WorkAsync(FlushQueue queue, FlushTicket? log)
    {
        while (log is not null)
        {
            try
            {
                await FlushAsync(queue, log, log.Covered!.Value);
                log = TakeNext(queue, log);
            }
            finally
            {
                lock (gate)
                {
                    if (--workers == 0 && closed)
                        drained.TrySetResult();
                }
            }
        }
    }

    private FlushTicket? TakeNext(FlushQueue queue, FlushTicket flushed)
    {
        FlushQueue? again;
        FlushTicket? next;
        lock (gate)
        {
            (queue.Running, queue.FlightBytes, flushed.Covered) = (queue.Running - 1, queue.FlightBytes - flushed.FlightBytes, null);
            again = flushed.Asked is null ? null : Enqueue(flushed);
            next = TryTake(queue);
        }

        StartWorkers(queue);
        if (again is not null && again != queue)
            StartWorkers(again);
        return next;
    }

    // The only place that handles a failed flush: the directory goes offline.
    private async Task FlushAsync(FlushQueue queue, FlushTicket log, FlushScope scope)
    {
        if (directory.IsOffline)
            return;
        if (queue == awaited)
            directory.Io.PartitionAwaited();
        try
        {
            await WriteAsync(queue, log, scope);
        }
        catch (IOException failure)
        {
            if (directory.StaysOnlineAfter(failure))
                await RetryAsync(log, scope);
            else
                directory.Fail(failure);
            return;
        }

        if (scope != FlushScope.Mark)
        {
            // Notify even if a checkpoint has flushed the log first: appends are waiting for this call.
            using (LoopQueue.Gather())
                directory.Listener.Flushed(log.Owner);
        }
        else if (log.Log.Mark.State == MarkState.Created)
            directory.Journal.Request(log.Log);
        else
            Request(log, FlushScope.All);
    }

    private async Task WriteAsync(FlushQueue queue, FlushTicket log, FlushScope scope)
    {
        using AwaitedWrite? write = queue == background ? null : directory.Io.BeginAwaited();
        if (LogWriteBack.DirtyBytes(log.Log, scope) > queue.PieceBytes)
            await WriteBackAsync(queue, log.Log, scope);
        (long appended, TimeSpan began) = (log.AppendedBytes, directory.Io.Now);
        log.BegunAt = Math.Max(1, directory.Scheduler.Time.GetTimestamp());
        try
        {
            await directory.Scheduler.RunInPlaceOn(queue.Threads, log.Run);
        }
        finally
        {
            log.BegunAt = 0;
        }

        if (log.HasWritten)
            write?.Completed(isOneWrite: false);
        directory.FlushTook(directory.Io.Now - began);
        if (scope == FlushScope.All)
            log.Settle(appended);
    }

    private Task WriteBackAsync(FlushQueue queue, LogState log, FlushScope scope) =>
        LogWriteBack.RunAsync(log, scope, () => queue.PieceBytes, write => directory.Scheduler.RunInPlaceOn(queue.Threads, write));

    // The flush itself has not failed: something else could not be opened or written. The appends that wait for it continue to wait.
    private Task RetryAsync(FlushTicket log, FlushScope scope)
    {
        Request(log, scope);
        return directory.PauseAfterShortageAsync(closing.Token);
    }

    /// <summary>Represents a queue of logs, and its flushes in progress. Changed with the lock of the group commit held.</summary>
    private sealed class FlushQueue(IoScheduler io, string threads, IoClass work)
    {
        public string Threads => threads;

        public bool HasRoom => io.ShareOf(work) is var share && Running < share.Flushes && FlightBytes < share.Bytes;

        public int PieceBytes => io.ShareOf(work).Bytes * 3 / 4;

        public Queue<FlushTicket> Logs { get; } = new();

        public int Running { get; set; }

        public long FlightBytes { get; set; }
    }
}
