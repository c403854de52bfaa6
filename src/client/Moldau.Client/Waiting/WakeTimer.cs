using Moldau.Runtime;

namespace Moldau.Client.Waiting;

/// <summary>
/// Sets a signal at the earliest time that was requested. Later times are forgotten then and have to be requested again. Thread-safe.
/// </summary>
internal sealed class WakeTimer : IDisposable
{
    private readonly Lock gate = new();
    private readonly TimeProvider time;
    private readonly Signal target;
    private readonly ITimer timer;
    private long dueAt = long.MaxValue;

    public WakeTimer(TimeProvider time, Signal target)
    {
        this.time = time;
        this.target = target;
        timer = time.CreateTimer(static self => ((WakeTimer)self!).Elapse(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public void WakeIn(TimeSpan delay)
    {
        lock (gate)
        {
            long at = time.GetTimestamp() + (long)(delay.TotalSeconds * time.TimestampFrequency);
            if (at >= dueAt)
                return;
            dueAt = at;
            // Timers truncate to whole milliseconds: the extra one keeps the timer from firing early.
            timer.Change(delay + TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);
        }
    }

    public void Dispose() => timer.Dispose();

    private void Elapse()
    {
        lock (gate)
            dueAt = long.MaxValue;
        target.Set();
    }
}
