using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Moldau.Runtime;

/// <summary>
/// Holds the code that continues on a <see cref="PollLoop"/> after a wait (docs/design/requests.md#waits). The loop is woken only if it
/// sleeps, through an eventfd. Thread-safe.
/// </summary>
internal sealed partial class LoopQueue
{
    private const int CloseOnExec = 0x80000,
        NonBlocking = 0x800;

    [ThreadStatic]
    private static List<LoopQueue>? unwoken;

    [ThreadStatic]
    private static bool gathers;

    private readonly Lock gate = new();
    private readonly Queue<PostedWork> posted = new(TransportLimits.EventsPerWait);
    private volatile int count;
    private bool sleeps,
        isClosed;

    /// <exception cref="IOException">The process has no file descriptor left.</exception>
    public LoopQueue()
    {
        Alarm = new SafeFileHandle(CreateEvent(0, CloseOnExec | NonBlocking), ownsHandle: true);
        if (Alarm.IsInvalid)
            throw new IOException($"eventfd failed: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    /// <summary>Gets what the loop watches. It never reads it: each write is an edge.</summary>
    public SafeFileHandle Alarm { get; }

    /// <summary>Gets the number of items that wait.</summary>
    public int Count => count;

    /// <summary>Delays the wake-ups of the calling thread until the result is disposed, so that each loop is woken once for all.</summary>
    public static Gathering Gather()
    {
        unwoken ??= [];
        gathers = true;
        return default;
    }

    /// <summary>Adds work. Returns false if the loop has been abandoned.</summary>
    public bool TryAdd(PostedWork work)
    {
        lock (gate)
        {
            if (isClosed)
                return false;
            posted.Enqueue(work);
            count = posted.Count;
        }

        if (!gathers)
            Wake();
        else if (!unwoken!.Contains(this))
            unwoken.Add(this);
        return true;
    }

    /// <summary>Removes the oldest item.</summary>
    public bool TryTake(out PostedWork work)
    {
        lock (gate)
        {
            bool isThere = posted.TryDequeue(out work);
            count = posted.Count;
            return isThere;
        }
    }

    /// <summary>Returns whether the loop may sleep, because nothing waits. The next item wakes it, until <see cref="EndSleep"/>.</summary>
    public bool BeginSleep()
    {
        lock (gate)
            return sleeps = posted.Count == 0;
    }

    /// <summary>Notes that the loop is awake, and will look at the queue before it sleeps again.</summary>
    public void EndSleep() => Volatile.Write(ref sleeps, false);

    /// <summary>Refuses further work, and leaves what waits to the thread pool.</summary>
    public void Close()
    {
        lock (gate)
            isClosed = true;
        while (TryTake(out PostedWork work))
            work.RunOnPool();
    }

    // Writing fails only after 2^64 wake-ups.
    private void Wake()
    {
        if (Volatile.Read(ref sleeps) && Interlocked.Exchange(ref sleeps, false))
            _ = Write(Alarm, 1);
    }

    [LibraryImport("libc", EntryPoint = "eventfd", SetLastError = true)]
    private static partial int CreateEvent(uint value, int flags);

    [LibraryImport("libc", EntryPoint = "eventfd_write")]
    private static partial int Write(SafeFileHandle alarm, ulong value);

    /// <summary>Represents the time in which a thread delays its wake-ups.</summary>
    public readonly ref struct Gathering : IDisposable
    {
        /// <summary>Wakes the loops that got work.</summary>
        public void Dispose()
        {
            gathers = false;
            unwoken!.ForEach(static queue => queue.Wake());
            unwoken.Clear();
        }
    }
}

/// <summary>Represents code that continues after a wait. It must neither block nor throw.</summary>
/// <param name="Callback">The code.</param>
/// <param name="State">Its argument.</param>
/// <param name="DataSince">Since when its data has waited, for <see cref="IConnection.WaitTime"/>; 0 if it has none.</param>
internal readonly record struct PostedWork(SendOrPostCallback Callback, object? State, long DataSince = 0)
{
    /// <summary>Leaves the work to the thread pool.</summary>
    public void RunOnPool() =>
#pragma warning disable RS0030 // No simulation gets here: it has no loops, and its waits end on its own context.
        ThreadPool.UnsafeQueueUserWorkItem(static work => work.Callback(work.State), this, preferLocal: true);
#pragma warning restore RS0030
}
