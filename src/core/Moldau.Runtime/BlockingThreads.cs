using Moldau.Protocol;

namespace Moldau.Runtime;

/// <summary>
/// Dedicated threads for work that blocks on a device, so that a slow fsync never holds a thread-pool thread that timers and network
/// completions need.
/// A thread starts when work waits and no thread is idle, and ends after ten seconds without work. Thread-safe.
/// </summary>
/// <param name="threadsMax">The largest number of threads.</param>
/// <param name="start">Starts a thread, for tests.</param>
internal sealed class BlockingThreads(int threadsMax, Action<ThreadStart>? start = null)
{
    private const int IdleMs = 10_000;

    [ThreadStatic]
    private static BlockingThreads? current;

    private readonly Lock gate = new();
    private readonly Queue<WorkItem> queue = new();

    // The thread that has slept least is woken first: its caches are warm, and the others end.
    private readonly List<AutoResetEvent> idle = new(threadsMax);
    private int threads;

    /// <summary>Queues work. The task completes on the thread pool.</summary>
    public Task Run(Action work) => Run(new Call(work));

    /// <summary>Queues work that completes its own task.</summary>
    public Task Run(WorkItem item)
    {
        AutoResetEvent? sleeper = null;
        bool needsThread = false;
        lock (gate)
        {
            Invariant.That(queue.Count < TransportLimits.BlockingQueue);
            queue.Enqueue(item);
            if (idle.Count > 0)
            {
                sleeper = idle[^1];
                idle.RemoveAt(idle.Count - 1);
            }
            else if (threads < threadsMax)
                (needsThread, threads) = (true, threads + 1);
        }

        // Not with the lock, which the thread needs at once.
        sleeper?.Set();
        if (needsThread)
            AddThread();
        return item.Task;
    }

    /// <summary>Runs work at once if the caller is on one of these threads, and otherwise queues it.</summary>
    public Task RunInPlace(Action work)
    {
        if (current != this)
            return Run(work);
        try
        {
            work();
            return Task.CompletedTask;
        }
        catch (Exception failure)
        {
            return Task.FromException(failure);
        }
    }

    private void AddThread()
    {
        try
        {
            (start ?? Start)(() => Work(mayIdle: true));
        }
        catch (Exception refused) when (refused is OutOfMemoryException or ThreadStartException)
        {
            // The system allows no more threads (pids limit). The work is in the queue, and its caller must not take it for failed: it
            // would reuse the buffers.
#pragma warning disable RS0030 // The rule refers all other code to the scheduler.
            ThreadPool.UnsafeQueueUserWorkItem(static self => self.Work(mayIdle: false), this, preferLocal: false);
#pragma warning restore RS0030
        }
    }

    private static void Start(ThreadStart work) => new Thread(work) { IsBackground = true, Name = "moldau-blocking" }.UnsafeStart();

    private void Work(bool mayIdle)
    {
        using AutoResetEvent? alarm = mayIdle ? new AutoResetEvent(false) : null;
        current = mayIdle ? this : null;
        while (Take(alarm) is { } item)
        {
            try
            {
                item.Begin();
            }
            catch (Exception failure)
            {
                // The caller awaits the task and gets every failure, whatever its type.
                item.SetException(failure);
            }
        }
    }

    // A thread of the pool has no alarm, and does not wait for more work.
    private WorkItem? Take(AutoResetEvent? alarm)
    {
        while (true)
        {
            lock (gate)
            {
                if (queue.TryDequeue(out WorkItem? item))
                    return item;
                if (alarm is null)
                {
                    threads--;
                    return null;
                }

                idle.Add(alarm);
            }

            if (!alarm.WaitOne(IdleMs) && !WasChosen(alarm))
                alarm = null;
        }
    }

    // Called after a timeout. If the thread has been chosen meanwhile, its alarm is about to be set, and must not be disposed before.
    private bool WasChosen(AutoResetEvent alarm)
    {
        lock (gate)
        {
            if (idle.Remove(alarm))
                return false;
        }

        return alarm.WaitOne();
    }

    /// <summary>Represents queued work and its outcome.</summary>
    internal abstract class WorkItem() : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        /// <summary>Called on one of the threads. An exception fails the task.</summary>
        public abstract void Begin();
    }

    private sealed class Call(Action work) : WorkItem
    {
        public override void Begin()
        {
            work();
            SetResult();
        }
    }
}
