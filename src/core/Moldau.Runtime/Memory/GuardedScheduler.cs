namespace Moldau.Runtime;

/// <summary>
/// Stops a node whose change of shared state is interrupted by an unexpected exception, such as a failed allocation
/// (docs/design/requests.md#state). It watches all blocking work, so that no caller can go on with state that is half changed, whatever it
/// catches. Thread-safe.
/// </summary>
/// <param name="inner">The scheduler that runs the work.</param>
/// <param name="stop">Stops the node. Called with locks held. By default the exception escapes a loop of <paramref name="inner"/>.</param>
public sealed class GuardedScheduler(IScheduler inner, Action<Exception>? stop = null) : IScheduler
{
    private volatile IGuardedState? state;

    /// <inheritdoc/>
    public TimeProvider Time { get; } = inner.Time;

    /// <summary>Returns a scheduler with a guard, which is added unless it has one.</summary>
    public static GuardedScheduler Over(IScheduler scheduler) => scheduler as GuardedScheduler ?? new GuardedScheduler(scheduler);

    /// <summary>Begins to guard a state, instead of the previous one.</summary>
    public void Watch(IGuardedState guarded) => state = guarded;

    /// <summary>Freezes the state and stops the node, because an exception has interrupted a change.</summary>
    public void Halt(Exception cause)
    {
        if (state?.Freeze(cause) == false)
            return;
        try
        {
            if (stop is null)
                _ = inner.Start("an interrupted change", () => Task.FromException(cause));
            else
                stop(cause);
        }
        catch (OutOfMemoryException)
        {
            Environment.FailFast("Out of memory in the middle of a change, and again while the node was being stopped.", cause);
        }
    }

    /// <summary>
    /// Halts if an exception interrupts a change on this thread, and returns whether it does. To be called in an exception filter, which
    /// runs before the locks of the change are released.
    /// </summary>
    public bool HaltsOn(Exception failure)
    {
        try
        {
            if (state?.IsInterruptedBy(failure) != true)
                return false;
        }
        catch (OutOfMemoryException)
        {
            // It is unknown whether a change is in progress.
        }

        Halt(failure);
        return true;
    }

    /// <summary>Returns work with the guard around it. Work that is run often keeps the result, so that no run allocates it.</summary>
    public Action Guard(Action work) => work.Target is GuardedWork ? work : new GuardedWork(this, work).Run;

    /// <inheritdoc/>
    public Task RunBlocking(Action work) => inner.RunBlocking(Guard(work));

    /// <inheritdoc/>
    public Task RunBlockingOn(string device, Action work) => inner.RunBlockingOn(device, Guard(work));

    /// <inheritdoc cref="IScheduler.StartOn"/>
    internal Task StartOn(string device, string name, Func<Task> loop) => inner.StartOn(device, name, loop);

    /// <inheritdoc cref="IScheduler.RunInPlaceOn"/>
    internal Task RunInPlaceOn(string device, Action work) => inner.RunInPlaceOn(device, Guard(work));

    /// <inheritdoc cref="IScheduler.RunOnThreads"/>
    internal void RunOnThreads(string device, int threads, Action work) => inner.RunOnThreads(device, threads, Guard(work));

    void IScheduler.RunOnThreads(string device, int threads, Action work) => RunOnThreads(device, threads, work);

    long? IScheduler.CountSleeps() => inner.CountSleeps();

    Task IScheduler.StartOn(string device, string name, Func<Task> loop) => StartOn(device, name, loop);

    Task IScheduler.RunInPlaceOn(string device, Action work) => RunInPlaceOn(device, work);

    /// <inheritdoc/>
    public bool RunWithin(string device, TimeSpan time, Action work) => inner.RunWithin(device, time, Guard(work));

    /// <inheritdoc/>
    public Task RunColdRead(Action work) => inner.RunColdRead(Guard(work));

    /// <inheritdoc/>
    public Task Start(string name, Func<Task> loop) => inner.Start(name, loop);

    /// <inheritdoc/>
    public void FillRandom(Span<byte> target) => inner.FillRandom(target);

    /// <inheritdoc/>
    public void Pause(TimeSpan time) => inner.Pause(time);

    /// <inheritdoc/>
    public Task Delay(TimeSpan delay, CancellationToken cancellation = default) => inner.Delay(delay, cancellation);

    private sealed class GuardedWork(GuardedScheduler guard, Action work)
    {
        public void Run()
        {
            try
            {
                work();
            }
            catch (Exception failure) when (guard.HaltsOn(failure))
            {
                throw;
            }
        }
    }
}

/// <summary>Represents state that many threads change under locks, for a <see cref="GuardedScheduler"/>.</summary>
public interface IGuardedState
{
    /// <summary>Returns whether this thread is within a change that does not expect an exception. Must not wait for a lock.</summary>
    bool IsInterruptedBy(Exception failure);

    /// <summary>Refuses all further reads and changes. Returns false if it was called before. Must neither allocate nor wait.</summary>
    bool Freeze(Exception cause);
}
