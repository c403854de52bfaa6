using Moldau.Client.Producing;
using Moldau.Client.Waiting;

namespace Moldau.Client.Transactions;

/// <summary>
/// Creates the exceptions of a producer's failed transactions, and judges them by progress. Work that takes longer than the brokers allow
/// fails in each transaction, with an error that would be retriable by itself. Thread-safe.
/// </summary>
internal sealed class TransactionFailures(ProducerOptions options, TimeProvider time)
{
    private readonly Lock gate = new();
    private readonly Setbacks setbacks = new(time, Limits.ProgressTime);
    private long begunAt;
    private bool isCounted;
    private string? verdict;

    /// <summary>Notes that a transaction begins.</summary>
    public void Begin()
    {
        lock (gate)
            (begunAt, isCounted, verdict) = (time.GetTimestamp(), false, null);
    }

    /// <summary>Notes that a transaction with records or offsets is committed.</summary>
    public void Committed() => setbacks.Reset();

    /// <summary>Returns the exception for the current transaction.</summary>
    /// <param name="cause">The first failure; null after an abort.</param>
    public TransactionFailedException Of(Exception? cause)
    {
        var failure = new TransactionFailedException(options.TransactionalId!, cause);
        // An outage ends by itself, however long it takes.
        if (!failure.IsRetriable || cause is not KafkaException { IsRetriable: false })
            return failure;
        lock (gate)
        {
            if (!isCounted)
                (isCounted, verdict) = (true, setbacks.Add() is { } failures ? Explain(failures, cause) : null);
            return verdict is null ? failure : new TransactionFailedException(cause, verdict);
        }
    }

    private string Explain(string failures, Exception cause) =>
        $"the transactions of '{options.TransactionalId}' have failed {failures} without a commit. The last one was open for {(long)time.GetElapsedTime(begunAt).TotalSeconds} s, "
        + $"and must end within TransactionTimeout (transaction.timeout.ms, {(long)options.TransactionTimeout.TotalSeconds} s) and within the PollIntervalMax of its consumer (max.poll.interval.ms). "
        + $"Handle fewer records in each (PollRecordsMax, max.poll.records), or raise the limit. The last failure: {cause.Message}";
}
