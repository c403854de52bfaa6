using Moldau.Client.Waiting;
using Moldau.Runtime;

namespace Moldau.Client.Failures;

/// <summary>
/// Represents the retries, pauses and time limits for a delegate of the application: the handler of a worker, or an asynchronous call
/// in Moldau.Streams.
/// </summary>
internal record FailurePolicy
{
    // Timers accept up to 49 days.
    private static readonly TimeSpan LongestTime = TimeSpan.FromDays(24);

    public int Retries { get; init; } = 3;

    public TimeSpan RetryDelay { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Gets the time up to which <see cref="RetryDelay"/> doubles; null if it stays the same.</summary>
    public TimeSpan? RetryDelayMax { get; init; }

    public FailureRules Rules { get; init; } = FailureRules.None;

    public TimeSpan? TimeLimit { get; init; }

    public TimeSpan? WarnAfter { get; init; }

    /// <summary>Gets the number of records of which more than half have to fail so that the work pauses; null for no breaker.</summary>
    public int? BreakerRecords { get; init; }

    /// <summary>Returns the intervals between the probes of a pause.</summary>
    public static Backoff ProbeIntervals(IScheduler scheduler) => new(scheduler, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));

    /// <summary>Runs an attempt, and cancels its token after a time limit.</summary>
    /// <remarks>Waits for an attempt that ignores the token: a retry, or the next record with the key, would otherwise run beside it.</remarks>
    /// <exception cref="TimeoutException">The attempt has failed after the limit.</exception>
    public static async Task RunWithinAsync(
        string what,
        TimeSpan limit,
        TimeProvider clock,
        Func<CancellationToken, Task> attempt,
        CancellationToken cancellation
    )
    {
        using var over = new CancellationTokenSource(limit, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancellation);
        try
        {
            await attempt(either.Token);
        }
        catch (Exception e) when (over.IsCancellationRequested)
        {
            throw new TimeoutException($"{what} has not ended within {limit} (TimeLimit)", e);
        }
    }

    /// <summary>Returns the time before the retry that follows a number of earlier retries.</summary>
    public TimeSpan DelayAfter(int retries, IScheduler scheduler)
    {
        if (RetryDelayMax is not { } longest)
            return RetryDelay;
        TimeSpan delay = new Backoff(scheduler, RetryDelay, longest).After(retries);
        return delay < longest ? delay : longest;
    }

    public FailurePolicy WithRetry(int times, TimeSpan after)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(times);
        ArgumentOutOfRangeException.ThrowIfLessThan(after, TimeSpan.Zero);
        return this with { Retries = times, RetryDelay = after, RetryDelayMax = null };
    }

    public FailurePolicy WithRetry(int times, TimeSpan after, TimeSpan upTo)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(times);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(after, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(upTo, after);
        return this with { Retries = times, RetryDelay = after, RetryDelayMax = Bounded(upTo) };
    }

    public FailurePolicy WithRule<TException>(Func<TException, bool>? when, FailureKind kind)
        where TException : Exception =>
        this with
        {
            Rules = Rules.With(new NamedFailure(typeof(TException), when is null ? null : failure => when((TException)failure), kind)),
        };

    public FailurePolicy WithBreaker(int records)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(records, 2);
        return this with { BreakerRecords = records };
    }

    public FailurePolicy WithTimeLimit(TimeSpan time)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(Bounded(time), TimeSpan.Zero, nameof(time));
        return this with { TimeLimit = time == Timeout.InfiniteTimeSpan ? null : Bounded(time) };
    }

    public FailurePolicy WithWarning(TimeSpan time)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(Bounded(time), TimeSpan.Zero, nameof(time));
        return this with { WarnAfter = Bounded(time) };
    }

    public static TimeSpan Bounded(TimeSpan time) => time == Timeout.InfiniteTimeSpan || time > LongestTime ? LongestTime : time;
}
