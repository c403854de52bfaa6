using System.Buffers.Binary;

namespace Moldau.Protocol.Batches;

/// <summary>
/// A view of a record. Key, value and headers are slices of the batch, or of the buffer with its decompressed records, and are valid as
/// long as that memory.
/// </summary>
public readonly struct Record
{
    /// <summary>Gets the offset in the partition.</summary>
    public Offset Offset { get; init; }

    /// <summary>Gets the timestamp in ms, or -1 if there is none. With log append time it is the append time of the batch.</summary>
    public long TimestampMs { get; init; }

    /// <summary>Gets the sequence number; -1 without idempotence.</summary>
    public int Sequence { get; init; }

    /// <summary>Gets the size of the encoded record in bytes, including its length field.</summary>
    public int SizeInBytes { get; init; }

    /// <summary>Gets the attributes. No attribute is defined so far.</summary>
    public byte Attributes { get; init; }

    /// <summary>Gets the key.</summary>
    public NullableBytes Key { get; init; }

    /// <summary>Gets the value; null for a tombstone.</summary>
    public NullableBytes Value { get; init; }

    /// <summary>Gets the headers.</summary>
    public RecordHeaders Headers { get; init; }

    /// <summary>Gets the type of a control record; null if the key is not that of a control record.</summary>
    public ControlRecordType? ControlType =>
        Key.Length >= 4 && BinaryPrimitives.ReadInt16BigEndian(Key.Span) >= 0
            ? (ControlRecordType)BinaryPrimitives.ReadInt16BigEndian(Key.Span[2..])
            : null;

    /// <summary>Returns a copy that owns its memory.</summary>
    public DecodedRecord ToDecoded() =>
        new()
        {
            Offset = Offset,
            TimestampMs = TimestampMs,
            Key = Key.ToArray(),
            Value = Value.ToArray(),
            Headers = Headers.Count == 0 ? [] : Headers.ToArray(),
        };
}

/// <summary>A record that owns its memory, for tools and for clients that keep records longer than the fetch response.</summary>
public sealed class DecodedRecord
{
    /// <summary>Gets the offset in the partition.</summary>
    public required Offset Offset { get; init; }

    /// <summary>Gets the timestamp in ms; -1 if there is none.</summary>
    public required long TimestampMs { get; init; }

    /// <summary>Gets the key, or null.</summary>
    public required byte[]? Key { get; init; }

    /// <summary>Gets the value; null for a tombstone.</summary>
    public required byte[]? Value { get; init; }

    /// <summary>Gets the headers in order.</summary>
    public required IReadOnlyList<RecordHeader> Headers { get; init; }
}
