using Moldau.Runtime;

namespace Moldau.Client.Groups.Standby;

/// <summary>
/// Runs loops and their timers on one thread of its own, which does not depend on the thread pool. There is one for the process, which
/// starts on first use and sleeps while it has no timers. Thread-safe.
/// </summary>
internal sealed class StandbyThread : SynchronizationContext, IScheduler
{
    private static readonly Lazy<StandbyThread> Started = new(static () => new StandbyThread());

    private readonly object gate = new();
    private readonly PriorityQueue<Action, (long DueMs, long Number)> due = new();
    private long posted;

    private StandbyThread()
    {
        Time = new Clock(this);
        new Thread(Run) { IsBackground = true, Name = "moldau-heartbeats" }.UnsafeStart();
    }

    public static StandbyThread Shared => Started.Value;

    /// <summary>Gets the system's clock, with timers that fire on this thread.</summary>
    public TimeProvider Time { get; }

    public void FillRandom(Span<byte> target) => SystemRandom.Fill(target);

    public Task Start(string name, Func<Task> loop)
    {
        var started = new TaskCompletionSource<Task>();
        Post(_ => started.SetResult(RunAsync(loop)), null);
        return started.Task.Unwrap();
    }

    public Task RunBlocking(Action work) =>
        BlockingTransport.RunAsync(() =>
        {
            work();
            return true;
        });

    public Task Delay(TimeSpan delay, CancellationToken cancellation = default) => Task.Delay(delay, Time, cancellation);

    public override void Post(SendOrPostCallback d, object? state) => Schedule(() => d(state), TimeSpan.Zero);

    public override SynchronizationContext CreateCopy() => this;

    // An exception that is thrown before the first await belongs to the task too, and must not end the thread.
    private static async Task RunAsync(Func<Task> loop) => await loop();

    private void Schedule(Action action, TimeSpan delay)
    {
        lock (gate)
        {
            due.Enqueue(action, (Time.MonotonicMs + (long)Math.Ceiling(delay.TotalMilliseconds), posted++));
            Monitor.Pulse(gate);
        }
    }

    private void Run()
    {
        SetSynchronizationContext(this);
        while (true)
            Take()();
    }

    private Action Take()
    {
        lock (gate)
        {
            while (true)
            {
                if (!due.TryPeek(out _, out (long DueMs, long Number) next))
                    Monitor.Wait(gate);
                else if (next.DueMs - Time.MonotonicMs is > 0 and var leftMs)
                    Monitor.Wait(gate, (int)Math.Min(leftMs, int.MaxValue));
                else
                    return due.Dequeue();
            }
        }
    }

    private sealed class Clock(StandbyThread thread) : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = new Alarm(thread, () => callback(state));
            timer.Change(dueTime, period);
            return timer;
        }
    }

    private sealed class Alarm(StandbyThread thread, Action callback) : ITimer
    {
        private Action? next;
        private bool isDisposed;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (thread.gate)
            {
                if (next is not null)
                    thread.due.Remove(next, out _, out _);
                next = isDisposed || dueTime == Timeout.InfiniteTimeSpan ? null : () => Fire(period);
                if (next is not null)
                    thread.Schedule(next, dueTime);
                return !isDisposed;
            }
        }

        public void Dispose()
        {
            isDisposed = true;
            Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        private void Fire(TimeSpan period)
        {
            if (period > TimeSpan.Zero)
                Change(period, period);
            callback();
        }
    }
}
