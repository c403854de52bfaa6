using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Moldau.Protocol;

namespace Moldau.Storage.Producers;

/// <summary>Represents a batch of a producer: its sequence numbers, by which a retry is recognised, and its offsets.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct ProducedBatch(int LastSequence, long LastOffset, int OffsetDelta, long TimestampMs)
{
    /// <summary>Gets the first sequence number. Numbers wrap from the largest int32 to 0.</summary>
    public int FirstSequence => (int)(((long)LastSequence - OffsetDelta) & int.MaxValue);

    public long FirstOffset => LastOffset - OffsetDelta;
}

/// <summary>Contains the state of a producer in a partition. Changed under the lock of the log.</summary>
internal sealed class ProducerState(ProducerId id)
{
    private Batches batches;
    private int first;

    public ProducerId Id { get; } = id;

    /// <summary>Gets the epoch of the producer; -1 while it is unknown.</summary>
    public short Epoch { get; private set; } = -1;

    /// <summary>Gets or sets the epoch of the coordinator that wrote the last marker; -1 without one.</summary>
    public int CoordinatorEpoch { get; set; } = -1;

    /// <summary>Gets or sets the timestamp of the last batch, which the producer has chosen.</summary>
    public long LastTimestampMs { get; set; } = -1;

    /// <summary>
    /// Gets or sets the last offset of the last batch or marker, which orders the producers by their appends on every replica; -1 for a
    /// producer from a snapshot without a batch in its epoch.
    /// </summary>
    public long LastOffset { get; set; } = -1;

    /// <summary>
    /// Gets or sets when this node appended the last batch or marker; -1 for a recovered producer (<see cref="ProducerExpiry"/>).
    /// </summary>
    public long AppendedMs { get; set; } = -1;

    /// <summary>Gets or sets the start of the open transaction; -1 without one.</summary>
    public long TransactionStart { get; set; } = -1;

    /// <summary>Gets the number of remembered batches, at most <see cref="Limits.BatchesPerProducer"/>.</summary>
    public int Count { get; private set; }

    /// <summary>Gets the last batch; null if none is known at this epoch.</summary>
    public ProducedBatch? Last => Count == 0 ? null : batches[(first + Count - 1) % Limits.BatchesPerProducer];

    /// <summary>Gets the oldest remembered batch, or null.</summary>
    public ProducedBatch? Oldest => Count == 0 ? null : batches[first];

    /// <summary>Gets or sets whether the log may have earlier batches of this epoch, as for a producer from a snapshot.</summary>
    public bool MayHaveEarlier { get; set; }

    /// <summary>
    /// Gets or sets the first sequence number of an older batch that the log does not have, so that it is searched once only; -1 if there
    /// is none.
    /// </summary>
    public int MissingSequence { get; set; } = -1;

    /// <summary>Gets the last sequence number; -1 if it is unknown.</summary>
    public int LastSequence => Last?.LastSequence ?? -1;

    /// <summary>Returns whether the producer has a transaction open in an epoch.</summary>
    public bool HasTransaction(short epoch) => TransactionStart >= 0 && Epoch == epoch;

    /// <summary>Returns the state as DescribeProducers reports it.</summary>
    public ProducerInfo Describe() => new(Id, Epoch, LastSequence, LastTimestampMs, CoordinatorEpoch, (Offset)TransactionStart);

    /// <summary>Sets the epoch. Batches of another epoch are forgotten.</summary>
    public void SetEpoch(short epoch)
    {
        if (Epoch == epoch)
            return;
        Epoch = epoch;
        Count = 0;
        MayHaveEarlier = false;
        MissingSequence = -1;
    }

    /// <summary>Adds a batch and forgets the oldest one if necessary.</summary>
    public void Add(in ProducedBatch batch)
    {
        batches[(first + Count) % Limits.BatchesPerProducer] = batch;
        if (Count < Limits.BatchesPerProducer)
            Count++;
        else
            first = (first + 1) % Limits.BatchesPerProducer;
    }

    /// <summary>Inserts earlier batches, oldest first, before the remembered ones.</summary>
    public void Recall(List<ProducedBatch> earlier)
    {
        Invariant.That(Count + earlier.Count <= Limits.BatchesPerProducer);
        for (int i = earlier.Count - 1; i >= 0; i--)
        {
            first = (first + Limits.BatchesPerProducer - 1) % Limits.BatchesPerProducer;
            batches[first] = earlier[i];
            Count++;
        }
    }

    /// <summary>Returns the remembered batch with the same sequence numbers and epoch, or null.</summary>
    public ProducedBatch? FindDuplicate(short epoch, int firstSequence, int lastSequence)
    {
        if (epoch != Epoch)
            return null;
        for (int i = 0; i < Count; i++)
        {
            ProducedBatch batch = batches[(first + i) % Limits.BatchesPerProducer];
            if (batch.FirstSequence == firstSequence && batch.LastSequence == lastSequence)
                return batch;
        }

        return null;
    }

    [InlineArray(Limits.BatchesPerProducer)]
    private struct Batches
    {
        private ProducedBatch element;
    }
}
