using Moldau.Protocol.Batches;

namespace Moldau.Storage.Inspection;

/// <summary>Contains the header of a batch and its position in the file.</summary>
public sealed class InspectedBatch(long position, byte[] header)
{
    /// <summary>Gets the position in the file.</summary>
    public long Position => position;

    /// <summary>Gets the header.</summary>
    public RecordBatchHeader Header => new(header);

    /// <summary>Gets whether the checksum is correct; null if it was not verified.</summary>
    public bool? IsCrcRight { get; internal set; }
}

/// <summary>Represents a record with its own copy of the data, and with fields that consumers do not see.</summary>
/// <param name="Offset">The offset.</param>
/// <param name="TimestampMs">The timestamp; -1 for none.</param>
/// <param name="Sequence">The sequence number; -1 without idempotence.</param>
/// <param name="SizeInBytes">The size in the decompressed batch.</param>
/// <param name="Key">The key, or null.</param>
/// <param name="Value">The value, or null.</param>
/// <param name="Headers">The headers.</param>
public sealed record InspectedRecord(
    long Offset,
    long TimestampMs,
    int Sequence,
    int SizeInBytes,
    byte[]? Key,
    byte[]? Value,
    IReadOnlyList<RecordHeader> Headers
);
