using Moldau.Client.Producing;
using Moldau.Testing.Nodes;

namespace Moldau.Testing;

/// <summary>
/// The clock of a <see cref="TestKafka"/>. It runs with the system's clock, and <see cref="TestKafka.AdvanceAsync"/> moves it forward. Give
/// it to the code under test as its <see cref="TimeProvider"/>, so that both have the same time. Thread-safe.
/// </summary>
public sealed class TestClock : TimeProvider, IClusterClock
{
#pragma warning disable RS0030 // This class is the clock, and builds on that of the system.
    internal static readonly TimeProvider Real = System;
#pragma warning restore RS0030

    private readonly Lock gate = new();
    private readonly HashSet<MovedTimer> armed = [];
    private long skippedTicks;

    internal TestClock() { }

    /// <inheritdoc/>
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    /// <summary>Gets how far the clock was moved.</summary>
    public TimeSpan Skipped => new(Volatile.Read(ref skippedTicks));

    /// <summary>Gets the number of timers that wait.</summary>
    internal int WaitingTimers
    {
        get
        {
            lock (gate)
                return armed.Count;
        }
    }

    /// <inheritdoc/>
    public override DateTimeOffset GetUtcNow() => Real.GetUtcNow() + Skipped;

    /// <inheritdoc/>
    public override long GetTimestamp() => Real.GetElapsedTime(0).Ticks + Volatile.Read(ref skippedTicks);

    /// <inheritdoc/>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        CreateTimer(callback, state, dueTime, period, owner: null);

    /// <summary>Creates a timer that ends with a run of a node; null for none.</summary>
    internal ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period, NodeClock? owner)
    {
        var timer = new MovedTimer(this, callback, state) { Owner = owner };
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Disposes the timers of a run of a node that has ended.</summary>
    internal void DisposeTimersOf(NodeClock owner)
    {
        MovedTimer[] ended;
        lock (gate)
            ended = [.. armed.Where(timer => timer.Owner == owner)];
        foreach (MovedTimer timer in ended)
            timer.Dispose();
    }

    /// <summary>Registers a timer that has to learn when the clock is moved, or removes it.</summary>
    internal void SetArmed(MovedTimer timer, bool isArmed)
    {
        lock (gate)
        {
            if (isArmed)
                armed.Add(timer);
            else
                armed.Remove(timer);
        }
    }

    /// <summary>Moves the clock forward. Timers that are due fire at once, on the thread pool.</summary>
    internal void Skip(TimeSpan time)
    {
        MovedTimer[] moved;
        lock (gate)
        {
            Interlocked.Add(ref skippedTicks, time.Ticks);
            moved = [.. armed];
        }

        foreach (MovedTimer timer in moved)
            timer.Rearm();
    }
}
