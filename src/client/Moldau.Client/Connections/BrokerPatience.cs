using Moldau.Client.Clusters;
using Moldau.Client.Waiting;
using Moldau.Protocol;

namespace Moldau.Client.Connections;

/// <summary>
/// Limits the waits on one shared connection to <see cref="ClientOptions.BrokerWaitMax"/>, counted from the oldest unanswered request or
/// from the attempt to connect. That request stays in flight, so that further calls fail at once until the broker answers it. Failures have
/// the code BROKER_NOT_AVAILABLE, which is not retried. Thread-safe.
/// </summary>
internal sealed class BrokerPatience(BrokerEndpoint broker, TimeSpan limit, TimeProvider time)
{
    private long gaveUpAt = long.MinValue;

    /// <summary>Returns whether a call has given up on the broker since a timestamp of the clock.</summary>
    public bool HasGivenUpSince(long timestamp) => Volatile.Read(ref gaveUpAt) >= timestamp;

    /// <summary>Starts an exchange, unless the broker is overdue, and returns its result.</summary>
    /// <param name="start">Starts the exchange.</param>
    /// <param name="waitingSince">Returns since when the broker owes an answer; null if it owes none.</param>
    /// <exception cref="KafkaException">The broker is overdue, or the exchange has failed.</exception>
    public async Task<T> WaitAsync<T>(Func<Task<T>> start, Func<long?> waitingSince)
    {
        long begun = time.GetTimestamp();
        Task<T>? answer = null;
        do
        {
            TimeSpan left = limit - time.GetElapsedTime(Math.Min(waitingSince() ?? begun, begun));
            if (left <= TimeSpan.Zero)
                throw GiveUp(null);
            answer ??= start();
            // Timers truncate to whole milliseconds.
            using var over = new CancellationTokenSource(left + TimeSpan.FromMilliseconds(1), time);
            await ((Task)answer.OrCancelled(over.Token)).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
            );
        } while (!answer.IsCompleted);
        return await answer;
    }

    /// <summary>Returns the connection that is being opened. A broker that cannot be reached gets no second attempt.</summary>
    /// <param name="opening">The attempt.</param>
    /// <param name="since">When it has begun.</param>
    /// <exception cref="KafkaException">The broker is overdue, or the attempt has failed.</exception>
    public async Task<KafkaConnection> ConnectAsync(Task<KafkaConnection> opening, long since)
    {
        try
        {
            return await (opening.IsCompleted ? opening : WaitAsync(() => opening, () => since));
        }
        catch (KafkaException e) when (e.IsRetriable)
        {
            throw GiveUp(e);
        }
    }

    private KafkaException GiveUp(KafkaException? cause)
    {
        Volatile.Write(ref gaveUpAt, time.GetTimestamp());
        // Bootstrap addresses have negative ids.
        string name = broker.Id < 0 ? "the broker" : $"broker {broker.Id}";
        return new KafkaException(
            ErrorCode.BrokerNotAvailable,
            $"{name} at {broker.Host}:{broker.Port} does not answer{(cause is null ? "" : $": {cause.Message}")}",
            cause
        );
    }
}
