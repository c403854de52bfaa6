using System.Buffers;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Producers;

namespace Moldau.Storage.Recovery;

/// <summary>
/// Reads a log file batch by batch and verifies length, checksum and offsets. A batch that exceeds the read buffer is checked in parts, so
/// memory is bounded whatever its length field says.
/// </summary>
internal sealed class SegmentScanner(IRegionFile file, int position, int end) : IDisposable
{
    private readonly byte[] window = ArrayPool<byte>.Shared.Rent(Limits.ScanWindowBytes);
    private readonly byte[] header = new byte[RecordBatchLayout.HeaderBytes];
    private int windowStart,
        windowLength;
    private long lastOffset = -1;

    /// <summary>Gets the position of the current batch or, after the last valid one, of the first invalid data.</summary>
    public int Position { get; private set; } = position;

    /// <summary>Gets the size of the current batch.</summary>
    public int Size { get; private set; }

    /// <summary>Gets the reason for which the scan ended.</summary>
    public BatchScan State { get; private set; } = BatchScan.Batch;

    /// <summary>Gets the header of the current batch.</summary>
    public RecordBatchHeader Header => new(header.AsSpan(0, Math.Min(Size, RecordBatchLayout.HeaderBytes)));

    /// <summary>Moves to the next complete and undamaged batch.</summary>
    public bool MoveNext()
    {
        if (State != BatchScan.Batch)
            return false;
        Position += Size;
        Size = 0;
        int available = end - Position;
        Span<byte> begin = header.AsSpan(0, Math.Min(RecordBatchLayout.HeaderBytes, available));
        Window(Position, begin.Length)[..begin.Length].CopyTo(begin);
        State = RecordBatch.Probe(begin, available, out int size);
        if (State != BatchScan.Batch)
            return false;
        Size = size;
        if (IsSound())
            return true;
        State = BatchScan.Corrupt;
        Size = 0;
        return false;
    }

    /// <summary>Returns the transaction marker in the current batch, if it has one.</summary>
    public TransactionMarker? Marker() => ProducerReplay.Marker(file, Header, Position, Size);

    public void Dispose() => ArrayPool<byte>.Shared.Return(window);

    private bool IsSound()
    {
        RecordBatchHeader header = Header;
        if (header.LastOffset < header.BaseOffset || header.BaseOffset <= lastOffset)
            return false;
        if (!header.IsLegacy)
        {
            if (header.Crc != Checksum(Position + RecordBatchLayout.Attributes, Position + Size))
                return false;
        }
        else
        {
            using BatchBytes batch = BatchBytes.Read(file, Position, Size);
            if (!RecordBatch.IsValid(batch.Memory.Span))
                return false;
        }

        lastOffset = Header.LastOffset;
        return true;
    }

    private uint Checksum(int from, int to)
    {
        uint crc = 0;
        while (from < to)
        {
            ReadOnlySpan<byte> piece = Window(from, 1);
            if (piece.Length > to - from)
                piece = piece[..(to - from)];
            crc = Crc32C.Append(crc, piece);
            from += piece.Length;
        }

        return crc;
    }

    // Returns the buffered bytes from a position on, at least a given number.
    private ReadOnlySpan<byte> Window(int at, int bytes)
    {
        if (at < windowStart || at + bytes > windowStart + windowLength)
            Fill(at, bytes);
        return window.AsSpan(at - windowStart, windowStart + windowLength - at);
    }

    private void Fill(int at, int bytes)
    {
        windowStart = at;
        windowLength = 0;
        int wanted = Math.Min(Limits.ScanWindowBytes, end - at);
        while (windowLength < wanted)
        {
            int read = file.Read(at + windowLength, window.AsSpan(windowLength, wanted - windowLength));
            if (read == 0)
                break;
            windowLength += read;
        }

        if (windowLength < bytes)
            throw new EndOfStreamException($"the log file ends {bytes - windowLength} bytes early");
    }
}
