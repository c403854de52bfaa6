using System.Buffers.Binary;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Epochs;
using Moldau.Storage.Repairs;

namespace Moldau.Storage.Integrity;

/// <summary>Represents an abort marker that is written again in a gap.</summary>
public readonly record struct LostAbort(
    long Offset,
    ProducerId ProducerId,
    short ProducerEpoch = 0,
    int CoordinatorEpoch = 0,
    long TimeMs = -1
)
{
    /// <summary>Returns the control batch of the marker.</summary>
    public byte[] ToBatch(LeaderEpoch epoch) =>
        ControlBatch.EndTxnMarker(ProducerId, ProducerEpoch, committed: false, CoordinatorEpoch, TimeMs, (Offset)Offset, epoch);
}

/// <summary>
/// Represents offsets whose records are gone for good, as a batch without records, like those that Kafka's cleaner leaves. Clients pass
/// over it, and followers copy it. Unlike the cleaner's it has no timestamp.
/// </summary>
public static class GapBatch
{
    /// <summary>
    /// Returns the batches that stand for lost offsets: the abort markers among them, and for the others one batch in each leader epoch, so
    /// that followers learn them all. Without its marker, an aborted transaction would extend to the producer's next one: readers would
    /// drop committed records, and new replicas would commit the aborted ones.
    /// </summary>
    /// <param name="from">The first offset.</param>
    /// <param name="to">The offset after the last one.</param>
    /// <param name="epochs">The leader epochs of the log.</param>
    /// <param name="aborts">The markers in the order of their offsets. Those outside the gap are ignored.</param>
    public static IEnumerable<byte[]> Fill(long from, long to, IReadOnlyList<EpochStart> epochs, IEnumerable<LostAbort> aborts)
    {
        var markers = new Queue<LostAbort>(aborts.Where(each => each.Offset >= from && each.Offset < to));
        for (long offset = from, end; offset < to; offset = end)
        {
            LeaderEpoch epoch = EpochTable.EpochAt(epochs, offset);
            while (markers.TryPeek(out LostAbort passed) && passed.Offset < offset)
                markers.Dequeue();
            if (markers.TryPeek(out LostAbort abort) && abort.Offset == offset)
            {
                end = offset + 1;
                yield return abort.ToBatch(epoch);
                continue;
            }

            long nextEpoch = epochs.Select(static each => each.StartOffset).FirstOrDefault(start => start > offset, to);
            end = Math.Min(Math.Min(nextEpoch, markers.Count > 0 ? abort.Offset : to), offset + int.MaxValue);
            yield return Create(offset, end, epoch);
        }
    }

    /// <summary>Returns the batch for the offsets from <paramref name="from"/> to before <paramref name="to"/>.</summary>
    public static byte[] Create(long from, long to, LeaderEpoch epoch)
    {
        Invariant.That(from >= 0 && from < to);
        byte[] batch = new byte[RecordBatchLayout.HeaderBytes];
        RecordBatch.SetBaseOffset(batch, (Offset)from);
        SalvagedBatches.RestoreFraming(batch);
        RecordBatch.SetLeaderEpoch(batch, epoch);
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(RecordBatchLayout.LastOffsetDelta), checked((int)(to - from - 1)));
        // The timestamps, the producer and the sequence number are all -1.
        batch.AsSpan(RecordBatchLayout.BaseTimestamp..RecordBatchLayout.Count).Fill(byte.MaxValue);
        RecordBatch.WriteCrc(batch);
        return batch;
    }

    /// <summary>Returns whether a batch is such a one.</summary>
    public static bool Is(in RecordBatchHeader batch) => batch is { Count: 0, MaxTimestamp: -1, HasProducerId: false };

    /// <summary>Returns whether compaction has removed records from a batch. A gap batch lacks records too, and does not count.</summary>
    public static bool IsCompacted(in RecordBatchHeader batch) => batch.Count <= batch.LastOffsetDelta && !Is(batch);
}
