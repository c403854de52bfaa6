using Moldau.Testing.Nodes;

namespace Moldau.Testing;

/// <summary>A timer of the system that is set again whenever the clock is moved.</summary>
internal sealed class MovedTimer : ITimer
{
    private readonly TestClock clock;
    private readonly TimerCallback callback;
    private readonly object? state;
    private readonly ITimer inner;
    private readonly Lock gate = new();
    private long due = long.MaxValue; // in the time of the clock
    private long period;
    private bool isDisposed;

    public MovedTimer(TestClock clock, TimerCallback callback, object? state)
    {
        (this.clock, this.callback, this.state) = (clock, callback, state);
        inner = TestClock.Real.CreateTimer(
            static self => ((MovedTimer)self!).Fire(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
    }

    /// <summary>Gets the run of a node with which the timer ends; null for none.</summary>
    public NodeClock? Owner { get; init; }

    public bool Change(TimeSpan dueTime, TimeSpan period)
    {
        lock (gate)
        {
            if (isDisposed || Owner is { HasEnded: true })
                return false;
            this.period = period > TimeSpan.Zero ? period.Ticks : 0;
            Set(dueTime < TimeSpan.Zero ? long.MaxValue : clock.GetTimestamp() + dueTime.Ticks);
            // The run may have ended its timers just before this one was set.
            if (Owner is { HasEnded: true })
                Set(long.MaxValue);
            return true;
        }
    }

    public void Dispose()
    {
        lock (gate)
        {
            isDisposed = true;
            Set(long.MaxValue);
        }

        inner.Dispose();
    }

    public ValueTask DisposeAsync()
    {
        Dispose();
        return default;
    }

    /// <summary>Called when the clock was moved.</summary>
    public void Rearm()
    {
        lock (gate)
        {
            if (due != long.MaxValue)
                Set(due);
        }
    }

    private void Fire()
    {
        lock (gate)
        {
            // The timer of the system can be early, and it may have been set again in the meantime.
            if (due > clock.GetTimestamp())
            {
                Set(due);
                return;
            }

            Set(period > 0 ? clock.GetTimestamp() + period : long.MaxValue);
        }

        callback(state);
    }

    private void Set(long next)
    {
        due = next;
        clock.SetArmed(this, next != long.MaxValue);

        if (isDisposed)
            return;
        // Rounded up, because the timers of the system have no fractions of a millisecond.
        long waitMs = (next - clock.GetTimestamp() + TimeSpan.TicksPerMillisecond - 1) / TimeSpan.TicksPerMillisecond;
        inner.Change(
            next == long.MaxValue ? Timeout.InfiniteTimeSpan : TimeSpan.FromMilliseconds(Math.Clamp(waitMs, 0, int.MaxValue)),
            Timeout.InfiniteTimeSpan
        );
    }
}
