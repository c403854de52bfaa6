namespace Moldau.Runtime;

/// <summary>
/// Runs the asynchronous code of a node or client. In production it is the thread pool. In simulation it is one thread that picks the next
/// continuation, message, disk completion and timer by seed, so that a run can be repeated. That requires that code starts loops and waits
/// for time only through this interface.
/// </summary>
public interface IScheduler
{
    /// <summary>Gets the clock. Its timers fire on the scheduler.</summary>
    TimeProvider Time { get; }

    /// <summary>Fills a span with random bytes: cryptographic in production, seeded in simulation.</summary>
    void FillRandom(Span<byte> target);

    /// <summary>
    /// Runs an async loop until it returns. The loop starts on the scheduler, not on the caller's stack, and the task completes with it.
    /// An exception that escapes the loop is a bug and is reported to the owner of the scheduler. A cancellation only ends the loop.
    /// </summary>
    Task Start(string name, Func<Task> loop);

    /// <summary>
    /// Runs blocking work (fsync, decompression of a large batch) off the network threads. The task completes on the scheduler.
    /// Simulation runs the work in place and delays the completion by seed.
    /// </summary>
    Task RunBlocking(Action work);

    /// <summary>
    /// Runs blocking work as <see cref="RunBlocking"/> does, on threads of this device only, so that a device that hangs does not delay the
    /// others.
    /// </summary>
    /// <param name="device">The device that the work may wait for: a log directory.</param>
    /// <param name="work">The work.</param>
    Task RunBlockingOn(string device, Action work) => RunBlocking(work);

    /// <summary>
    /// Runs a loop as <see cref="Start"/> does, but begins it on a thread of a device. It stays there while it only waits in
    /// <see cref="RunInPlaceOn"/>, so that one wake-up serves many rounds of work.
    /// </summary>
    internal Task StartOn(string device, string name, Func<Task> loop) => Start(name, loop);

    /// <summary>Runs blocking work as <see cref="RunBlockingOn"/> does, or at once if the caller is on a thread of the device.</summary>
    internal Task RunInPlaceOn(string device, Action work) => RunBlockingOn(device, work);

    /// <summary>
    /// Runs blocking work as <see cref="RunBlockingOn"/> does, and blocks the caller until it has ended, but not for longer than a time.
    /// Returns false if the work continues. Simulation runs the work in place, since it has one thread.
    /// </summary>
    bool RunWithin(string device, TimeSpan time, Action work)
    {
        work();
        return true;
    }

    /// <summary>
    /// Runs the same blocking work on several threads of a device, and blocks the caller until all have ended. Simulation runs the work
    /// once, in place.
    /// </summary>
    internal void RunOnThreads(string device, int threads, Action work) => work();

    /// <summary>
    /// Runs a read of a log that may have to wait for the disk, on threads for such reads only: a disk that hangs must not delay logins and
    /// new connections.
    /// </summary>
    Task RunColdRead(Action work) => RunBlockingOn("cold reads", work);

    /// <summary>
    /// Blocks the calling thread for some milliseconds, as before it retries an operation that the system refused. Simulation returns at
    /// once, since it has one thread.
    /// </summary>
    void Pause(TimeSpan time) { }

    /// <summary>
    /// Returns how often the calling thread has slept, as for a disk or a lock; null if that is unknown. Preemption does not count. Takes a
    /// system call.
    /// </summary>
    internal long? CountSleeps() => null;

    /// <summary>Completes after <paramref name="delay"/>, or is cancelled as <c>Task.Delay</c> is.</summary>
    Task Delay(TimeSpan delay, CancellationToken cancellation = default);
}
