using System.Runtime.CompilerServices;
using Moldau.Protocol;

namespace Moldau.Client.Producing;

/// <summary>Represents the position of a delivered record.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The offset; -1 if the broker did not return it (acks=0, or a duplicate of an older batch).</param>
/// <param name="TimestampMs">The timestamp, which is the append time if message.timestamp.type of the topic is LogAppendTime.</param>
public readonly record struct DeliveryReport(TopicPartition Partition, long Offset, long TimestampMs);

/// <summary>
/// Represents the delivery of a record that is in the buffer. Awaiting it returns the <see cref="DeliveryReport"/>, or throws if the record
/// was not delivered. If nobody awaits it, <see cref="Producer.FlushAsync"/> or the disposal of the producer throws instead.
/// </summary>
public readonly struct Delivery
{
    private readonly ProducerBatch batch;
    private readonly int index;
    private readonly long timestampMs;

    internal Delivery(ProducerBatch batch, int index, long timestampMs)
    {
        this.batch = batch;
        this.index = index;
        this.timestampMs = timestampMs;
    }

    /// <summary>Returns the delivery of a record that is in the log, for a test that replaces an <see cref="IProducer"/>.</summary>
    public static Delivery Completed(DeliveryReport report)
    {
        // The delivery reads the outcome only, so that the batch needs no builder.
        var batch = new ProducerBatch(report.Partition, null!, createdAt: 0);
        batch.Succeed(new BatchOutcome(report.Offset, report.TimestampMs));
        return new Delivery(batch, 0, report.TimestampMs);
    }

    /// <summary>Gets the partition to which the record is sent.</summary>
    public TopicPartition Partition => batch.Partition;

    /// <summary>Gets whether the record was delivered or has failed.</summary>
    public bool IsCompleted => Outcome.IsCompleted;

    /// <summary>
    /// Gets why a broker has refused this very record, as invalid or too large, once the delivery has failed. It is null for any other
    /// failure, and for the records that fail with it because they share its transaction.
    /// </summary>
    public string? Refusal
    {
        get
        {
            for (
                ProducerBatch? at = batch;
                at is not null;
                at = at.Outcome.IsCompletedSuccessfully ? at.Outcome.Result.Parts?.Of(index) : null
            )
            {
                if (at.Refusal?.Of(index - at.First) is { } reason)
                    return reason;
            }

            return null;
        }
    }

    /// <summary>Gets whether the record is in the log.</summary>
    internal bool IsDelivered => Outcome.IsCompletedSuccessfully;

    // That of the batch which contains the record now.
    private Task<BatchOutcome> Outcome
    {
        get
        {
            ProducerBatch at = batch;
            while (at.Outcome is { IsCompletedSuccessfully: true, Result.Parts: { } parts })
                at = parts.Of(index);
            return at.Outcome;
        }
    }

    /// <summary>Returns the delivery as a task.</summary>
    /// <exception cref="KafkaException">Thrown by the task: the record was not delivered, or it is unknown whether it is in the
    /// log.</exception>
    public async Task<DeliveryReport> AsTask()
    {
        batch.Observed.Add(index);
        ProducerBatch at = batch;
        BatchOutcome outcome = await at.Outcome;
        while (outcome.Parts is { } parts)
            outcome = await (at = parts.Of(index)).Outcome;
        long offset = outcome.BaseOffset < 0 ? -1 : outcome.BaseOffset + index - at.First;
        return new DeliveryReport(batch.Partition, offset, outcome.AppendTimeMs >= 0 ? outcome.AppendTimeMs : timestampMs);
    }

    /// <summary>Gets the awaiter, for <c>await</c>.</summary>
    public TaskAwaiter<DeliveryReport> GetAwaiter() => AsTask().GetAwaiter();

    /// <summary>Takes the report of a failure over from the producer. Returns false if none is left to report.</summary>
    internal bool TakeOver()
    {
        if (IsDelivered || (IsCompleted && batch.Observed.Contains(index)))
            return false;
        batch.Observed.Add(index);
        return true;
    }
}
