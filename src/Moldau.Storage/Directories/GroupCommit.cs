using Moldau.Protocol.Transport;
using Moldau.Storage.Journaling;
using Moldau.Storage.Logs;
using Moldau.Storage.Scheduling;

namespace Moldau.Storage.Directories;

/// <summary>
/// Flushes the logs of a directory in place. A flush covers all appends that arrived while the log was queued or last
/// flushed. Logs queue in lanes that do not wait for one another, and each lane has as much in flight as the <see cref="IoScheduler"/>
/// allows. Each log is queued at most once, so the number of logs bounds the queues. After a failure nothing is flushed again. Thread-safe.
/// </summary>
internal sealed class GroupCommit
{
    // Timers are no finer.
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(2);

    private readonly LogDirectory directory;
    private readonly Lock gate = new();
    private readonly CancellationTokenSource closing = new();
    private readonly TaskCompletionSource drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lane metadata,
        appends,
        newFiles,
        rolled,
        catchingUp;

    // The logs that gather appends before they join their lane, by the time at which they do.
    private readonly PriorityQueue<FlushTicket, TimeSpan> gathering = new();
    private int workers;
    private bool isInRound,
        isTiming,
        closed;

    public GroupCommit(LogDirectory directory)
    {
        this.directory = directory;
        IoScheduler io = directory.Io;
        string path = directory.Path;
        metadata = new Lane($"metadata log in {path}", IoClass.Awaited, () => io.ShareOf(IoClass.Awaited));
        // The appends that a full journal turns away must not take the operations that would empty it.
        appends = new Lane($"flushes in {path}", IoClass.Awaited, () =>
            io.ShareOf(directory.Journal.IsFull ? IoClass.Release : IoClass.Awaited)
        );
        // After a roll or a new leader epoch, a log needs several small flushes in a row.
        newFiles = new Lane(path, IoClass.Awaited, () => io.ShareOf(IoClass.Awaited) with { Flushes = Limits.ConcurrentSmallFlushes });
        rolled = new Lane(directory.BackgroundThreads, IoClass.Release, () => io.ShareOf(IoClass.Release));
        catchingUp = new Lane(directory.BackgroundThreads, IoClass.Reassignment, () => io.ShareOf(IoClass.Reassignment));
    }

    /// <summary>Requests the flush of a log. Never blocks.</summary>
    public void Request(FlushTicket log, FlushScope scope)
    {
        Lane lane;
        lock (gate)
        {
            if (closed || directory.IsOffline || log.Asked >= scope)
                return;
            bool isKnown = log.Asked is not null || log.Covered is not null;
            log.Asked = scope;
            if (isKnown)
                return;
            lane = Enqueue(log);
        }

        StartWorkers(lane);
    }

    /// <summary>Passes the queued logs to the journal if it takes them, after it has been full.</summary>
    public void OfferToJournal()
    {
        FlushTicket[] queued;
        lock (gate)
        {
            queued = closed ? [] : [.. appends.Queue];
            foreach (FlushTicket _ in queued)
                appends.Queue.Dequeue().Asked = null;
        }

        foreach (FlushTicket log in queued)
            LogFlush.Request(log.Log, FlushScope.All);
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

    private Lane Enqueue(FlushTicket log)
    {
        Lane lane =
            log.Owner.SpaceUse == SpaceUse.MetadataLog ? metadata
            : log.Asked == FlushScope.Rolled ? rolled
            : log.Owner.IsCatchingUp ? catchingUp
            : Journal.Suffices(log.Log) && log.Log.Mark.State != MarkState.Wanted ? appends
            : newFiles;
        // A follower fetches once for each flush, so its leader gathers the appends for it.
        TimeSpan interval =
            lane == appends && !log.Owner.IsFollower
                ? directory.Io.Policy.FlushInterval(LogWriteBack.DirtyBytes(log.Log), log.BytesPerSecond)
                : default;
        if (interval > TimeSpan.Zero && log.TakenAt + interval - directory.Io.Now > Tick)
            gathering.Enqueue(log, log.TakenAt + interval);
        else
            lane.Queue.Enqueue(log);
        return lane;
    }

    private void StartWorkers(Lane lane)
    {
        if (lane == appends && EndGathering())
            _ = directory.Scheduler.Start("gathered flushes", TickAsync);
        if (!HasRounds(lane))
        {
            while (TryTake(lane) is { } first)
                StartWorker(lane, first);
            return;
        }

        lock (gate)
        {
            if (isInRound || !CanTake(lane))
                return;
            (isInRound, workers) = (true, workers + 1);
        }

        _ = directory.Scheduler.StartOn(lane.Threads, "group-commit", RunRoundAsync);
    }

    // Queues the logs that have gathered for long enough. Returns whether the caller has to start the timer for the others.
    private bool EndGathering()
    {
        lock (gate)
        {
            while (gathering.TryPeek(out _, out TimeSpan due) && due - directory.Io.Now <= Tick)
                appends.Queue.Enqueue(gathering.Dequeue());
            if (isTiming || gathering.Count == 0)
                return false;
            workers++;
            return isTiming = true;
        }
    }

    private async Task TickAsync()
    {
        try
        {
            await directory.Scheduler.Delay(2 * Tick);
            lock (gate)
                isTiming = false;
            StartWorkers(appends);
        }
        finally
        {
            EndWorker();
        }
    }

    private bool HasRounds(Lane lane) => lane == appends && directory.Io.Policy.FlushesInRounds;

    // Separate method, so that a request which starts nothing allocates no closure.
    private void StartWorker(Lane lane, FlushTicket first) =>
        _ = directory.Scheduler.StartOn(lane.Threads, "group-commit", () => WorkAsync(lane, first));

    // Logs join a round for as long as the pages of others are being written, and their flushes then need one commit. If each were flushed
    // by itself, the file system would commit without a pause, which takes a quarter more operations.
    private async Task RunRoundAsync()
    {
        try
        {
            foreach (FlushTicket log in await WriteRoundAsync())
                StartWorker(appends, log);
            lock (gate)
                isInRound = false;
            StartWorkers(appends);
        }
        finally
        {
            EndWorker();
        }
    }

    private async Task<List<FlushTicket>> WriteRoundAsync()
    {
        List<FlushTicket> round = [];
        for (int written = 0; ; written = round.Count)
        {
            while (TryTake(appends) is { } log)
                round.Add(log);
            if (round.Count == written)
                return round;
            await WriteBackAsync(round[written..]);
        }
    }

    // After a shortage, the flushes write the pages.
    private Task WriteBackAsync(List<FlushTicket> logs) =>
        directory.Io.RunAsync(
            IoClass.Awaited,
            write => directory.Scheduler.RunInPlaceOn(appends.Threads, write),
            () => directory.Attempt(() => LogWriteBack.TryWrite(logs.Select(static each => each.Log), appends.PieceBytes))
        );

    private bool CanTake(Lane lane) =>
        lane.Queue.Count > 0
        && !drained.Task.IsCompleted
        && lane.Share() is var share
        && lane.Running < share.Flushes
        && lane.FlightBytes < share.Bytes;

    private FlushTicket? TryTake(Lane lane)
    {
        lock (gate)
        {
            if (!CanTake(lane))
                return null;
            FlushTicket log = lane.Queue.Dequeue();
            (log.Covered, log.Asked, log.TakenAt) = (log.Asked, null, directory.Io.Now);
            // A large log leaves room for the others of its lane.
            log.FlightBytes = Math.Min(LogWriteBack.DirtyBytes(log.Log, log.Covered!.Value), lane.PieceBytes);
            (lane.Running, lane.FlightBytes, workers) = (lane.Running + 1, lane.FlightBytes + log.FlightBytes, workers + 1);
            return log;
        }
    }

    // Stays on its thread for as long as the lane has logs.
    private async Task WorkAsync(Lane lane, FlushTicket? log)
    {
        while (log is not null)
        {
            try
            {
                await FlushAsync(lane, log);
                log = TakeNext(lane, log);
            }
            finally
            {
                EndWorker();
            }
        }
    }

    private void EndWorker()
    {
        lock (gate)
        {
            if (--workers == 0 && closed)
                drained.TrySetResult();
        }
    }

    private FlushTicket? TakeNext(Lane lane, FlushTicket flushed)
    {
        Lane? again;
        FlushTicket? next;
        lock (gate)
        {
            (lane.Running, lane.FlightBytes, flushed.Covered) = (lane.Running - 1, lane.FlightBytes - flushed.FlightBytes, null);
            again = flushed.Asked is null ? null : Enqueue(flushed);
            next = HasRounds(lane) ? null : TryTake(lane);
        }

        StartWorkers(lane);
        if (again is not null && again != lane)
            StartWorkers(again);
        return next;
    }

    // The only place that handles a failed flush: the directory goes offline.
    private async Task FlushAsync(Lane lane, FlushTicket log)
    {
        if (directory.IsOffline)
            return;
        if (lane == appends || lane == newFiles)
            directory.Io.PartitionAwaited();
        try
        {
            await WriteAsync(lane, log, log.Covered!.Value);
        }
        catch (IOException failure)
        {
            if (directory.StaysOnlineAfter(failure))
                await RetryAsync(log);
            else
                directory.Fail(failure);
            return;
        }

        // Notify even if a checkpoint has flushed the log first: appends are waiting for this call.
        using (LoopQueue.Gather())
            directory.Listener.Flushed(log.Owner);
    }

    private async Task WriteAsync(Lane lane, FlushTicket log, FlushScope scope)
    {
        if (LogWriteBack.DirtyBytes(log.Log, scope) > lane.PieceBytes)
            await WriteBackAsync(lane, log.Log, scope);
        long appended = log.AppendedBytes;
        using RunningIo running = directory.Io.Begin(lane.Work);
        log.BegunAt = Math.Max(1, directory.Scheduler.Time.GetTimestamp());
        try
        {
            await directory.Scheduler.RunInPlaceOn(lane.Threads, log.Run);
        }
        finally
        {
            log.BegunAt = 0;
        }

        IoCost cost = IoCost.OfAppend(log.WrittenBytes, lane.Running);
        // At least one other file and the folder are flushed too.
        if (lane == newFiles)
            cost = cost.And(IoCost.OfAppend(1, lane.Running)).And(IoCost.OfAppend(1, lane.Running));
        directory.FlushTook(running.End(cost));
        if (scope == FlushScope.All)
            log.Settle(appended);
    }

    private Task WriteBackAsync(Lane lane, LogState log, FlushScope scope) =>
        LogWriteBack.RunAsync(log, scope, lane.Work, () => lane.PieceBytes, write => directory.Scheduler.RunInPlaceOn(lane.Threads, write));

    // The flush itself has not failed: something else could not be opened or written. The appends that wait for it continue to wait.
    private Task RetryAsync(FlushTicket log)
    {
        Request(log, log.Covered!.Value);
        return directory.PauseAfterShortageAsync(closing.Token);
    }

    /// <summary>Represents a queue of logs, and its flushes in progress. Changed with the lock of the group commit held.</summary>
    private sealed class Lane(string threads, IoClass work, Func<IoShare> share)
    {
        public string Threads => threads;

        public IoClass Work => work;

        public Func<IoShare> Share => share;

        public int PieceBytes => share().Bytes * 3 / 4;

        public Queue<FlushTicket> Queue { get; } = new();

        public int Running { get; set; }

        public long FlightBytes { get; set; }
    }
}
