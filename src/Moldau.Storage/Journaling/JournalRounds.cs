using Moldau.Protocol.Transport;
using Moldau.Storage.Logs;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Decides which flushes go through the journal, and commits them in rounds, beside those in place: a round covers the logs that were
/// requested during the previous one, or until it is due (<see cref="JournalPace"/>). Each log is queued at most once. Thread-safe.
/// </summary>
internal sealed class JournalRounds
{
    private readonly LogDirectory directory;
    private readonly string thread;
    private readonly bool isAlwaysShared;
    private readonly Action commit;
    private readonly JournalPace pace;
    private readonly long createdAt;
    private readonly Lock gate = new();
    private List<FlushTicket> queue = [];
    private List<FlushTicket> round = [];
    private FlushTicket? last;
    private Task running = Task.CompletedTask;
    private long sharedUntilMs = long.MinValue,
        begunAt;
    private bool isRunning,
        closed;

    public JournalRounds(LogDirectory directory, LogStoreOptions options)
    {
        this.directory = directory;
        isAlwaysShared = options.JournalsLoneLogs;
        pace = new JournalPace(TimeSpan.FromMilliseconds(options.JournalIntervalMs));
        createdAt = directory.Scheduler.Time.GetTimestamp();
        // Its own thread, so that it does not wait behind the flushes in place.
        thread = $"journal of {directory.Path}";
        commit = directory.Scheduler.Guard(() => directory.Journal.Commit(round));
    }

    /// <summary>Gets the timestamp at which the round in progress began; 0 if there is none.</summary>
    public long BegunAt => Volatile.Read(ref begunAt);

    private TimeSpan Now => directory.Scheduler.Time.GetElapsedTime(createdAt);

    /// <summary>Requests that the appends to a log become durable. Returns false if it has to be flushed in place. Never blocks.</summary>
    public bool TryRequest(LogState log)
    {
        if (!log.Flush.IsOnAppend)
            return false;
        lock (gate)
        {
            if (closed || directory.IsOffline || !IsShared(log.Ticket))
                return false;
            if (!directory.Journal.HasRoom)
            {
                directory.Journal.ReportFull();
                return false;
            }

            WantMark(log);
            if (log.Mark.State != MarkState.Created || !Journal.Suffices(log))
                return false;
            pace.Requested(Now, ref log.Ticket.PaceWindow);
            Enqueue(log.Ticket);
            return true;
        }
    }

    /// <summary>Has the next flush in place create the mark of a log that is likely to need the journal. Never blocks.</summary>
    public void Expect(LogState log)
    {
        lock (gate)
        {
            if (log.Flush.IsOnAppend && directory.Journal.HasRoom)
                WantMark(log);
        }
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

    // Only the lock of the rounds lets the state leave None.
    private static void WantMark(LogState log)
    {
        if (log.Mark.State == MarkState.None)
            log.Mark.State = MarkState.Wanted;
    }

    // A log that has the disk to itself needs one flush either way, and in place nothing is written twice.
    private bool IsShared(FlushTicket ticket)
    {
        long now = directory.UptimeMs;
        if (ticket != last && last is not null && (isRunning || directory.Commits.IsRunning))
            sharedUntilMs = now + Limits.JournalSharedMs;
        last = ticket;
        return now < sharedUntilMs || isAlwaysShared;
    }

    private void Enqueue(FlushTicket ticket)
    {
        if (ticket.WaitsForJournal)
            return;
        ticket.WaitsForJournal = true;
        queue.Add(ticket);
        if (isRunning)
            return;
        isRunning = true;
        running = directory.Scheduler.StartOn(thread, "journal", DrainAsync);
    }

    private async Task DrainAsync()
    {
        while (true)
        {
            await WaitUntilDueAsync();
            if (!TakeRound())
                return;
            long begun = directory.Scheduler.Time.GetTimestamp();
            Volatile.Write(ref begunAt, Math.Max(1, begun));
            try
            {
                await directory.Scheduler.RunInPlaceOn(thread, commit);
                directory.FlushTook(directory.Scheduler.Time.GetElapsedTime(begun));
            }
            // The only place that handles a failed round. Without space or descriptors, the logs are flushed in place.
            catch (IOException failure)
            {
                directory.FailUnlessShortage(failure);
                round.ForEach(static ticket => ticket.Outcome = JournalOutcome.InPlace);
            }

            Volatile.Write(ref begunAt, 0);
            using (LoopQueue.Gather())
                round.ForEach(Conclude);
        }
    }

    private async ValueTask WaitUntilDueAsync()
    {
        TimeSpan from = Now,
            wait;
        int journaledLogs = directory.Journal.CurrentLogs;
        lock (gate)
            wait = queue.Count > 0 ? pace.NextWait(from, journaledLogs) : TimeSpan.Zero;
        if (wait == TimeSpan.Zero)
            return;
        // Not a timer, which fires up to 4 ms late.
        await directory.Scheduler.RunInPlaceOn(thread, () => directory.Scheduler.Pause(wait));
        lock (gate)
            pace.Waited(from, wait, Now);
    }

    private bool TakeRound()
    {
        lock (gate)
        {
            (queue, round) = (round, queue);
            queue.Clear();
            foreach (FlushTicket ticket in round)
                ticket.WaitsForJournal = false;
            return isRunning = round.Count > 0 && !directory.IsOffline;
        }
    }

    private void Conclude(FlushTicket ticket)
    {
        switch (ticket.Outcome)
        {
            case JournalOutcome.Durable:
                directory.Listener.Flushed(ticket.Owner);
                break;
            case JournalOutcome.NextRound:
                lock (gate)
                    Enqueue(ticket);
                break;
            default:
                directory.Commits.Request(ticket, FlushScope.All);
                break;
        }
    }
}
