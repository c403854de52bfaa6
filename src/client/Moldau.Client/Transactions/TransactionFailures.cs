using Moldau.Client.Producing;
using Moldau.Client.Waiting;
using Moldau.Protocol;

namespace Moldau.Client.Transactions;

/// <summary>
/// Creates the exceptions of a producer's failed transactions, and judges them by progress. Work that takes longer than the brokers allow
/// fails in each transaction, with an error that would be retriable by itself. Thread-safe.
/// </summary>
internal sealed class TransactionFailures(ProducerOptions options, TimeProvider time)
{
    // Two clusters can have the same id: the images of Apache Kafka have a default one.
    private const string MissingTopic =
        "The producer's cluster lacks a topic of their records or offsets. Create it, and check that the consumer reads from the same cluster.";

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
        // An outage ends by itself, however long it takes. A topic that is missing does not.
        if (!failure.IsRetriable || cause is not KafkaException refusal || (refusal.IsRetriable && !LacksTopic(refusal)))
            return failure;
        lock (gate)
        {
            if (!isCounted)
                (isCounted, verdict) = (true, setbacks.Add() is { } failures ? Explain(failures, refusal) : null);
            return verdict is null ? failure : new TransactionFailedException(cause, verdict);
        }
    }

    private static bool LacksTopic(KafkaException cause) => cause.Code == ErrorCode.UnknownTopicOrPartition;

    private string Explain(string failures, KafkaException cause) =>
        $"the transactions of '{options.TransactionalId}' have failed {failures} without a commit. "
        + $"{(LacksTopic(cause) ? MissingTopic : ExplainLimits())} The last failure: {cause.Message}";

    private string ExplainLimits() =>
        $"The last one was open for {(long)time.GetElapsedTime(begunAt).TotalSeconds} s, "
        + $"and must end within TransactionTimeout (transaction.timeout.ms, {(long)options.TransactionTimeout.TotalSeconds} s) and within the PollIntervalMax of its consumer (max.poll.interval.ms). "
        + $"Handle fewer records in each (PollRecordsMax, max.poll.records), or raise the limit.";
}
