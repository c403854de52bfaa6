using System.Buffers.Binary;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Reads attributes from the bytes of a Produce request before they are validated. Bytes that are too short or have an older magic than 2
/// have no attributes.
/// </summary>
internal static class UnvalidatedBatch
{
    public static bool IsCompressed(ReadOnlySpan<byte> batch) => CodecOf(batch) != CompressionType.None;

    public static CompressionType CodecOf(ReadOnlySpan<byte> batch) => AttributesOf(batch).Compression;

    /// <summary>Returns the number of records that the header claims; 1 if it claims none, or there is no header.</summary>
    public static int CountOf(ReadOnlySpan<byte> batch) =>
        HasHeader(batch) ? Math.Max(1, BinaryPrimitives.ReadInt32BigEndian(batch[RecordBatchLayout.Count..])) : 1;

    public static bool IsTransactional(ReadOnlySpan<byte> batch) => AttributesOf(batch).IsTransactional;

    /// <summary>Returns whether the length field of the first batch covers all bytes, so that there is exactly one batch.</summary>
    public static bool IsOneBatch(ReadOnlySpan<byte> batch) =>
        HasHeader(batch)
        && BinaryPrimitives.ReadInt32BigEndian(batch[RecordBatchLayout.Length..]) == batch.Length - RecordBatchLayout.LogOverhead;

    private static RecordBatchAttributes AttributesOf(ReadOnlySpan<byte> batch) =>
        HasHeader(batch) ? new RecordBatchAttributes(BinaryPrimitives.ReadInt16BigEndian(batch[RecordBatchLayout.Attributes..])) : default;

    private static bool HasHeader(ReadOnlySpan<byte> batch) =>
        batch.Length >= RecordBatchLayout.HeaderBytes && batch[RecordBatchLayout.Magic] == 2;
}
