using System.Buffers.Binary;
using System.IO.Hashing;

namespace Moldau.Protocol.Batches;

/// <summary>What was found at a position where a batch may start.</summary>
public enum BatchScan
{
    /// <summary>A complete batch. Its checksum has not been verified.</summary>
    Batch,

    /// <summary>The end of the data.</summary>
    End,

    /// <summary>A truncated batch: a size limit cut a fetch response, or a write was interrupted.</summary>
    TornTail,

    /// <summary>Bytes that are not the start of a batch.</summary>
    Corrupt,
}

/// <summary>Recognizes, validates and patches batches in place.</summary>
public static class RecordBatch
{
    /// <summary>
    /// Determines what starts at <paramref name="head"/>, which needs only <see cref="RecordBatchLayout.BytesToMagic"/> bytes of the
    /// <paramref name="available"/> ones.
    /// </summary>
    /// <param name="size">Total size of the batch, also if it is truncated or too small for its header; 0 if the length field is
    /// invalid.</param>
    public static BatchScan Probe(ReadOnlySpan<byte> head, long available, out int size)
    {
        size = 0;
        if (available == 0)
            return BatchScan.End;
        if (available < RecordBatchLayout.LogOverhead)
            return BatchScan.TornTail;
        int length = BinaryPrimitives.ReadInt32BigEndian(head[RecordBatchLayout.Length..]);
        if (length is < RecordBatchLayout.LengthMin or > int.MaxValue - RecordBatchLayout.LogOverhead)
            return BatchScan.Corrupt;
        if (available < RecordBatchLayout.BytesToMagic)
            return BatchScan.TornTail;
        if (head[RecordBatchLayout.Magic] > 2)
            return BatchScan.Corrupt;
        size = RecordBatchLayout.LogOverhead + length;
        if (size > available)
            return BatchScan.TornTail;
        // A recognized batch is large enough that every header field can be read.
        return head[RecordBatchLayout.Magic] == 2 && size < RecordBatchLayout.HeaderBytes ? BatchScan.Corrupt : BatchScan.Batch;
    }

    /// <summary>Determines what starts at <paramref name="source"/>.</summary>
    public static BatchScan Probe(ReadOnlySpan<byte> source, out int size) => Probe(source, source.Length, out size);

    /// <summary>Returns whether a complete batch is at least as large as the header of its format and has a correct checksum.</summary>
    public static bool IsValid(ReadOnlySpan<byte> batch)
    {
        RecordBatchHeader header = new(batch);
        if (header.IsLegacy)
        {
            int keyAt = header.Magic == 0 ? RecordBatchLayout.LegacyKeyV0 : RecordBatchLayout.LegacyKeyV1;
            return batch.Length >= keyAt + 8 && header.Crc == Crc32.HashToUInt32(batch[RecordBatchLayout.Magic..]);
        }

        return batch.Length >= RecordBatchLayout.HeaderBytes && header.Crc == Crc32C.Compute(batch[RecordBatchLayout.Attributes..]);
    }

    /// <summary>Throws if <see cref="IsValid"/> is false.</summary>
    /// <exception cref="RecordFormatException">The error is <see cref="RecordFormatError.Checksum"/>.</exception>
    public static void EnsureValid(ReadOnlySpan<byte> batch)
    {
        if (!IsValid(batch))
            throw new RecordFormatException(
                RecordFormatError.Checksum,
                $"the checksum of the batch at offset {new RecordBatchHeader(batch).BaseOffset} is wrong"
            );
    }

    /// <summary>Writes the base offset, which the checksum does not cover.</summary>
    public static void SetBaseOffset(Span<byte> batch, Offset offset) =>
        BinaryPrimitives.WriteInt64BigEndian(batch[RecordBatchLayout.BaseOffset..], offset.Value);

    /// <summary>Writes the leader epoch, which the checksum does not cover. Magic 2 only.</summary>
    public static void SetLeaderEpoch(Span<byte> batch, LeaderEpoch epoch) =>
        BinaryPrimitives.WriteInt32BigEndian(batch[RecordBatchLayout.LeaderEpoch..], epoch.Value);

    /// <summary>
    /// Writes the timestamp type and the maximum timestamp of a complete batch, and a new checksum if either changes. Magic 2 only.
    /// </summary>
    /// <returns>Whether the batch has changed.</returns>
    public static bool SetMaxTimestamp(Span<byte> batch, TimestampType type, long timestampMs)
    {
        RecordBatchHeader header = new(batch);
        RecordBatchAttributes attributes = header.Attributes.With(type);
        if (header.MaxTimestamp == timestampMs && header.Attributes == attributes)
            return false;
        BinaryPrimitives.WriteInt16BigEndian(batch[RecordBatchLayout.Attributes..], attributes.Value);
        BinaryPrimitives.WriteInt64BigEndian(batch[RecordBatchLayout.MaxTimestamp..], timestampMs);
        WriteCrc(batch);
        return true;
    }

    /// <summary>Writes the checksum of a complete batch with magic 2.</summary>
    public static void WriteCrc(Span<byte> batch) =>
        BinaryPrimitives.WriteUInt32BigEndian(batch[RecordBatchLayout.Crc..], Crc32C.Compute(batch[RecordBatchLayout.Attributes..]));

    /// <summary>
    /// Returns the sequence number <paramref name="delta"/> after <paramref name="baseSequence"/>. Sequence numbers wrap from 2147483647 to
    /// 0. Returns -1 for -1.
    /// </summary>
    public static int Sequence(int baseSequence, int delta) => baseSequence < 0 ? -1 : (int)(((long)baseSequence + delta) & int.MaxValue);
}
