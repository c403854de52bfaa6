using Moldau.Protocol.Transport;
using Moldau.Storage.Logs;

namespace Moldau.Storage.Directories;

/// <summary>
/// Flushes the logs of a directory in place and together, without a timer. A round flushes all logs that were requested during the previous
/// round, some of them concurrently. Each log is queued at most once, so the number of logs bounds the queue. After a failure nothing is
/// flushed again.
/// </summary>
internal sealed class GroupCommit(LogDirectory directory)
{
    private readonly Lock gate = new();
    private List<FlushTicket> queue = [];
    private List<FlushTicket> round = [];
    private Task running = Task.CompletedTask;
    private readonly CancellationTokenSource closing = new();
    private volatile bool isRunning;
    private bool closed;

    /// <summary>Gets whether a round is in progress.</summary>
    public bool IsRunning => isRunning;

    /// <summary>Requests the flush of a log. Never blocks.</summary>
    public void Request(FlushTicket log, FlushScope scope)
    {
        lock (gate)
        {
            if (closed || directory.IsOffline)
                return;
            if (log.Asked is { } queued)
            {
                if (scope > queued)
                    log.Asked = scope;
                return;
            }

            log.Asked = scope;
            queue.Add(log);
            if (isRunning)
                return;
            isRunning = true;
            running = directory.Scheduler.StartOn(directory.Path, "group-commit", DrainAsync);
        }
    }

    /// <summary>Stops accepting requests, and completes when the accepted ones are done.</summary>
    public async Task CloseAsync()
    {
        Task last;
        lock (gate)
        {
            closed = true;
            last = running;
        }

        closing.Cancel();
        await last;
    }

    private async Task DrainAsync()
    {
        while (TakeRound())
        {
            if (round.Count == 1)
            {
                await FlushAsync(round[0]);
                continue;
            }

            int next = -1;
            var workers = new Task[Math.Min(round.Count, ConcurrencyOf(round))];
            for (int i = 0; i < workers.Length; i++)
                workers[i] = WorkerAsync();
            await Task.WhenAll(workers);

            async Task WorkerAsync()
            {
                for (int i = Interlocked.Increment(ref next); i < round.Count; i = Interlocked.Increment(ref next))
                    await FlushAsync(round[i]);
            }
        }
    }

    // A new leader epoch takes two more flushes, which move no data.
    private static int ConcurrencyOf(List<FlushTicket> round) =>
        Math.Clamp(round.Count(static ticket => ticket.Log.Epochs.Dirty), Limits.ConcurrentFlushes, Limits.ConcurrentSmallFlushes);

    private bool TakeRound()
    {
        lock (gate)
        {
            (queue, round) = (round, queue);
            queue.Clear();
            foreach (FlushTicket log in round)
            {
                log.Covered = log.Asked!.Value;
                log.Asked = null;
            }

            return isRunning = round.Count > 0;
        }
    }

    // The flush itself has not failed: something else could not be opened or written. The appends that wait for it continue to wait.
    private async Task RetryAsync(FlushTicket log)
    {
        Request(log, log.Covered);
        await directory.PauseAfterShortageAsync(closing.Token);
    }

    // The only place that handles a failed flush: the directory goes offline.
    private async Task FlushAsync(FlushTicket log)
    {
        if (directory.IsOffline)
            return;
        long begun = directory.Scheduler.Time.GetTimestamp();
        log.BegunAt = Math.Max(1, begun);
        try
        {
            await (round.Count == 1 ? directory.Scheduler.RunInPlaceOn(directory.Path, log.Run) : directory.RunBlocking(log.Run));
        }
        catch (IOException failure)
        {
            if (directory.StaysOnlineAfter(failure))
                await RetryAsync(log);
            else
                directory.Fail(failure);
            return;
        }
        finally
        {
            log.BegunAt = 0;
        }

        directory.FlushTook(directory.Scheduler.Time.GetElapsedTime(begun));
        // Notify even if a checkpoint has flushed the log first: appends are waiting for this call.
        using (LoopQueue.Gather())
            directory.Listener.Flushed(log.Owner);
    }
}
