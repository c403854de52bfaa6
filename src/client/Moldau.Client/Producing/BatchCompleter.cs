using Moldau.Client.Clusters;
using Moldau.Client.Telemetry;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Client.Producing;

/// <summary>
/// Decides whether to deliver, retry, split or fail batches after responses, errors and timeouts, and completes their deliveries.
/// </summary>
internal sealed class BatchCompleter(Cluster cluster, Accumulator accumulator, ProducerOptions options)
{
    // After refused sequence numbers the pauses stay short, so that the last refusal comes before a closing producer gives up.
    private const int DoublingsMax = 8,
        DoublingsMaxAfterRefusal = 3;

    private readonly bool isTransactional = options.TransactionalId is not null;
    private volatile bool needsMetadata;
    private long completed;

    /// <summary>Gets or sets whether an error requires a metadata refresh.</summary>
    public bool NeedsMetadata
    {
        get => needsMetadata;
        set => needsMetadata = value;
    }

    /// <summary>Gets or sets what is called before a batch fails.</summary>
    public Action<KafkaException> Failing { get; set; } = static _ => { };

    /// <summary>Gets the failures that nobody has awaited.</summary>
    public UnobservedFailures Unobserved { get; } = new();

    /// <summary>Gets the log of failed records.</summary>
    public DeliveryFailureLog FailureLog { get; } = new(cluster);

    /// <summary>Gets the number of batches whose deliveries are completed.</summary>
    public long Completed => Interlocked.Read(ref completed);

    /// <summary>Fails batches after their delivery timeout, and returns the time until the next timeout.</summary>
    public TimeSpan ExpireOverdue()
    {
        TimeSpan next = Timeout.InfiniteTimeSpan;
        List<ProducerBatch>? overdue = null;
        List<ProducerBatch>? unanswered = null;
        List<ProducerBatch>? stopped = null;
        lock (accumulator.Gate)
        {
            foreach (PartitionQueue queue in accumulator.Queues)
            {
                foreach (ProducerBatch batch in queue.InFlightBatches)
                {
                    // The request still uses the bytes of the batch, which stays in the queue until the request has ended.
                    if (!batch.Outcome.IsCompleted && IsOverdue(batch, ref next))
                        (unanswered ??= []).Add(batch);
                }

                while (queue.Head is { } head && (queue.IsStopped || IsOverdue(head, ref next)))
                {
                    (queue.IsStopped ? stopped ??= [] : overdue ??= []).Add(head);
                    queue.RemoveFailed(head);
                }
            }
        }

        foreach (ProducerBatch batch in unanswered ?? [])
            Complete(batch, Expired(batch));
        foreach (ProducerBatch batch in overdue ?? [])
            GiveUp(batch, Expired(batch));
        foreach (ProducerBatch batch in stopped ?? [])
            GiveUp(batch, new KafkaException(ErrorCode.OperationNotAttempted, $"{batch.Partition}: an earlier record has failed"));
        return next;
    }

    /// <summary>Handles the result of a request for a batch.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="error">The error code of the partition or of the whole request.</param>
    /// <param name="baseOffset">The offset of the first record; -1 if unknown.</param>
    /// <param name="appendTimeMs">The time of the append; -1 if the records keep their own.</param>
    /// <param name="message">The explanation of the broker or of the client; null if there is none.</param>
    /// <param name="cause">The exception without which there would be a response; null if there is one.</param>
    public void HandleResult(
        ProducerBatch batch,
        ErrorCode error,
        long baseOffset,
        long appendTimeMs,
        string? message,
        KafkaException? cause = null
    )
    {
        BatchAction action;
        BatchParts? parts = null;
        bool isRefused;
        lock (accumulator.Gate)
        {
            PartitionQueue queue = accumulator.Queue(batch.Partition);
            bool isOldest = queue.IsOldest(batch),
                isAbsent = queue.IsBehindMissing(batch);
            if (error == ErrorCode.NotLeaderOrFollower)
                queue.Refusals = 0;
            else if (isOldest && OutcomeRules.RefusesSequence(error))
                queue.Refusals++;
            bool isFinal = isAbsent || queue.Refusals >= Limits.SequenceRefusals;
            action = isTransactional
                ? OutcomeRules.DecideInTransaction(error, isOldest, isFinal)
                : OutcomeRules.Decide(error, isOldest, batch.MayBeWritten && !isAbsent, isFinal);
            isRefused = action == BatchAction.Fail;
            batch.MayBeWritten = (batch.MayBeWritten || OutcomeRules.MayBeWritten(error)) && !OutcomeRules.RefusesRecords(error);
            needsMetadata |= OutcomeRules.NeedsMetadata(error);
            if (error == ErrorCode.MessageTooLarge && batch.Builder.Count > 1)
                action = BatchAction.Split;
            if (action != BatchAction.Deliver && (batch.Outcome.IsCompleted || accumulator.TimeToExpiry(batch) == TimeSpan.Zero))
                action = BatchAction.Fail;
            if (error != ErrorCode.None)
                queue.LastFailure = cause ?? KafkaException.Of(error, batch.Partition.ToString(), message);
            if (action == BatchAction.Deliver)
                queue.RemoveDelivered(batch);
            else if (action == BatchAction.Split)
            {
                parts = accumulator.Split(batch);
                queue.Replace(batch, parts.All, keepsSequence: isTransactional);
            }
            // OUT_OF_ORDER_SEQUENCE_NUMBER means here that the broker no longer remembers the batch. It does not expect this sequence
            // number, so that there is no gap.
            else if (action == BatchAction.Fail)
                queue.RemoveFailed(batch, leavesGap: !isRefused || error != ErrorCode.OutOfOrderSequenceNumber);
            else
                Requeue(queue, batch, keepsSequence: action == BatchAction.Retry);
        }

        if (action == BatchAction.Fail)
            GiveUp(
                batch,
                isRefused || error != ErrorCode.OutOfOrderSequenceNumber
                    ? KafkaException.Of(error, batch.Partition.ToString(), ApiKey.Produce, message ?? Explain(error, batch), cause)
                    : Expired(batch)
            );
        if (action is not (BatchAction.Deliver or BatchAction.Split))
            return;
        if (batch.Succeed(new BatchOutcome(baseOffset, appendTimeMs, parts)) && parts is null)
            Report(batch, batch.Builder.Count, baseOffset, null);
        // The parts have taken over the buffer memory.
        if (parts is not null)
            batch.ReservedBytes = 0;
        accumulator.Release(batch);
    }

    /// <summary>
    /// Fails the records that a broker has named as invalid (KIP-467), and sends the others of their batch again. Returns false if the
    /// batch has to fail as a whole, as in a transaction.
    /// </summary>
    /// <param name="batch">The batch, which the broker has refused with INVALID_RECORD.</param>
    /// <param name="reasons">The reasons by the position of the record in the batch.</param>
    public bool TryFailInvalid(ProducerBatch batch, IReadOnlyDictionary<int, string?> reasons)
    {
        int count = batch.Builder.Count;
        if (isTransactional || options.StopsAtFailure || count == 1 || reasons.Count == 0 || reasons.Keys.Any(at => at < 0 || at >= count))
            return false;
        bool IsInvalid(ProducerBatch part) => reasons.ContainsKey(part.First - batch.First);
        int[] starts = [.. Enumerable.Range(0, count).Where(at => at == 0 || reasons.ContainsKey(at) || reasons.ContainsKey(at - 1))];
        BatchParts parts;
        lock (accumulator.Gate)
        {
            if (batch.Outcome.IsCompleted || accumulator.TimeToExpiry(batch) == TimeSpan.Zero)
                return false;
            // A broker recognizes the retry of a stored batch before it checks the records.
            batch.MayBeWritten = false;
            parts = accumulator.Split(batch, starts);
            accumulator.Queue(batch.Partition).Replace(batch, parts.All.Where(part => !IsInvalid(part)));
        }

        batch.Succeed(new BatchOutcome(-1, -1, parts));
        batch.ReservedBytes = 0;
        accumulator.Release(batch);
        foreach (ProducerBatch part in parts.All.Where(IsInvalid))
            GiveUp(
                part,
                KafkaException.Of(ErrorCode.InvalidRecord, batch.Partition.ToString(), ApiKey.Produce, reasons[part.First - batch.First])
            );
        return true;
    }

    /// <summary>
    /// Fails the remaining batches when the producer or its client is closed. Batches of requests in progress keep their memory until the
    /// requests have ended.
    /// </summary>
    /// <param name="closed">What was closed.</param>
    public void FailAll(string closed)
    {
        List<ProducerBatch> sent = [],
            unsent = [];
        lock (accumulator.Gate)
        {
            foreach (PartitionQueue queue in accumulator.Queues)
            {
                sent.AddRange(queue.InFlightBatches);
                while (queue.Head is { } head)
                {
                    queue.RemoveFailed(head);
                    unsent.Add(head);
                }
            }
        }

        foreach (ProducerBatch batch in sent)
            Complete(batch, Reason(batch));
        foreach (ProducerBatch batch in unsent)
            GiveUp(batch, Reason(batch));
        FailureLog.Flush();

        KafkaException Reason(ProducerBatch batch) =>
            new(
                ErrorCode.OperationNotAttempted,
                $"{batch.Partition}: the {closed} was closed before the record was delivered{Doubt(batch)}",
                cluster.Links.Fault ?? LastFailureOf(batch)
            );
    }

    /// <summary>
    /// Fails the batches that are not in flight, because their transaction has failed or is aborted. That is not logged for each of them.
    /// </summary>
    public void DropRefused(IBatchNumbering numbering)
    {
        List<ProducerBatch> dropped = [];
        KafkaException? reason;
        lock (accumulator.Gate)
        {
            // Read under the lock: otherwise the next transaction could begin in between, and be committed without its first records.
            reason = numbering.Refusal;
            if (reason is null)
                return;
            foreach (PartitionQueue queue in accumulator.Queues)
            {
                while (queue.Head is { } head)
                {
                    queue.RemoveFailed(head);
                    dropped.Add(head);
                }
            }
        }

        foreach (ProducerBatch batch in dropped)
        {
            int records = batch.Builder.Count;
            if (batch.Fail(reason))
                Report(batch, records, -1, reason);
            accumulator.Release(batch);
        }
    }

    /// <summary>Fails a batch that was removed from its queue, and releases its memory.</summary>
    public void GiveUp(ProducerBatch batch, KafkaException reason)
    {
        Complete(batch, reason);
        accumulator.Release(batch);
    }

    /// <summary>Fails the deliveries of a batch whose memory is still in use.</summary>
    public void Complete(ProducerBatch batch, KafkaException reason)
    {
        // A request in progress may end at any time: the builder then serves another batch.
        int records = batch.Builder.Count;
        if (batch.Outcome.IsCompleted)
            return;
        Failing(reason);
        // Before the deliveries fail, which ends a flush. The commit of a transaction reports its failures.
        if (!isTransactional && options.ThrowOnUnobservedFailures)
            batch.Observed.Fail(batch.First, records, reason, Unobserved);
        if (!batch.Fail(reason))
            return;
        Report(batch, records, -1, reason);
        FailureLog.Add(batch.Partition.ToString(), records, reason);
    }

    /// <summary>Returns the shorter of two delays, of which the first can be infinite.</summary>
    public static TimeSpan Shorter(TimeSpan first, TimeSpan second) => first == Timeout.InfiniteTimeSpan || second < first ? second : first;

    private void Report(ProducerBatch batch, int records, long baseOffset, KafkaException? failure)
    {
        Interlocked.Increment(ref completed);
        foreach (IProducerInterceptor interceptor in options.Interceptors)
        {
            try
            {
                interceptor.OnCompleted(batch.Partition, baseOffset, records, failure);
            }
            catch (Exception)
            {
                // Deliveries do not depend on the interceptors of the application.
            }
        }

        if (batch.Activities is null && !ProducerTelemetry.IsMeasured)
            return;
        try
        {
            ProducerTelemetry.Record(
                cluster.Tags,
                batch,
                records,
                cluster.Scheduler.Time.GetElapsedTime(batch.CreatedAt),
                baseOffset,
                failure
            );
        }
        catch (Exception)
        {
            // A listener of the application has thrown. Deliveries do not depend on it.
        }
    }

    private static string? Explain(ErrorCode error, ProducerBatch batch) =>
        error switch
        {
            ErrorCode.MessageTooLarge =>
                $"a batch of {batch.Encode().Length} bytes with a single record exceeds max.message.bytes of the topic, whose default is message.max.bytes of the broker",
            ErrorCode.OutOfOrderSequenceNumber => "the broker no longer remembers the records, but they may be in the log",
            _ => null,
        };

    private bool IsOverdue(ProducerBatch batch, ref TimeSpan next)
    {
        TimeSpan left = accumulator.TimeToExpiry(batch);
        if (left > TimeSpan.Zero)
            next = Shorter(next, left);
        return left == TimeSpan.Zero;
    }

    private KafkaTimeoutException Expired(ProducerBatch batch)
    {
        KafkaException? cause = LastFailureOf(batch);
        string reason = cause is null ? "" : $": {cause.Message}";
        return new KafkaTimeoutException(
            $"{batch.Partition}: not delivered within {options.DeliveryTimeout.TotalSeconds:0.#} s{Doubt(batch)}{reason}",
            cause
        );
    }

    private KafkaException? LastFailureOf(ProducerBatch batch)
    {
        lock (accumulator.Gate)
            return accumulator.Queue(batch.Partition).LastFailure;
    }

    private static string Doubt(ProducerBatch batch) => batch.SentTo >= 0 || batch.MayBeWritten ? ", but it may be in the log" : "";

    private void Requeue(PartitionQueue queue, ProducerBatch batch, bool keepsSequence)
    {
        // The next attempt goes to another broker, which the response has named, or a refresh in the meantime.
        if (queue.Refusals == 0 && cluster.Snapshot.LeaderOf(batch.Partition) is { } leader && leader.Id != batch.SentTo)
        {
            batch.NotBefore = 0;
            queue.Requeue(batch, keepsSequence);
            return;
        }

        Backoff backoff = cluster.Retries.NewBackoff();
        TimeSpan pause = backoff.Next();
        int doublings = Math.Min(batch.Attempts, queue.Refusals > 0 ? DoublingsMaxAfterRefusal : DoublingsMax);
        for (int i = 1; i < doublings; i++)
            pause = backoff.Next();
        batch.NotBefore = cluster.Scheduler.Time.GetTimestamp() + (long)(pause.TotalSeconds * cluster.Scheduler.Time.TimestampFrequency);
        queue.Requeue(batch, keepsSequence);
    }
}
