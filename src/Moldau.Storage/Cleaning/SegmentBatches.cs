using System.Buffers;
using Moldau.Protocol.Batches;
using Moldau.Storage.Files;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Cleaning;

/// <summary>
/// Reads the batches of a segment one after another, through one buffer that grows for larger batches. Batch offsets, which no checksum
/// covers, must rise within the segment. The file stays open until the reader is disposed.
/// </summary>
internal sealed class SegmentBatches : IDisposable
{
    private readonly LogSegment segment;
    private readonly OpenFile file;
    private readonly int end;
    private byte[] buffer;
    private readonly long endOffset;
    private int bufferStart,
        bufferLength,
        size;
    private long nextOffset;

    /// <summary>Initializes a reader before the first batch.</summary>
    public SegmentBatches(LogSegment segment, long endOffset, int bufferBytes)
    {
        this.segment = segment;
        this.endOffset = endOffset;
        nextOffset = segment.BaseOffset;
        file = segment.Log.Acquire();
        end = segment.Size;
        buffer = ArrayPool<byte>.Shared.Rent(Math.Max(bufferBytes, RecordBatchLayout.HeaderBytes));
    }

    /// <summary>Gets the position of the current batch.</summary>
    public int Position { get; private set; }

    /// <summary>Gets the current batch. Valid until the next call.</summary>
    public ReadOnlyMemory<byte> Current => buffer.AsMemory(Position - bufferStart, size);

    /// <summary>Moves to the next batch. Returns false after the last one.</summary>
    /// <exception cref="RecordFormatException">There is no complete batch, or its offsets are wrong.</exception>
    public bool MoveNext()
    {
        Position += size;
        size = 0;
        int available = end - Position;
        if (available == 0)
            return false;
        int head = Math.Min(RecordBatchLayout.HeaderBytes, available);
        Fill(head);
        if (RecordBatch.Probe(buffer.AsSpan(Position - bufferStart, head), available, out int bytes) != BatchScan.Batch)
            throw new RecordFormatException(RecordFormatError.Batch, $"{segment.Log.Path}: no complete batch at {Position}");
        Fill(bytes);
        size = bytes;
        CheckOffsets(new RecordBatchHeader(Current.Span));
        return true;
    }

    public void Dispose()
    {
        file.Release();
        ArrayPool<byte>.Shared.Return(buffer);
        buffer = [];
    }

    private void CheckOffsets(in RecordBatchHeader header)
    {
        if (header.BaseOffset < nextOffset || header.LastOffset < header.BaseOffset || header.LastOffset >= endOffset)
            throw new RecordFormatException(
                RecordFormatError.Batch,
                $"{segment.Log.Path}: offsets {header.BaseOffset} to {header.LastOffset} are out of order at {Position}"
            );
        nextOffset = header.LastOffset + 1;
    }

    private void Fill(int bytes)
    {
        int kept = bufferStart + bufferLength - Position;
        if (kept >= bytes && Position >= bufferStart)
            return;
        byte[] target = bytes > buffer.Length ? ArrayPool<byte>.Shared.Rent(bytes) : buffer;
        if (kept > 0)
            buffer.AsSpan(Position - bufferStart, kept).CopyTo(target);
        if (target != buffer)
            ArrayPool<byte>.Shared.Return(buffer);
        buffer = target;
        bufferStart = Position;
        bufferLength = Math.Max(0, kept);
        int wanted = Math.Min(buffer.Length, end - Position);
        while (bufferLength < wanted)
        {
            int read = file.Read(bufferStart + bufferLength, buffer.AsSpan(bufferLength, wanted - bufferLength));
            if (read == 0)
                throw new EndOfStreamException($"{segment.Log.Path}: the file ends {wanted - bufferLength} bytes early");
            bufferLength += read;
        }
    }
}
