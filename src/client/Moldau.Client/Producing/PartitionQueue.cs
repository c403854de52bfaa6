using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Producing;

/// <summary>Holds the incomplete batches of one partition and assigns their sequence numbers. Guarded by the accumulator's lock.</summary>
/// <remarks>
/// A batch keeps its sequence number until the broker refuses the number or the batch fails; until then it may be in the log. The number of
/// a failed batch leaves a gap, after which the broker refuses all further batches. The queue then first retries the batches that may be in
/// the log, one by one, and afterwards numbers the others from 0 under the next producer epoch. Brokers track the epoch for each partition,
/// so that other partitions are not affected.
/// </remarks>
internal sealed class PartitionQueue(TopicPartition partition)
{
    private readonly LinkedList<ProducerBatch> waiting = [];
    private readonly List<ProducerBatch> inFlight = [];
    private ProducerIdentity identity = ProducerIdentity.None;
    private int nextSequence;
    private long nextOrder;
    private long usedUpId = -1;
    private ProducerBatch? missing;
    private Uuid? topicWithProducer;

    public TopicPartition Partition => partition;

    /// <summary>Gets whether the number of a failed batch may be missing in the log, so that new batches need another epoch.</summary>
    public bool HasGap { get; private set; }

    /// <summary>
    /// Gets or sets how often brokers have refused the sequence number of the oldest batch since one was accepted or the leader changed.
    /// </summary>
    public int Refusals { get; set; }

    /// <summary>Gets or sets why batches were not delivered since the last success; null if nothing has failed.</summary>
    public KafkaException? LastFailure { get; set; }

    /// <inheritdoc cref="ProducerOptions.StopsAtFailure"/>
    public bool StopsAtFailure { get; init; }

    /// <summary>Gets whether nothing more is sent, because of <see cref="StopsAtFailure"/>.</summary>
    public bool IsStopped { get; private set; }

    public bool IsEmpty => waiting.Count == 0 && inFlight.Count == 0;

    /// <summary>Gets the oldest batch that is not in flight.</summary>
    public ProducerBatch? Head => waiting.First?.Value;

    /// <summary>Gets the batch to send next. After a gap, these are only batches that may be in the log.</summary>
    public ProducerBatch? Next =>
        IsStopped ? null
        : HasGap && inFlight.Count == 0 ? waiting.FirstOrDefault(MayBeInLog)
        : HasGap ? null
        : Head;

    public IReadOnlyList<ProducerBatch> InFlightBatches => inFlight;

    /// <summary>Gets the batch that accepts further records; null if there is none.</summary>
    public ProducerBatch? OpenBatch => waiting.Last is { Value.IsSealed: false } last ? last.Value : null;

    public void Add(ProducerBatch batch)
    {
        batch.Order = nextOrder++;
        waiting.AddLast(batch);
    }

    /// <summary>Returns whether new batches can get sequence numbers; false if the queue needs a new producer id.</summary>
    public bool TryIdentify(ProducerIdentity given)
    {
        if (HasGap && inFlight.Count == 0 && !waiting.Any(MayBeInLog))
            Renumber();
        if (identity != ProducerIdentity.None)
            return true;
        if (given == ProducerIdentity.None || given.Id == usedUpId)
            return false;
        identity = given;
        return true;
    }

    /// <summary>
    /// Numbers new batches under the id and epoch of a transaction. They change only between transactions, when the queue is empty.
    /// </summary>
    public void Identify(ProducerIdentity transaction)
    {
        if (identity == transaction)
            return;
        Invariant.That(inFlight.Count == 0 && waiting.All(static batch => batch.BaseSequence < 0));
        identity = transaction;
        BeginSequence();
    }

    /// <summary>Returns whether <see cref="Next"/> can be sent to a broker without breaking the order of the batches.</summary>
    /// <param name="broker">The leader.</param>
    /// <param name="topic">The id of the topic, which changes when the topic is deleted and created again.</param>
    /// <param name="idempotent">Whether batches have sequence numbers.</param>
    /// <param name="inFlightMax">The largest number of batches in flight.</param>
    public bool CanSend(int broker, Uuid topic, bool idempotent, int inFlightMax)
    {
        if (inFlight.Count == 0)
            return true;
        if (inFlight.Count >= inFlightMax)
            return false;
        if (!idempotent)
            return true;
        // A log accepts any sequence number from an unknown producer, so that the second batch could be written before the first. Two
        // brokers would not keep the order either.
        // A batch that may be in the log is retried alone: behind five others, the broker would not recognise it any more.
        return topicWithProducer == topic
            && Head!.BaseSequence < 0
            && inFlight.TrueForAll(batch => batch.SentTo == broker && !batch.MayBeWritten);
    }

    /// <summary>Takes <see cref="Next"/> out of the queue for sending, and assigns a sequence number unless the batch has one.</summary>
    public ProducerBatch Take(int broker, Uuid topic, bool idempotent)
    {
        ProducerBatch batch = Next!;
        waiting.Remove(batch);
        batch.IsSealed = true;
        batch.SentTo = broker;
        batch.TopicId = topic;
        batch.Attempts++;
        if (idempotent && batch.BaseSequence < 0)
        {
            batch.Identity = identity;
            batch.BaseSequence = nextSequence;
            nextSequence = RecordBatch.Sequence(nextSequence, batch.Builder.Count);
        }

        inFlight.Add(batch);
        return batch;
    }

    /// <summary>Returns whether no older batch can still be written with its sequence number.</summary>
    public bool IsOldest(ProducerBatch batch) =>
        !inFlight.Exists(other => other.IsBefore(batch))
        && !waiting.TakeWhile(other => other.IsBefore(batch)).Any(HasGap ? MayBeInLog : static other => other.BaseSequence >= 0);

    /// <summary>Returns whether the batch cannot be in the log, because the number of an earlier one is certainly missing there.</summary>
    public bool IsBehindMissing(ProducerBatch batch) =>
        missing?.IsBefore(batch) == true
        || waiting.TakeWhile(other => other.IsBefore(batch)).Any(static other => other is { BaseSequence: >= 0, MayBeWritten: false });

    /// <summary>Puts a batch back into the queue, in its original place, to be sent again.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="keepsSequence">False if the broker has refused the sequence number, so that the batch is not in the log.</param>
    public void Requeue(ProducerBatch batch, bool keepsSequence)
    {
        inFlight.Remove(batch);
        batch.SentTo = -1;
        if (!keepsSequence)
        {
            MarkMissing(batch);
            batch.BaseSequence = -1;
            batch.MayBeWritten = false;
            HasGap = true;
        }

        Insert(batch);
    }

    /// <summary>Replaces a refused batch by those of its parts that are sent again.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="parts">The parts, in order.</param>
    /// <param name="keepsSequence">Whether the parts take over the sequence numbers. Otherwise these leave a gap.</param>
    public void Replace(ProducerBatch batch, IEnumerable<ProducerBatch> parts, bool keepsSequence = false)
    {
        bool isNumbered = keepsSequence && batch.BaseSequence >= 0;
        if (isNumbered)
            inFlight.Remove(batch);
        else
            Remove(batch, leavesGap: true);
        foreach (ProducerBatch part in parts)
        {
            if (isNumbered)
            {
                part.Identity = batch.Identity;
                part.BaseSequence = RecordBatch.Sequence(batch.BaseSequence, part.First - batch.First);
            }

            Insert(part);
        }
    }

    public void RemoveDelivered(ProducerBatch batch)
    {
        inFlight.Remove(batch);
        Refusals = 0;
        LastFailure = null;
        if (batch.Identity == identity)
            topicWithProducer = batch.TopicId;
    }

    /// <summary>Removes a batch whose deliveries fail.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="leavesGap">Whether the broker still expects the sequence number of the batch.</param>
    public void RemoveFailed(ProducerBatch batch, bool leavesGap = true)
    {
        IsStopped |= StopsAtFailure;
        Remove(batch, leavesGap);
    }

    private void Remove(ProducerBatch batch, bool leavesGap)
    {
        if (!inFlight.Remove(batch))
            waiting.Remove(batch);
        if (IsEmpty)
            Refusals = 0;
        if (!leavesGap || batch.BaseSequence < 0)
            return;
        HasGap = true;
        if (!batch.MayBeWritten)
            MarkMissing(batch);
    }

    private void MarkMissing(ProducerBatch batch)
    {
        if (missing is null || batch.IsBefore(missing))
            missing = batch;
    }

    private static bool MayBeInLog(ProducerBatch batch) => batch.BaseSequence >= 0 && batch.MayBeWritten;

    private void Insert(ProducerBatch batch)
    {
        LinkedListNode<ProducerBatch>? behind = waiting.First;
        while (behind is not null && behind.Value.IsBefore(batch))
            behind = behind.Next;
        if (behind is null)
            waiting.AddLast(batch);
        else
            waiting.AddBefore(behind, batch);
    }

    private void Renumber()
    {
        foreach (ProducerBatch batch in waiting)
            batch.BaseSequence = -1;
        if (identity.Epoch == short.MaxValue)
            usedUpId = identity.Id;
        identity = identity.Epoch == short.MaxValue ? ProducerIdentity.None : identity with { Epoch = (short)(identity.Epoch + 1) };
        BeginSequence();
    }

    private void BeginSequence()
    {
        nextSequence = 0;
        HasGap = false;
        missing = null;
        Refusals = 0;
        topicWithProducer = null;
    }
}
