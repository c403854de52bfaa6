namespace Moldau.Runtime;

/// <summary>
/// Runs background work in turns, one at a time, and does for all such work what it would otherwise repeat: starting when there is
/// something to do, pausing, backing off, stopping, and surviving a lack of memory. Each turn says when the next is due. Thread-safe.
/// </summary>
/// <remarks>
/// A turn sees everything that happened before the <see cref="Wake"/> that caused it. An exception that leaves a turn is a bug, and goes to
/// the owner of the scheduler, unless it is the cancellation by <see cref="StopAsync"/> or a lack of memory that the loop survives.
/// </remarks>
/// <param name="scheduler">Runs the turns.</param>
/// <param name="name">Names the work in messages.</param>
/// <param name="survives">
/// The budget to which a turn that runs out of memory is reported, before it is repeated. Only for work that leaves nothing half changed
/// wherever it is interrupted; without a budget, running out of memory stops the node.
/// </param>
public abstract class BackgroundLoop(IScheduler scheduler, string name, MemoryBudget? survives = null)
{
    // Retries stay short: changes of ISRs wait behind them while a controller is elected.
    private static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(50),
        LongestRetry = TimeSpan.FromMilliseconds(200),
        OutOfMemoryPause = TimeSpan.FromSeconds(2);

    private readonly Lock gate = new();
    private readonly CancellationTokenSource stopping = new();

    // Null while no turn is running or scheduled.
    private TaskCompletionSource? busy;

    // Completed to end the latest pause that waking may end.
    private TaskCompletionSource? pause;
    private volatile bool isStopped;
    private bool isWoken;
    private int failures;

    /// <summary>Gets whether the loop has been told to stop.</summary>
    public bool IsStopped => isStopped;

    /// <summary>Gets the token that is cancelled when the loop is stopped.</summary>
    public CancellationToken Stopping => stopping.Token;

    /// <summary>Gets a task that completes when the turns that have been caused so far are over, and no other is scheduled.</summary>
    public Task Idle
    {
        get
        {
            lock (gate)
                return busy?.Task ?? Task.CompletedTask;
        }
    }

    /// <summary>Gets the scheduler.</summary>
    protected IScheduler Scheduler => scheduler;

    /// <summary>Starts work that has one turn, which may last until the loop is stopped.</summary>
    public static BackgroundLoop Run(IScheduler scheduler, string name, Func<CancellationToken, Task> work, MemoryBudget? survives = null)
    {
        var loop = new Plain(scheduler, name, survives, work, static () => NextTurn.WhenWoken);
        loop.Wake();
        return loop;
    }

    /// <summary>Starts work that runs after each interval, and when it is woken.</summary>
    public static BackgroundLoop Every(
        IScheduler scheduler,
        string name,
        Func<TimeSpan> interval,
        Func<CancellationToken, Task> work,
        MemoryBudget? survives = null
    )
    {
        var loop = new Plain(scheduler, name, survives, work, () => NextTurn.Within(interval()));
        loop.Schedule(NextTurn.Within(interval()));
        return loop;
    }

    /// <summary>Schedules a turn, unless one is running or scheduled, which is then followed by another.</summary>
    public void Schedule(NextTurn first) => Cause(first, endsPause: false);

    /// <summary>Causes a turn as soon as the last one allows. Calls before that turn begins count as one. Never blocks.</summary>
    public void Wake() => Cause(NextTurn.Now, endsPause: true);

    /// <summary>Pauses within a turn. Returns false if the loop is stopped. A call of <see cref="Wake"/> that ends the pause is used up.</summary>
    public async Task<bool> PauseAsync(NextTurn until)
    {
        if (until.Pause != TimeSpan.Zero)
            await SleepAsync(until);
        lock (gate)
            isWoken &= !until.IsWakeable;
        return !isStopped;
    }

    /// <summary>Begins no further turn, and cancels the current one. Completes when that has ended.</summary>
    public virtual Task StopAsync()
    {
        Task last;
        lock (gate)
        {
            (isStopped, last) = (true, Idle);
            pause?.TrySetResult();
        }

        // Outside the lock, because what waits continues inside this call. CancelAsync would leave the scheduler.
        stopping.Cancel();
        return last;
    }

    /// <summary>Does one turn, and returns when the next is due.</summary>
    /// <param name="stopped">Cancelled when the loop is stopped.</param>
    protected abstract Task<NextTurn> TurnAsync(CancellationToken stopped);

    private void Cause(NextTurn first, bool endsPause)
    {
        TaskCompletionSource begun;
        lock (gate)
        {
            if (isStopped)
                return;
            if (busy is not null)
            {
                isWoken = true;
                if (endsPause)
                    pause?.TrySetResult();
                return;
            }

            busy = begun = new TaskCompletionSource();
        }

        Launch(first, begun);
    }

    // Separate method, so that calls which start nothing allocate no closure.
    private void Launch(NextTurn first, TaskCompletionSource begun)
    {
        try
        {
            _ = scheduler.Start(name, () => RunAsync(first, begun));
        }
        catch (OutOfMemoryException)
        {
            // The next call tries again.
            lock (gate)
                busy = null;
            begun.SetResult();
            throw;
        }
    }

    // After a bug the loop stays busy, and so takes no further turn.
    private async Task RunAsync(NextTurn next, TaskCompletionSource begun)
    {
        try
        {
            while (true)
            {
                try
                {
                    if (next.Pause > TimeSpan.Zero)
                        await SleepAsync(next);
                    if (!TakeTurn(next))
                        return;
                    next = BackOff(await TurnAsync(stopping.Token));
                }
                catch (OperationCanceledException) when (isStopped)
                {
                    return;
                }
                catch (OutOfMemoryException) when (survives is not null)
                {
                    survives.ReportOutOfMemory(name);
                    next = NextTurn.After(OutOfMemoryPause);
                }
            }
        }
        finally
        {
            begun.SetResult();
        }
    }

    private bool TakeTurn(NextTurn next)
    {
        lock (gate)
        {
            bool isDue = !isStopped && (isWoken || next != NextTurn.WhenWoken);
            (isWoken, busy) = (false, isDue ? busy : null);
            return isDue;
        }
    }

    private NextTurn BackOff(NextTurn next)
    {
        int earlier = failures;
        failures = next.IsRetry ? earlier + 1 : 0;
        return next.IsRetry ? NextTurn.After(Backoff.WithoutJitter(FirstRetry, LongestRetry, earlier)) : next;
    }

    private Task SleepAsync(NextTurn until) => until.IsWakeable ? AwaitWakeAsync(until.Pause) : scheduler.PauseAsync(until.Pause, Stopping);

    // One task and a timer: Task.WhenAny would continue on the thread pool, and a cancelled delay would throw at each early end.
    private async Task AwaitWakeAsync(TimeSpan time)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (gate)
        {
            if (isStopped || isWoken)
                return;
            pause = ended;
        }

        using ITimer alarm = scheduler.Time.CreateTimer(
            static state => ((TaskCompletionSource)state!).TrySetResult(),
            ended,
            time,
            Timeout.InfiniteTimeSpan
        );
        await ended.Task;
    }

    private sealed class Plain(
        IScheduler scheduler,
        string name,
        MemoryBudget? survives,
        Func<CancellationToken, Task> work,
        Func<NextTurn> next
    ) : BackgroundLoop(scheduler, name, survives)
    {
        protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
        {
            await work(stopped);
            return next();
        }
    }
}
