namespace Moldau.Protocol.Batches;

/// <summary>Field positions in a record batch. All numbers are big-endian.</summary>
public static class RecordBatchLayout
{
    /// <summary>
    /// int64: offset of the first record. In magic 0 and 1 the offset of the message, or of the last message inside a compressed one.
    /// </summary>
    public const int BaseOffset = 0;

    /// <summary>int32: number of bytes after this field.</summary>
    public const int Length = 8;

    /// <summary>Size of the offset and length fields, which the length does not include.</summary>
    public const int LogOverhead = 12;

    /// <summary>int8: format version, at the same position in all formats.</summary>
    public const int Magic = 16;

    /// <summary>Number of bytes needed to read the format version.</summary>
    public const int BytesToMagic = 17;

    /// <summary>Minimum value of the length field: a message with magic 0 without key and value.</summary>
    public const int LengthMin = 14;

    // Magic 2.

    /// <summary>int32: leader epoch in which the batch was appended. Not covered by the CRC.</summary>
    public const int LeaderEpoch = 12;

    /// <summary>uint32: CRC-32C of the bytes from the attributes to the end.</summary>
    public const int Crc = 17;

    /// <summary>int16: see <see cref="RecordBatchAttributes"/>. The first field covered by the CRC.</summary>
    public const int Attributes = 21;

    /// <summary>int32: offset of the last record relative to the base offset.</summary>
    public const int LastOffsetDelta = 23;

    /// <summary>int64: base of the record timestamps, or the delete horizon if it is set.</summary>
    public const int BaseTimestamp = 27;

    /// <summary>int64: maximum timestamp. With log append time, the timestamp of all records.</summary>
    public const int MaxTimestamp = 35;

    /// <summary>int64: -1 without idempotence.</summary>
    public const int ProducerId = 43;

    /// <summary>int16: -1 without idempotence.</summary>
    public const int ProducerEpoch = 51;

    /// <summary>int32: sequence number of the first record; -1 without idempotence.</summary>
    public const int BaseSequence = 53;

    /// <summary>int32: number of records.</summary>
    public const int Count = 57;

    /// <summary>Size of the header. The records follow it.</summary>
    public const int HeaderBytes = 61;

    // Magic 0 and 1: the offset and length of each message, then the message itself.

    /// <summary>uint32: CRC-32 of the bytes from the magic byte to the end.</summary>
    public const int LegacyCrc = 12;

    /// <summary>int8: codec in bits 0 to 2, log append time in bit 3.</summary>
    public const int LegacyAttributes = 17;

    /// <summary>int64, magic 1 only.</summary>
    public const int LegacyTimestamp = 18;

    /// <summary>int32: length of the key in magic 0.</summary>
    public const int LegacyKeyV0 = 18;

    /// <summary>int32: length of the key in magic 1.</summary>
    public const int LegacyKeyV1 = 26;
}
