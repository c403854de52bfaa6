using Moldau.Client.Failures;

namespace Moldau.Streams;

/// <summary>
/// Defines what happens when an asynchronous call fails or hangs. The rules are those of the handlers of workers. Immutable: each method
/// returns a changed copy.
/// </summary>
/// <remarks>
/// With dead letters, records that have used up their retries wait for up to 10 minutes while the calls for all other records fail too.
/// </remarks>
public sealed class CallPolicy
{
    private CallPolicy(FailurePolicy settings) => Settings = settings;

    internal static CallPolicy Default { get; } = new(new FailurePolicy { TimeLimit = TimeSpan.FromMinutes(5) });

    internal FailurePolicy Settings { get; }

    /// <summary>Repeats a call that has thrown. Later calls for its key wait. Default: 3 times, after 1 s each.</summary>
    /// <param name="times">How often. 0 for no retries.</param>
    /// <param name="after">The time before each retry.</param>
    public CallPolicy Retry(int times, TimeSpan after) => new(Settings.WithRetry(times, after));

    /// <summary>Repeats a call that has thrown, after times that double with each retry and vary by 20%.</summary>
    /// <param name="times">How often. 0 for no retries.</param>
    /// <param name="after">The time before the first retry.</param>
    /// <param name="upTo">The longest time before a retry.</param>
    public CallPolicy Retry(int times, TimeSpan after, TimeSpan upTo) => new(Settings.WithRetry(times, after, upTo));

    /// <summary>Names exceptions for which another attempt cannot help. Their record fails at once.</summary>
    /// <typeparam name="TException"><inheritdoc cref="PauseOn" path="/typeparam"/></typeparam>
    /// <param name="when">Selects among the exceptions of the type; null for all of them.</param>
    public CallPolicy SkipRetriesOn<TException>(Func<TException, bool>? when = null)
        where TException : Exception => new(Settings.WithRule(when, FailureKind.Permanent));

    /// <summary>
    /// Names exceptions that mean that a dependency has failed, and not the record. The calls pause, and one is tried at intervals that grow
    /// from 1 s to 30 s. By default only retriable errors of Kafka and of a schema registry pause. Name no exception that a single record
    /// can cause: that record would be tried for ever.
    /// </summary>
    /// <typeparam name="TException">
    /// The type of the exceptions, or a base type. Inner exceptions count too. If several named types match, the most derived one applies.
    /// </typeparam>
    /// <param name="when">Selects among the exceptions of the type; null for all of them.</param>
    public CallPolicy PauseOn<TException>(Func<TException, bool>? when = null)
        where TException : Exception => new(Settings.WithRule(when, FailureKind.Outage));

    /// <summary>
    /// Adds a circuit breaker: the calls pause when more than half of the last records have failed in their first attempt, with any exception.
    /// One record after the other is tried, until one succeeds.
    /// </summary>
    /// <param name="records">How many of the last records count, at least 2.</param>
    public CallPolicy PauseWhenMostFail(int records = 20) => new(Settings.WithBreaker(records));

    /// <summary>
    /// Cancels the token of a call after this time. The attempt then fails with a <see cref="TimeoutException"/>. A call that ignores its token
    /// is awaited and reported. Default 5 minutes; <see cref="Timeout.InfiniteTimeSpan"/> for no limit.
    /// </summary>
    public CallPolicy TimeLimit(TimeSpan time) => new(Settings.WithTimeLimit(time));

    /// <summary>Reports a call that takes longer than this time in the log and the status. Default 30 s.</summary>
    public CallPolicy WarnAfter(TimeSpan time) => new(Settings.WithWarning(time));
}
