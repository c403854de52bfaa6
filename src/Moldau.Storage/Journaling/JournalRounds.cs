using Moldau.Protocol.Transport;
using Moldau.Storage.Logs;
using Moldau.Storage.Scheduling;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Commits flushes through the journal in rounds, beside those in place: a round covers the logs that were requested during the previous
/// one. Each log is queued at most once. Thread-safe. A request takes a lock only if it has to start the loop.
/// </summary>
internal sealed class JournalRounds
{
    private readonly LogDirectory directory;
    private readonly string thread;
    private readonly int? intervalMs;
    private readonly Action commit,
        pause;
    private readonly Func<Task> drain;
    private readonly Lock gate = new();
    private readonly List<FlushTicket> round = [];

    // The end of a list through FlushTicket.QueuedAfter.
    private FlushTicket? lastQueued;
    private Task running = Task.CompletedTask;
    private IoCost cost;
    private TimeSpan roundBegan,
        wait;
    private long begunAt;
    private bool isRunning;
    private volatile bool closed;

    public JournalRounds(LogDirectory directory, LogStoreOptions options)
    {
        this.directory = directory;
        intervalMs = options.JournalIntervalMs;
        // Its own thread, so that it does not wait behind the flushes in place.
        thread = $"journal of {directory.Path}";
        commit = directory.Scheduler.Guard(() => cost = directory.Journal.Commit(round));
        // Not a timer, which fires up to 4 ms late.
        pause = directory.Scheduler.Guard(() => directory.Scheduler.Pause(wait));
        drain = DrainAsync;
    }

    /// <summary>Gets the timestamp at which the round in progress began; 0 if there is none.</summary>
    public long BegunAt => Volatile.Read(ref begunAt);

    /// <summary>Requests that the appends to a log become durable. Returns false if it has to be flushed in place. Never blocks.</summary>
    public bool TryRequest(LogState log)
    {
        if (!log.Flush.IsOnAppend || closed || directory.IsOffline || !Journal.IsCheaper(log))
            return false;
        if (!directory.Journal.HasRoom)
        {
            directory.Journal.ReportFull();
            return false;
        }

        log.Mark.Want();
        if (log.Mark.State != MarkState.Created || !Journal.Suffices(log))
            return false;
        Enqueue(log.Ticket);
        return true;
    }

    /// <summary>Has the next flush in place create the mark of a log that is likely to need the journal. Never blocks.</summary>
    public void Expect(LogState log)
    {
        if (log.Flush.IsOnAppend && directory.Journal.HasRoom)
            log.Mark.Want();
    }

    /// <summary>Stops accepting requests, and completes when the accepted ones are done or passed on.</summary>
    public Task CloseAsync()
    {
        lock (gate)
        {
            closed = true;
            return running;
        }
    }

    private void Enqueue(FlushTicket ticket)
    {
        if (!ticket.TryQueueForJournal())
            return;
        FlushTicket? before;
        do ticket.QueuedAfter = before = Volatile.Read(ref lastQueued);
        while (Interlocked.CompareExchange(ref lastQueued, ticket, before) != before);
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
        while (!directory.IsOffline && (round.Count > 0 || HasWork()))
        {
            // The logs that the last frame had no room for come first.
            if (round.Count == 0)
                await TakeRoundAsync();
            await CommitAsync();
            using (LoopQueue.Gather())
            {
                foreach (FlushTicket ticket in round)
                    Conclude(ticket);
            }

            round.RemoveAll(static ticket => ticket.Outcome != JournalOutcome.NextRound);
        }
    }

    // Ends the loop unless a log is queued. A request that arrives meanwhile has either seen the end, or is seen here.
    private bool HasWork()
    {
        if (Volatile.Read(ref lastQueued) is not null)
            return true;
        lock (gate)
        {
            Interlocked.Exchange(ref isRunning, false);
            return Volatile.Read(ref lastQueued) is not null && TryBecomeRunner();
        }
    }

    // In whole milliseconds, since threads sleep no finer.
    private TimeSpan TimeUntilDue()
    {
        TimeSpan interval = intervalMs is { } configured ? TimeSpan.FromMilliseconds(configured) : directory.Io.Policy.JournalInterval;
        if (interval == TimeSpan.Zero || directory.Journal.CurrentLogs < Limits.ManyLogs)
            return TimeSpan.Zero;
        return TimeSpan.FromMilliseconds(Math.Round((roundBegan + interval - directory.Io.Now).TotalMilliseconds));
    }

    private async Task TakeRoundAsync()
    {
        if ((wait = TimeUntilDue()) > TimeSpan.Zero)
            await directory.Scheduler.RunInPlaceOn(thread, pause);
        for (FlushTicket? ticket = Interlocked.Exchange(ref lastQueued, null); ticket is not null; ticket = ticket.QueuedAfter)
            round.Add(ticket);
        round.Reverse();
        round.ForEach(static ticket => ticket.JoinRound());
        roundBegan = directory.Io.Now;
    }

    private async Task CommitAsync()
    {
        directory.Io.PartitionAwaited();
        using RunningIo io = directory.Io.Begin(IoClass.Awaited);
        Volatile.Write(ref begunAt, Math.Max(1, directory.Scheduler.Time.GetTimestamp()));
        try
        {
            await directory.Scheduler.RunInPlaceOn(thread, commit);
            directory.FlushTook(io.End(cost, directory.Journal.CopyTime));
        }
        // The only place that handles a failed round. Without space or descriptors, the logs are flushed in place.
        catch (IOException failure)
        {
            directory.FailUnlessShortage(failure);
            round.ForEach(static ticket => ticket.Outcome = JournalOutcome.InPlace);
        }

        Volatile.Write(ref begunAt, 0);
    }

    private void Conclude(FlushTicket ticket)
    {
        switch (ticket.Outcome)
        {
            case JournalOutcome.Durable:
                ticket.Settle(ticket.JournaledBytes);
                directory.Listener.Flushed(ticket.Owner);
                break;
            case JournalOutcome.InPlace:
                directory.Commits.Request(ticket, FlushScope.All);
                break;
        }
    }
}
