namespace Moldau.Broker.Scheduling;

/// <summary>
/// Represents the timers of an <see cref="EventLoop"/>. If they throw, the exception is reported and they pause for a moment. Used by the
/// loop only.
/// </summary>
/// <param name="nextDeadlineMs">Returns the next deadline in milliseconds of the loop's clock, or <see cref="long.MaxValue"/> if no timer
/// is set.</param>
/// <param name="run">Handles the timers whose deadline is not after the given time.</param>
/// <param name="failed">Called with an exception of <paramref name="run"/>.</param>
internal sealed class LoopTimers(Func<long> nextDeadlineMs, Action<long> run, Action<Exception> failed)
{
    /// <summary>
    /// Pause before an event loop runs its timers again after one has thrown. What failed may still be due, and the loop would do nothing
    /// else.
    /// </summary>
    private static readonly TimeSpan TimerRetry = TimeSpan.FromSeconds(1);

    private long pausedUntilMs = long.MinValue;

    public long NextDeadlineMs => Math.Max(nextDeadlineMs(), pausedUntilMs);

    /// <summary>Handles the timers whose deadline is not after <paramref name="dueMs"/>, which may be in the past.</summary>
    public void Run(long dueMs, long nowMs)
    {
        try
        {
            run(dueMs);
        }
        catch (Exception e) when (LoopEvent.IsContained(e))
        {
            // The timer that failed may still be due: without a pause the loop would handle nothing else.
            pausedUntilMs = nowMs + (long)TimerRetry.TotalMilliseconds;
            failed(e);
        }
    }
}
