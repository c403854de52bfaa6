using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Indexes;

namespace Moldau.Storage.Producers;

/// <summary>
/// Contains the idempotent and transactional producers of a partition, by which retries, missing batches and the last stable offset are
/// determined. It depends only on the batches of the log, so it can be rebuilt from a snapshot and the batches after it. Changed under the
/// lock of the log. Uses no memory before the first producer.
/// </summary>
internal sealed class ProducerStateTable
{
    // A ProducerState or a verification, with its entry in a dictionary that is half full.
    private const int ProducerBytes = 256;

    private Dictionary<long, ProducerState>? producers;
    private UnstableOffsets? transactions;
    private TransactionVerifications? verifications;
    private int forgotten;

    /// <summary>Gets or sets the offset up to which batches have been applied.</summary>
    public long EndOffset { get; set; }

    public int Count => producers?.Count ?? 0;

    /// <summary>Gets an estimate of the memory that the table takes.</summary>
    public long Bytes => (long)ProducerBytes * (Count + (verifications?.Count ?? 0));

    /// <summary>Gets the start of the first transaction that holds back the last stable offset; -1 if there is none.</summary>
    public long FirstUnstableOffset => transactions?.FirstUnstableOffset ?? -1;

    /// <summary>Gets the number of transactions without a marker.</summary>
    public int OngoingTransactions => transactions?.Ongoing ?? 0;

    /// <summary>Gets the producer of the first transaction without a marker; null if there is none.</summary>
    public ProducerState? FirstInTransaction => producers?.GetValueOrDefault(transactions?.FirstOngoingProducer ?? -1);

    /// <summary>Gets the transactions that are being verified; null before the first one.</summary>
    public TransactionVerifications? Verifications => verifications;

    /// <summary>
    /// Begins to verify a transaction before its first batch. Returns INVALID_PRODUCER_EPOCH if the producer has been replaced, and no
    /// guard if the transaction has records already.
    /// </summary>
    /// <inheritdoc cref="TransactionVerifications.Begin"/>
    public ErrorCode Verify(ProducerId producer, short epoch, int sequence, bool hasOwnEpoch, long nowMs, out VerificationGuard guard)
    {
        guard = VerificationGuard.None;
        if (Find(producer) is { } known)
        {
            if (epoch < known.Epoch)
                return ErrorCode.InvalidProducerEpoch;
            if (known.HasTransaction(epoch))
                return ErrorCode.None;
        }

        guard = (verifications ??= new()).Begin(producer, epoch, sequence, hasOwnEpoch, nowMs);
        return ErrorCode.None;
    }

    /// <summary>Returns a producer, or null.</summary>
    public ProducerState? Find(ProducerId id) => producers is null ? null : producers.GetValueOrDefault(id.Value);

    /// <summary>Returns whether a producer has state, or is being verified.</summary>
    public bool Knows(ProducerId id) => Find(id) is not null || verifications?.Contains(id) == true;

    /// <summary>Makes the large allocation that another producer may need, so that it can fail before the batch is written.</summary>
    public void Reserve()
    {
        if (producers is not null && producers.Count == producers.Capacity)
            producers.EnsureCapacity(2 * producers.Count);
    }

    /// <summary>Returns the producers, ordered by id.</summary>
    public ProducerState[] Ordered()
    {
        if (producers is null)
            return [];
        ProducerState[] all = [.. producers.Values];
        Array.Sort(all, static (a, b) => a.Id.CompareTo(b.Id));
        return all;
    }

    /// <summary>
    /// Applies a batch of the log. <paramref name="marker"/> is the content of a transaction's control batch. Returns the transaction that
    /// the batch aborts, for the transaction index. <paramref name="appendedMs"/> is the time of the append, or -1 if the batch is read
    /// again.
    /// </summary>
    public AbortedTransaction? Apply(in RecordBatchHeader batch, in TransactionMarker? marker, long appendedMs = -1)
    {
        AbortedTransaction? aborted = null;
        if (batch.HasProducerId)
        {
            if (!batch.IsControl)
                ApplyData(Appender(batch, appendedMs), batch);
            else if (marker is { } end)
                aborted = ApplyMarker(Appender(batch, appendedMs), batch, end);
        }

        EndOffset = batch.LastOffset + 1;
        return aborted;
    }

    /// <summary>Adds a producer from a snapshot.</summary>
    public void Load(ProducerState producer)
    {
        (producers ??= [])[producer.Id.Value] = producer;
        producer.MayHaveEarlier = true;
        if (producer.TransactionStart >= 0)
            (transactions ??= new()).Begin(producer.TransactionStart, producer.Id);
    }

    /// <summary>Removes transactions whose marker is below the high watermark or the log start.</summary>
    public void ForgetReplicated(long offset) => transactions?.ForgetReplicated(offset);

    /// <summary>Removes producers that were idle for a time and have no open transaction.</summary>
    public void Expire(ProducerExpiry expiry)
    {
        verifications?.Expire(expiry.NowMs, expiry.ExpirationMs);
        if (producers is null)
            return;
        foreach (ProducerState producer in producers.Values)
        {
            if (expiry.HasExpired(producer))
                producers.Remove(producer.Id.Value);
        }

        if (producers.Count < producers.Capacity / 4)
            producers.TrimExcess();
    }

    /// <summary>Returns how many producers were forgotten at the limit since the last call.</summary>
    public int TakeForgotten()
    {
        int count = forgotten;
        forgotten = 0;
        return count;
    }

    /// <summary>Removes all producers. The next batch has the given offset.</summary>
    public void Clear(long endOffset)
    {
        producers = null;
        transactions = null;
        verifications = null;
        EndOffset = endOffset;
    }

    private ProducerState Appender(in RecordBatchHeader batch, long appendedMs)
    {
        ProducerState producer = GetOrAdd(batch.ProducerId);
        producer.LastTimestampMs = batch.MaxTimestamp;
        producer.LastOffset = batch.LastOffset;
        producer.AppendedMs = appendedMs;
        return producer;
    }

    private void ApplyData(ProducerState producer, in RecordBatchHeader batch)
    {
        producer.SetEpoch(batch.ProducerEpoch);
        producer.Add(new ProducedBatch(batch.LastSequence, batch.LastOffset, batch.LastOffsetDelta, batch.MaxTimestamp));
        if (batch.IsTransactional)
            verifications?.Appended(producer.Id);
        if (!batch.IsTransactional || producer.TransactionStart >= 0)
            return;
        producer.TransactionStart = batch.BaseOffset;
        (transactions ??= new()).Begin(batch.BaseOffset, producer.Id);
    }

    private AbortedTransaction? ApplyMarker(ProducerState producer, in RecordBatchHeader batch, in TransactionMarker marker)
    {
        verifications?.Ended(producer.Id, batch.ProducerEpoch);
        producer.SetEpoch(batch.ProducerEpoch);
        producer.CoordinatorEpoch = marker.CoordinatorEpoch;
        long first = producer.TransactionStart;
        producer.TransactionStart = -1;
        if (first < 0)
            return null;
        long stable = (transactions ??= new()).End(first, producer.Id, batch.BaseOffset);
        return marker.Commit ? null : new AbortedTransaction(producer.Id, first, batch.BaseOffset, stable);
    }

    private ProducerState GetOrAdd(ProducerId id)
    {
        producers ??= [];
        if (producers.TryGetValue(id.Value, out ProducerState? producer))
            return producer;
        if (producers.Count >= Limits.ProducersPerPartitionMax)
            ForgetOldest(producers);
        producer = new ProducerState(id);
        producers.Add(id.Value, producer);
        return producer;
    }

    // Removes a tenth at a time, so that a flood of producers does not cause a sort for every batch. Producers without an offset
    // have the timestamp of a marker, which a broker has set.
    private void ForgetOldest(Dictionary<long, ProducerState> all)
    {
        ProducerState[] idle = [.. all.Values.Where(producer => producer.TransactionStart < 0)];
        Array.Sort(idle, static (a, b) =>
            (a.LastOffset, a.LastTimestampMs, a.Id.Value).CompareTo((b.LastOffset, b.LastTimestampMs, b.Id.Value))
        );
        int count = Math.Min(idle.Length, Limits.ProducersPerPartitionMax / 10);
        foreach (ProducerState producer in idle.AsSpan(0, count))
            all.Remove(producer.Id.Value);
        forgotten += count;
    }
}
