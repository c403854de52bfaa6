using Moldau.Testing;

namespace Moldau.Cli.Fixtures;

/// <summary>Runs with the system's clock, and much faster while a test waits for a timeout. Nodes keep their own clock.</summary>
internal class HurriedClock : TimeProvider
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(500),
        Pause = TimeSpan.FromMilliseconds(25);

    private readonly TestClock clock = new();

    public override long TimestampFrequency => clock.TimestampFrequency;

    public override long GetTimestamp() => clock.GetTimestamp();

    public override DateTimeOffset GetUtcNow() => clock.GetUtcNow();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        clock.CreateTimer(callback, state, dueTime, period);

    /// <summary>Moves the clock in steps until a task ends. Returns its result.</summary>
    /// <param name="waiting">The task.</param>
    /// <param name="most">
    /// How far the clock is moved at most. On a busy machine all of it can pass before a healthy node answers, so it must be less than the
    /// timeouts of such requests, or the task must repeat them.
    /// </param>
    public async Task<T> HurryAsync<T>(Task<T> waiting, TimeSpan most)
    {
        for (; most > TimeSpan.Zero && await Task.WhenAny(waiting, Task.Delay(Pause)) != waiting; most -= Step)
            clock.Skip(Step);
        return await waiting;
    }
}
