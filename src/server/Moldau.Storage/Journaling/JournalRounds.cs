using Moldau.Runtime;
using Moldau.Storage.Logs;
using Moldau.Storage.Scheduling;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Writes the frames of the journal, one at a time: a round covers the logs that were requested during the previous one, and those that
/// have waited for room. Each log is queued at most once. Thread-safe. A request takes a lock only if it has to start the loop.
/// </summary>
internal sealed class JournalRounds
{
    private readonly LogDirectory directory;
    private readonly string thread;
    private readonly TimeSpan interval;
    private readonly Action commit,
        pause;
    private readonly Func<Task> drain;
    private readonly WarningLimiter fullMessages;
    private readonly Lock gate = new();
    private readonly List<RoundTicket> round = [];

    // The end of a list through RoundTicket.QueuedAfter.
    private RoundTicket? lastQueued;
    private Task running = Task.CompletedTask;
    private TimeSpan roundBegan,
        wait;
    private long begunAt;
    private int frameBytes;
    private bool isRunning,
        isResumed,
        isHeld;
    private volatile bool closed;

    public JournalRounds(LogDirectory directory, LogStoreOptions options)
    {
        this.directory = directory;
        interval = TimeSpan.FromMilliseconds(options.JournalIntervalMs ?? 0);
        // Its own thread, so that it does not wait behind the flushes in place.
        thread = $"journal of {directory.Path}";
        commit = directory.Scheduler.Guard(Commit);
        // Not a timer, which fires up to 4 ms late.
        pause = directory.Scheduler.Guard(() => directory.Scheduler.Pause(wait));
        drain = DrainAsync;
        fullMessages = new WarningLimiter(directory.Scheduler.Time, TimeSpan.FromMilliseconds(Limits.ShortageMessageMs));
    }

    /// <summary>Gets the timestamp at which the round in progress began; 0 if there is none.</summary>
    public long BegunAt => Volatile.Read(ref begunAt);

    /// <summary>
    /// Gets for how long a frame has been waiting for a volume of its own. The <see cref="IoScheduler"/> does not count such frames, because
    /// the progress of one volume would hide a stall of the other.
    /// </summary>
    public TimeSpan StalledFor => IsApart && BegunAt is > 0 and var begun ? directory.Scheduler.Time.GetElapsedTime(begun) : TimeSpan.Zero;

    private bool IsApart => directory.Journal.Volume is not null;

    /// <summary>Gets whether logs wait for room in the ring.</summary>
    public bool IsHeld => Volatile.Read(ref isHeld);

    /// <summary>Gets whether no further round begins.</summary>
    public bool IsClosed => closed;

    /// <summary>Queues a log for the next round, unless it is queued. Never blocks.</summary>
    public void Enqueue(RoundTicket ticket)
    {
        if (!ticket.TryQueue())
            return;
        RoundTicket? before;
        do ticket.QueuedAfter = before = Volatile.Read(ref lastQueued);
        while (Interlocked.CompareExchange(ref lastQueued, ticket, before) != before);
        Run();
    }

    /// <summary>Gives the logs that wait for room another round. Never blocks.</summary>
    public void Resume()
    {
        // A full fence: either the loop sees this before it ends, or its logs are seen here.
        Interlocked.Exchange(ref isResumed, true);
        if (IsHeld)
            Run();
    }

    /// <summary>Stops accepting requests, and completes when the accepted ones are done, passed on, or wait for room.</summary>
    public Task CloseAsync()
    {
        lock (gate)
        {
            closed = true;
            return running;
        }
    }

    private void Run()
    {
        if (!TryBecomeRunner())
            return;
        lock (gate)
        {
            if (!closed)
                running = directory.Scheduler.StartOn(thread, "journal", drain);
        }
    }

    private bool TryBecomeRunner() => !Volatile.Read(ref isRunning) && !Interlocked.Exchange(ref isRunning, true);

    private async Task DrainAsync()
    {
        // A frame changes the room, and may have been full.
        for (bool isLeft = false; !directory.IsOffline && (isLeft || HasWork()); isLeft = round.Count > 0 && frameBytes > 0)
        {
            if (!isLeft && (wait = TimeUntilDue()) > TimeSpan.Zero)
                await directory.Scheduler.RunInPlaceOn(thread, pause);
            TakeQueued();
            await CommitAsync();
            using (LoopQueue.Gather())
            {
                foreach (RoundTicket ticket in round)
                    Conclude(ticket);
            }

            round.RemoveAll(static ticket => ticket.Outcome is not (JournalOutcome.NextRound or JournalOutcome.Held));
            SetHeld(round.Count > 0 && (frameBytes == 0 || round[0].Outcome == JournalOutcome.Held));
        }
    }

    private bool IsRoundDue => Volatile.Read(ref lastQueued) is not null || (IsHeld && Volatile.Read(ref isResumed));

    // Ends the loop unless a round is due. A request that arrives meanwhile has either seen the end, or is seen here.
    private bool HasWork()
    {
        if (IsRoundDue)
            return true;
        lock (gate)
        {
            Interlocked.Exchange(ref isRunning, false);
            return IsRoundDue && TryBecomeRunner();
        }
    }

    // In whole milliseconds, since threads sleep no finer.
    private TimeSpan TimeUntilDue() =>
        interval == TimeSpan.Zero || directory.Journal.Usage.Logs < Limits.ManyLogs
            ? TimeSpan.Zero
            : TimeSpan.FromMilliseconds(Math.Round((roundBegan + interval - directory.Io.Now).TotalMilliseconds));

    private void TakeQueued()
    {
        Interlocked.Exchange(ref isResumed, false);
        int left = round.Count;
        for (RoundTicket? ticket = Interlocked.Exchange(ref lastQueued, null); ticket is not null; ticket = ticket.TakeFromQueue())
            round.Add(ticket);
        round.Reverse(left, round.Count - left);
        roundBegan = directory.Io.Now;
    }

    private async Task CommitAsync()
    {
        // Also if frames go to another volume: during a commit of ext4, appends wait for the queue of their own.
        directory.Io.PartitionAwaited();
        using AwaitedWrite? write = IsApart ? null : directory.Io.BeginAwaited();
        TimeSpan began = directory.Io.Now;
        Volatile.Write(ref begunAt, Math.Max(1, directory.Scheduler.Time.GetTimestamp()));
        frameBytes = 0;
        try
        {
            await directory.Scheduler.RunInPlaceOn(thread, commit);
            if (frameBytes > 0)
                directory.FlushTook(write?.Completed(isOneWrite: true) ?? directory.Io.CompletedElsewhere(began));
        }
        // The only place that handles a failed round. Without space or descriptors, the logs are flushed in place.
        catch (IOException failure)
        {
            directory.FailUnlessShortage(failure);
            round.ForEach(static ticket => ticket.Outcome = JournalOutcome.InPlace);
        }

        Volatile.Write(ref begunAt, 0);
    }

    private void Commit()
    {
        frameBytes = directory.Journal.Frames.Commit(round);
        directory.Journal.Growth.WakeIfDue();
    }

    private void Conclude(RoundTicket ticket)
    {
        switch (ticket.Outcome)
        {
            case JournalOutcome.Durable:
                ticket.Flush.Settle(ticket.JournaledBytes);
                directory.Listener.Flushed(ticket.Flush.Owner);
                break;
            case JournalOutcome.InPlace:
                ticket.LeaveRound();
                directory.Commits.Request(ticket.Flush, FlushScope.All);
                break;
        }
    }

    // The wait for room counts as one for the volume, so that a release which hangs is noticed.
    private void SetHeld(bool value)
    {
        if (Interlocked.Exchange(ref isHeld, value) == value)
            return;
        directory.Io.CountAwaited(value ? 1 : -1);
        if (value && directory.Journal.Release.IsBehind && fullMessages.ShouldLog(out _))
            LogMessages.JournalFull(directory.Logger, directory.Path);
    }
}
