using System.Buffers.Binary;
using Moldau.Protocol.Compression;

namespace Moldau.Protocol.Batches;

/// <summary>
/// Builds batches with magic 2, one after the other: <see cref="Reset"/>, append records, <see cref="Build"/>. Not thread-safe. The builder
/// keeps its pooled buffers until it is disposed, so that repeated use allocates nothing.
/// </summary>
public sealed class RecordBatchBuilder : IDisposable
{
    private readonly PooledBuffer plain = new();
    private readonly PooledBuffer compressed = new();
    private RecordBatchOptions options;
    private long baseTimestamp;
    private long maxTimestamp;
    private int lastOffsetDelta;
    private bool built;

    /// <summary>Initializes a builder and starts a batch.</summary>
    public RecordBatchBuilder(in RecordBatchOptions options) => Reset(options);

    /// <summary>Gets the number of appended records.</summary>
    public int Count { get; private set; }

    /// <summary>Gets the offset of the next record that <see cref="Append"/> adds.</summary>
    public Offset NextOffset => new(options.BaseOffset.Value + lastOffsetDelta + 1);

    /// <summary>Gets the size of the batch before compression. It is exact for an uncompressed batch.</summary>
    public int SizeInBytes => plain.Length;

    /// <summary>Gets the memory that the builder holds, in bytes.</summary>
    public long BufferBytes => (long)plain.Capacity + compressed.Capacity;

    /// <summary>
    /// Gets or sets the expected ratio of compressed to uncompressed size, from earlier batches; 1 without compression. A producer uses it
    /// to fill batches by <see cref="EstimatedSizeInBytes"/>, as Kafka's producer does.
    /// </summary>
    public double ExpectedCompressionRatio { get; set; } = 1;

    /// <summary>Gets the expected size of the finished batch.</summary>
    public int EstimatedSizeInBytes =>
        RecordBatchLayout.HeaderBytes
        + (int)Math.Min(Limits.BuiltBatchBytes, (plain.Length - RecordBatchLayout.HeaderBytes) * ExpectedCompressionRatio);

    /// <summary>Discards the appended records and starts another batch. The result of <see cref="Build"/> becomes invalid.</summary>
    public void Reset(in RecordBatchOptions newOptions)
    {
        options = newOptions;
        plain.Clear();
        plain.GetSpan(RecordBatchLayout.HeaderBytes)[..RecordBatchLayout.HeaderBytes].Clear();
        plain.Advance(RecordBatchLayout.HeaderBytes);
        baseTimestamp = newOptions.DeleteHorizonMs ?? -1;
        maxTimestamp = -1;
        lastOffsetDelta = -1;
        Count = 0;
        built = false;
    }

    /// <summary>
    /// Returns whether a batch of <paramref name="batchBytesMax"/> is expected to have room for another record. The first record always
    /// fits, since no batch could be smaller.
    /// </summary>
    public bool HasRoomFor(
        int batchBytesMax,
        long timestampMs,
        NullableBytes key,
        NullableBytes value,
        ReadOnlySpan<RecordHeader> headers = default
    ) => Count == 0 || EstimatedSizeInBytes + SizeOfNext(timestampMs, key, value, headers) <= batchBytesMax;

    /// <summary>Returns by how much another record increases <see cref="SizeInBytes"/>.</summary>
    public long SizeOfNext(long timestampMs, NullableBytes key, NullableBytes value, ReadOnlySpan<RecordHeader> headers = default) =>
        RecordWriter.SizeOf(TimestampDelta(timestampMs), lastOffsetDelta + 1, key, value, headers);

    /// <summary>Appends a record after the last one.</summary>
    /// <param name="timestampMs">Timestamp of the record; -1 for none.</param>
    /// <param name="key">The key, which is copied.</param>
    /// <param name="value">The value, which is copied.</param>
    /// <param name="headers">The headers, which are copied.</param>
    /// <returns>The offset of the record relative to the base offset.</returns>
    public int Append(long timestampMs, NullableBytes key, NullableBytes value, ReadOnlySpan<RecordHeader> headers = default)
    {
        AppendAt(NextOffset, timestampMs, key, value, headers);
        return lastOffsetDelta;
    }

    /// <summary>Appends a record at an offset after the last one. The log cleaner leaves gaps between offsets.</summary>
    public void AppendAt(
        Offset offset,
        long timestampMs,
        NullableBytes key,
        NullableBytes value,
        ReadOnlySpan<RecordHeader> headers = default
    )
    {
        Invariant.That(!built && offset.Value >= NextOffset.Value && offset.Value - options.BaseOffset.Value <= int.MaxValue);
        int offsetDelta = (int)(offset.Value - options.BaseOffset.Value);
        if (Count == 0 && options.DeleteHorizonMs is null)
            baseTimestamp = timestampMs;
        long delta = TimestampDelta(timestampMs);
        Invariant.That(plain.Length + RecordWriter.SizeOf(delta, offsetDelta, key, value, headers) <= Limits.BuiltBatchBytes);
        RecordWriter.Write(plain, delta, offsetDelta, key, value, headers);
        maxTimestamp = Math.Max(maxTimestamp, timestampMs);
        lastOffsetDelta = offsetDelta;
        Count++;
    }

    /// <summary>Appends a control record, whose key is version 0 and the type.</summary>
    public int AppendControl(long timestampMs, ControlRecordType type, NullableBytes value)
    {
        Invariant.That(options.IsControl);
        byte[] key = new byte[4];
        BinaryPrimitives.WriteInt16BigEndian(key.AsSpan(2), (short)type);
        return Append(timestampMs, key, value);
    }

    /// <summary>
    /// Compresses and completes the batch. The builder owns the bytes, which are valid until the next <see cref="Reset"/> or
    /// <see cref="Dispose"/>.
    /// </summary>
    public Memory<byte> Build()
    {
        Invariant.That(!built && (Count > 0 || options.LastOffsetDelta is not null));
        built = true;
        Span<byte> records = plain.Span[RecordBatchLayout.HeaderBytes..];
        PooledBuffer result = plain;
        if (options.Compression != CompressionType.None)
        {
            result = compressed;
            compressed.Clear();
            compressed.Write(plain.Span[..RecordBatchLayout.HeaderBytes]);
            RecordCompression.Compress(
                options.Compression,
                options.CompressionLevel ?? CompressionLevels.Default(options.Compression),
                records,
                compressed
            );
        }

        RecordBatchWriter.WriteHeader(
            result.Span,
            options,
            options.LastOffsetDelta ?? lastOffsetDelta,
            baseTimestamp,
            options.AppendTimeMs ?? maxTimestamp,
            Count
        );
        return result.Memory;
    }

    /// <summary>Builds the batch and returns a copy.</summary>
    public byte[] BuildArray() => Build().ToArray();

    /// <summary>Returns the buffers to the pool. After <see cref="Reset"/>, the builder can be used again.</summary>
    public void Dispose()
    {
        plain.Dispose();
        compressed.Dispose();
    }

    private long TimestampDelta(long timestampMs) =>
        Count == 0 && options.DeleteHorizonMs is null ? 0 : unchecked(timestampMs - baseTimestamp);
}
