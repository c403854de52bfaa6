using Moldau.Runtime;

namespace Moldau.Broker.Scheduling;

/// <summary>
/// Represents a queue of events that are handled one after the other. A pure core, which is not thread-safe, is used by one event loop
/// only. An exception fails the request that it comes from; a violated invariant ends the node, and so does a failed allocation
/// unless the loop can <see cref="Discard"/> its state.
/// </summary>
/// <remarks>
/// Timers run before events that were posted after their deadline, and after those that were posted before it. Load therefore does not
/// delay them, and a heartbeat that arrived in time counts even if it is handled late. At least one event is handled between two runs of
/// the timers.
///
/// The loop runs on the scheduler. A request that wakes it continues it on its own thread (<see cref="ActionQueue"/>), for at most
/// <see cref="EventsPerTurn"/> events.
/// </remarks>
/// <param name="name">The name of the loop in logs and simulations.</param>
/// <param name="scheduler">The scheduler that runs the loop.</param>
/// <param name="deadlines">Wakes the loop for its timers.</param>
/// <param name="timers">The timers, if the loop has any.</param>
internal sealed class EventLoop(string name, IScheduler scheduler, Purgatory deadlines, LoopTimers? timers = null)
{
    /// <summary>
    /// Maximum number of requests that wait for one event loop. Further ones are refused. Bounds the memory of a loop that cannot keep up.
    /// </summary>
    private const int EventLoopQueue = 1_000_000;

    /// <summary>
    /// Events that a loop handles before it continues on the scheduler: a request that wakes a busy loop must not lend it its thread for
    /// longer.
    /// </summary>
    private const int EventsPerTurn = 32;

    private readonly Lock gate = new();
    private readonly Queue<(LoopEvent Event, long PostedMs)> events = new();
    private Waiter? idle;
    private Task? loop;
    private bool isStopping;

    /// <summary>Gets the monotonic time in milliseconds.</summary>
    public long NowMs => scheduler.Time.MonotonicMs;

    /// <summary>Gets what discards the state of the loop after a failed allocation. Called on the loop, which then goes on.</summary>
    public Action? Discard { get; init; }

    /// <summary>Starts the loop, which first handles the events that have been posted.</summary>
    public void Start() => loop = scheduler.Start(name, RunAsync);

    /// <summary>
    /// Adds the event of a request. Returns false if the loop is stopping or its queue is full; the event is not handled then.
    /// </summary>
    /// <param name="work">Handles the event.</param>
    /// <param name="failed">Called with the exception of <paramref name="work"/>.</param>
    public bool TryPost(Action work, Action<Exception> failed) => TryAdd(new LoopEvent(work, failed), EventLoopQueue);

    /// <summary>
    /// Adds an event that the loop's state depends on, even if the queue is full: its senders post only a few at a time. Returns false if
    /// the loop is stopping.
    /// </summary>
    /// <param name="work">Handles the event.</param>
    /// <param name="failed">Called with the exception of <paramref name="work"/>. If it is null, an exception stops the node.</param>
    public bool Post(Action work, Action<Exception>? failed = null) => TryAdd(new LoopEvent(work, failed), int.MaxValue);

    /// <summary>Stops the loop when the events that have been posted are handled.</summary>
    public async Task StopAsync()
    {
        Waiter? woken;
        lock (gate)
        {
            isStopping = true;
            woken = idle;
        }

        woken?.TryEnd(true);
        if (loop is not null)
            await loop;
    }

    private bool TryAdd(LoopEvent added, int capacity)
    {
        Waiter? woken;
        lock (gate)
        {
            if (isStopping || events.Count >= capacity)
                return false;
            events.Enqueue((added, NowMs));
            woken = idle;
            idle = null;
        }

        woken?.TryEnd(true);
        return true;
    }

    private async Task RunAsync()
    {
        for (int handled = 1; ; handled++)
        {
            try
            {
                if (AreTimersNext(out long dueMs))
                    timers!.Run(dueMs, NowMs);
                if (TakeNext(out LoopEvent next, out Waiter? wait))
                    next.Run();
                else if (wait is null)
                    return;
                else
                    await WaitAsync(wait);
            }
            catch (OutOfMemoryException) when (Discard is not null)
            {
                Discard();
            }

            // Awaiting an empty task moves the loop to the scheduler. That task may be complete before the await, so a yield is forced
            // on the thread of a request.
            if (handled % EventsPerTurn == 0)
            {
                ConfigureAwaitOptions leaving = ActionQueue.IsOpen ? ConfigureAwaitOptions.ForceYielding : ConfigureAwaitOptions.None;
                await scheduler
                    .Start(name, static () => Task.CompletedTask)
                    .ConfigureAwait(leaving | ConfigureAwaitOptions.ContinueOnCapturedContext);
            }
        }
    }

    private bool AreTimersNext(out long dueMs)
    {
        dueMs = NowMs;
        if (timers is null || timers.NextDeadlineMs is var deadlineMs && deadlineMs > dueMs)
            return false;
        lock (gate)
        {
            if (!events.TryPeek(out (LoopEvent Event, long PostedMs) first))
                return true;
            // The event may renew the timers with a later deadline, as a heartbeat does.
            dueMs = Math.Min(dueMs, first.PostedMs);
            return deadlineMs <= dueMs;
        }
    }

    // Returns false without a wait if the loop has to end.
    private bool TakeNext(out LoopEvent next, out Waiter? wait)
    {
        lock (gate)
        {
            wait = null;
            bool isThere = events.TryDequeue(out (LoopEvent Event, long PostedMs) first);
            next = first.Event;
            // Only requests lend their thread. Timers and metadata may cause long work, and must not wait for a disk that hangs.
            if (!isThere && !isStopping)
                idle = wait = new Waiter { Home = null };
            return isThere;
        }
    }

    private async ValueTask WaitAsync(Waiter wait)
    {
        long deadlineMs = timers?.NextDeadlineMs ?? long.MaxValue;
        if (deadlineMs == long.MaxValue)
            await wait.WaitAsync();
        else if (deadlineMs > NowMs)
            await deadlines.WaitAsync(wait, deadlines.DeadlineAfter(TimeSpan.FromMilliseconds(deadlineMs - NowMs)), CancellationToken.None);
    }
}
