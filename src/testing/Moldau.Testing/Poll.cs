namespace Moldau.Testing;

/// <summary>Waits for conditions by a clock.</summary>
/// <param name="time">The clock.</param>
/// <param name="interval">The pause between two looks at a condition.</param>
internal sealed class Poll(TimeProvider time, TimeSpan interval)
{
    /// <summary>The pause between two looks at a condition in real time.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(5);

    /// <summary>Gets the waits in real time, which passes also while nobody moves the clock of the test.</summary>
    public static Poll Real { get; } = new(TestClock.Real, Interval);

    /// <summary>Completes after a time.</summary>
    public Task DelayAsync(TimeSpan delay) => Task.Delay(delay, time);

    /// <summary>Returns the present moment, for <see cref="IsOver"/>.</summary>
    public long Begin() => time.GetTimestamp();

    /// <summary>Returns whether a time has passed since <see cref="Begin"/>; never an infinite one.</summary>
    public bool IsOver(long begin, TimeSpan limit) => limit != Timeout.InfiniteTimeSpan && time.GetElapsedTime(begin) >= limit;

    /// <summary>Returns true as soon as a condition holds, and false if it does not within a time.</summary>
    public Task<bool> UntilAsync(Func<bool> condition, TimeSpan limit) => UntilAsync(() => Task.FromResult(condition()), limit);

    /// <inheritdoc cref="UntilAsync(Func{bool}, TimeSpan)"/>
    public async Task<bool> UntilAsync(Func<Task<bool>> condition, TimeSpan limit)
    {
        long begin = Begin();
        while (!await condition())
        {
            if (IsOver(begin, limit))
                return false;
            await DelayAsync(interval);
        }

        return true;
    }
}
