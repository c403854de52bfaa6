using System.Buffers.Binary;
using Moldau.Protocol.Compression;

namespace Moldau.Protocol.Batches;

/// <summary>
/// The header of a batch, read in place. With magic 0 or 1 it is the header of one message, which may contain a compressed set of messages.
/// The first <see cref="RecordBatchLayout.HeaderBytes"/> bytes are sufficient, or all bytes of a smaller batch. Check before with
/// <see cref="RecordBatch.Probe(ReadOnlySpan{byte}, out int)"/> that the bytes are a batch. Fields that the format lacks have the same
/// values as in Kafka.
/// </summary>
public readonly ref struct RecordBatchHeader
{
    private readonly ReadOnlySpan<byte> bytes;

    /// <summary>Initializes a view of the batch that starts at <paramref name="bytes"/>.</summary>
    public RecordBatchHeader(ReadOnlySpan<byte> bytes)
    {
        Invariant.That(bytes.Length >= RecordBatchLayout.BytesToMagic);
        this.bytes = bytes;
    }

    /// <summary>
    /// Gets the offset of the first record. For a compressed message with magic 0 or 1 it is the offset of the last message inside.
    /// </summary>
    public Offset BaseOffset => new(Int64(RecordBatchLayout.BaseOffset));

    /// <summary>Gets the size of the whole batch in bytes.</summary>
    public int SizeInBytes => RecordBatchLayout.LogOverhead + Int32(RecordBatchLayout.Length);

    /// <summary>Gets the format version: 2, or 0 and 1 in old logs.</summary>
    public sbyte Magic => (sbyte)bytes[RecordBatchLayout.Magic];

    /// <summary>Gets whether the format has one message per entry (magic 0 and 1).</summary>
    public bool IsLegacy => Magic < 2;

    /// <summary>Gets the leader epoch in which the batch was appended; -1 in magic 0 and 1.</summary>
    public LeaderEpoch LeaderEpoch => IsLegacy ? LeaderEpoch.None : new(Int32(RecordBatchLayout.LeaderEpoch));

    /// <summary>Gets the stored checksum.</summary>
    public uint Crc => (uint)Int32(IsLegacy ? RecordBatchLayout.LegacyCrc : RecordBatchLayout.Crc);

    /// <summary>Gets codec, timestamp type and flags.</summary>
    public RecordBatchAttributes Attributes =>
        IsLegacy
            ? new((short)(bytes[RecordBatchLayout.LegacyAttributes] & 0x0f))
            : new(BinaryPrimitives.ReadInt16BigEndian(bytes[RecordBatchLayout.Attributes..]));

    /// <summary>Gets the codec.</summary>
    public CompressionType Compression => Attributes.Compression;

    /// <summary>Gets the meaning of the timestamps; <see cref="TimestampType.None"/> in magic 0.</summary>
    public TimestampType TimestampType => Magic == 0 ? TimestampType.None : Attributes.TimestampType;

    /// <summary>Gets whether the records belong to a transaction.</summary>
    public bool IsTransactional => !IsLegacy && Attributes.IsTransactional;

    /// <summary>Gets whether the records are control records.</summary>
    public bool IsControl => !IsLegacy && Attributes.IsControl;

    /// <summary>Gets the offset of the last record relative to the base offset; 0 in magic 0 and 1.</summary>
    public int LastOffsetDelta => IsLegacy ? 0 : Int32(RecordBatchLayout.LastOffsetDelta);

    /// <summary>Gets the offset of the last record.</summary>
    public Offset LastOffset => new(unchecked(BaseOffset.Value + LastOffsetDelta));

    /// <summary>Gets the base of the record timestamps in ms; -1 if the batch has no records left, and in magic 0 and 1.</summary>
    public long BaseTimestamp => IsLegacy ? -1 : Int64(RecordBatchLayout.BaseTimestamp);

    /// <summary>Gets the maximum timestamp in ms; -1 in magic 0.</summary>
    public long MaxTimestamp =>
        Magic switch
        {
            0 => -1,
            1 => Int64(RecordBatchLayout.LegacyTimestamp),
            _ => Int64(RecordBatchLayout.MaxTimestamp),
        };

    /// <summary>
    /// Gets the time of the first record in ms, -1 if it has none; null if the batch has only control records or none. The maximum
    /// timestamp stands in where the base is not the time of a record:
    /// with the append time, with a delete horizon and in magic 1.
    /// </summary>
    public long? FirstRecordTimestamp =>
        IsControl || Count == 0 ? null
        : BaseTimestamp < 0 || TimestampType == TimestampType.LogAppendTime || Attributes.HasDeleteHorizon ? MaxTimestamp
        : BaseTimestamp;

    /// <summary>Gets the time in ms after which tombstones of the batch may be removed; null if it is not set.</summary>
    public long? DeleteHorizonMs => !IsLegacy && Attributes.HasDeleteHorizon ? BaseTimestamp : null;

    /// <summary>Gets the producer id; -1 without idempotence.</summary>
    public ProducerId ProducerId => IsLegacy ? ProducerId.None : new(Int64(RecordBatchLayout.ProducerId));

    /// <summary>Gets the producer's epoch; -1 without idempotence.</summary>
    public short ProducerEpoch => IsLegacy ? (short)-1 : BinaryPrimitives.ReadInt16BigEndian(bytes[RecordBatchLayout.ProducerEpoch..]);

    /// <summary>Gets the first record's sequence number; -1 without idempotence.</summary>
    public int BaseSequence => IsLegacy ? -1 : Int32(RecordBatchLayout.BaseSequence);

    /// <summary>Gets the sequence number of the last record, which wraps from 2147483647 to 0; -1 without idempotence.</summary>
    public int LastSequence => RecordBatch.Sequence(BaseSequence, LastOffsetDelta);

    /// <summary>Gets whether the batch comes from an idempotent producer.</summary>
    public bool HasProducerId => ProducerId.Value > -1;

    /// <summary>Gets the number of records; null in magic 0 and 1, which do not store it.</summary>
    public int? Count => IsLegacy ? null : Int32(RecordBatchLayout.Count);

    private int Int32(int position) => BinaryPrimitives.ReadInt32BigEndian(bytes[position..]);

    private long Int64(int position) => BinaryPrimitives.ReadInt64BigEndian(bytes[position..]);
}
