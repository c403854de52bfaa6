using System.Diagnostics.CodeAnalysis;
using Moldau.Protocol.Compression;

namespace Moldau.Protocol.Batches;

/// <summary>
/// Enumerates the records of one batch of any magic. Compressed records are decompressed into a pooled buffer, which <see cref="Dispose"/>
/// returns, or into a buffer of the caller.
/// This is a mutable struct: keep it in a local variable and do not copy it. Does not verify the checksum of the batch, but verifies the
/// checksums of messages inside a compressed message with magic 0 or 1.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The struct is disposable; the rule does not recognize that.")]
public struct RecordReader : IDisposable
{
    private readonly bool legacy;
    private PooledBuffer? owned;
    private RecordCursor records;
    private LegacyCursor messages;

    private RecordReader(ReadOnlyMemory<byte> batch, PooledBuffer? buffer, int decompressedBytesMax, bool copies)
    {
        RecordBatchHeader header = new(batch.Span);
        legacy = header.IsLegacy;
        bool compressed = header.Compression != CompressionType.None && header.Count != 0;
        if (compressed && buffer is null)
        {
            buffer = new PooledBuffer();
            // Messages of the old formats are slices of the buffer in any case, which is then left to the garbage collector.
            if (!copies || !legacy)
                owned = buffer;
        }

        try
        {
            if (legacy)
                messages = LegacyCursor.Open(copies && !compressed ? batch.ToArray() : batch, buffer, decompressedBytesMax);
            else
                records = RecordCursor.Open(batch, buffer, decompressedBytesMax, copies);
        }
        catch
        {
            owned?.Dispose();
            throw;
        }
    }

    /// <summary>Gets the current record.</summary>
    public readonly Record Current => legacy ? messages.Current : records.Current;

    /// <summary>
    /// Opens a batch that <see cref="RecordBatch.Probe(ReadOnlySpan{byte}, out int)"/> has recognized, before its first record.
    /// </summary>
    /// <param name="batch">The complete batch.</param>
    /// <param name="buffer">Receives decompressed records at its end; the caller clears and disposes it. Null: the reader uses a buffer of
    /// its own.</param>
    /// <param name="decompressedBytesMax">Maximum size of the decompressed records.</param>
    /// <exception cref="RecordFormatException">The records cannot be decompressed, or their count is negative.</exception>
    public static RecordReader Open(
        ReadOnlyMemory<byte> batch,
        PooledBuffer? buffer = null,
        int decompressedBytesMax = Limits.DecompressedBatchBytes
    ) => new(batch, buffer, decompressedBytesMax, copies: false);

    /// <summary>
    /// Opens a batch as <see cref="Open"/> does, but copies its records, which remain valid after the memory of the batch is used again. They
    /// are copied some at a time, so that a record which is kept for long does not keep the whole batch.
    /// </summary>
    /// <param name="batch">The complete batch, which must not change until the last record was read.</param>
    /// <exception cref="RecordFormatException">The records cannot be decompressed, or their count is negative.</exception>
    public static RecordReader OpenCopying(ReadOnlyMemory<byte> batch) => new(batch, null, Limits.DecompressedBatchBytes, copies: true);

    /// <summary>Moves to the next record. Returns false after the last one.</summary>
    /// <exception cref="RecordFormatException">The record is corrupt, or the number of records does not match the header.</exception>
    public bool MoveNext() => legacy ? messages.MoveNext() : records.MoveNext();

    /// <summary>Returns the reader itself, for <c>foreach</c>, which disposes it at the end.</summary>
    public readonly RecordReader GetEnumerator() => this;

    /// <summary>Returns the reader's own buffer to the pool. Records that were read become invalid.</summary>
    public void Dispose()
    {
        owned?.Dispose();
        owned = null;
    }
}
