using System.Buffers.Binary;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Storage.Integrity;

/// <summary>
/// Represents offsets whose records are gone for good, as a batch without records, like those that Kafka's cleaner leaves. Clients pass
/// over it, and followers copy it. Unlike the cleaner's it has no timestamp.
/// </summary>
public static class GapBatch
{
    /// <summary>Returns the batch for the offsets from <paramref name="from"/> to before <paramref name="to"/>.</summary>
    public static byte[] Create(long from, long to, LeaderEpoch epoch)
    {
        byte[] batch = new byte[RecordBatchLayout.HeaderBytes];
        RecordBatch.SetBaseOffset(batch, (Offset)from);
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(RecordBatchLayout.Length), batch.Length - RecordBatchLayout.LogOverhead);
        RecordBatch.SetLeaderEpoch(batch, epoch);
        batch[RecordBatchLayout.Magic] = 2;
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(RecordBatchLayout.LastOffsetDelta), checked((int)(to - from - 1)));
        // The timestamps, the producer and the sequence number are all -1.
        batch.AsSpan(RecordBatchLayout.BaseTimestamp..RecordBatchLayout.Count).Fill(byte.MaxValue);
        RecordBatch.WriteCrc(batch);
        return batch;
    }

    /// <summary>Returns whether a batch is such a one.</summary>
    public static bool Is(in RecordBatchHeader batch) => batch is { Count: 0, MaxTimestamp: -1, HasProducerId: false };
}
