namespace Moldau.Testing.Nodes;

/// <summary>
/// Gives one run of a node the time of the <see cref="TestClock"/>. When the run has ended, none of its timers fires any more, as after the
/// end of a process: loops that still wait for one are garbage.
/// </summary>
internal sealed class NodeClock(TestClock clock) : TimeProvider
{
    private volatile bool hasEnded;

    public override long TimestampFrequency => clock.TimestampFrequency;

    /// <summary>Gets whether the run has ended.</summary>
    public bool HasEnded => hasEnded;

    public override DateTimeOffset GetUtcNow() => clock.GetUtcNow();

    public override long GetTimestamp() => clock.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        clock.CreateTimer(callback, state, dueTime, period, this);

    /// <summary>Ends the timers of the run.</summary>
    public void End()
    {
        hasEnded = true;
        clock.DisposeTimersOf(this);
    }
}
