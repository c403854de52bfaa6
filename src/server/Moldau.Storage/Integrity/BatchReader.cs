using System.Buffers;
using System.Buffers.Binary;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Files;
using Moldau.Storage.Recovery;

namespace Moldau.Storage.Integrity;

/// <summary>Contains the fields of a batch header that place the batch in a log.</summary>
internal readonly record struct PlacedBatch(int Position, int Size, long BaseOffset, long LastOffset, int Epoch, bool IsLegacy)
{
    /// <summary>Gets the position of the next batch.</summary>
    public int End => Position + Size;
}

/// <summary>
/// Reads single batches at any position of a file and verifies their checksums. A batch that exceeds the buffer is checked in parts, so
/// memory is bounded whatever its length field says. A file that is shorter than <paramref name="size"/> is no error.
/// </summary>
internal sealed class BatchReader(IRegionFile file, int size, int windowBytes) : IDisposable
{
    private readonly byte[] window = ArrayPool<byte>.Shared.Rent(windowBytes);
    private int windowStart,
        windowLength;

    /// <summary>Gets the size of the file: lower than expected once a read has met its end.</summary>
    public int Size { get; private set; } = size;

    /// <summary>Reads the header at a position. Returns null if a complete batch seems to be there, and otherwise what is wrong.</summary>
    public DamageKind? ReadHeader(int position, out PlacedBatch batch)
    {
        batch = default;
        ReadOnlySpan<byte> head = Window(position, RecordBatchLayout.HeaderBytes);
        BatchScan scan = RecordBatch.Probe(head, Math.Max(0, Size - position), out int bytes);
        if (scan != BatchScan.Batch)
            return scan == BatchScan.Corrupt ? DamageKind.Header : DamageKind.Missing;
        var header = new RecordBatchHeader(head);
        batch = new PlacedBatch(position, bytes, header.BaseOffset, header.LastOffset, header.LeaderEpoch, header.IsLegacy);
        return null;
    }

    /// <summary>Verifies the checksum of a batch whose header was read. Returns null if it is right, and otherwise what is wrong.</summary>
    public DamageKind? Verify(in PlacedBatch batch)
    {
        if (batch.IsLegacy)
            return VerifyLegacy(batch);
        uint expected = new RecordBatchHeader(Window(batch.Position, RecordBatchLayout.HeaderBytes)).Crc,
            crc = 0;
        for (int at = batch.Position + RecordBatchLayout.Attributes; at < batch.End; )
        {
            ReadOnlySpan<byte> piece = Window(at, 1);
            if (piece.IsEmpty)
                return DamageKind.Missing;
            piece = piece[..Math.Min(piece.Length, batch.End - at)];
            crc = Crc32C.Append(crc, piece);
            at += piece.Length;
        }

        return crc == expected ? null : DamageKind.Checksum;
    }

    /// <summary>Returns whether a batch with a correct checksum is at a position.</summary>
    public bool TryRead(int position, out PlacedBatch batch) => ReadHeader(position, out batch) is null && Verify(batch) is null;

    /// <summary>
    /// Returns the first position from <paramref name="position"/> on that may be the start of a batch with a base offset in a range; -1
    /// if there is none.
    /// </summary>
    public int Search(int position, long lowest, long highest)
    {
        while (Window(position, RecordBatchLayout.BytesToMagic) is { Length: >= RecordBatchLayout.BytesToMagic } bytes)
        {
            int starts = bytes.Length - RecordBatchLayout.BytesToMagic + 1;
            for (int i = 0; i < starts; i++)
            {
                if (bytes[i + RecordBatchLayout.Magic] > 2)
                    continue;
                long offset = BinaryPrimitives.ReadInt64BigEndian(bytes[i..]);
                if (offset >= lowest && offset <= highest && bytes.Slice(i + RecordBatchLayout.Length, 4).ContainsAnyExcept((byte)0))
                    return position + i;
            }

            position += starts;
        }

        return -1;
    }

    /// <summary>Returns the buffered bytes from a position on: at least a given number, unless the file ends before.</summary>
    public ReadOnlySpan<byte> Window(int position, int bytes)
    {
        if (position >= Size)
            return [];
        if (position < windowStart || Math.Min(Size, (long)position + bytes) > windowStart + windowLength)
            Fill(position);
        return window.AsSpan(position - windowStart, windowStart + windowLength - position);
    }

    public void Dispose() => ArrayPool<byte>.Shared.Return(window);

    private DamageKind? VerifyLegacy(in PlacedBatch batch)
    {
        if (batch.Size > Limits.WholeBatchBytesMax)
            return DamageKind.Header;
        if (Window(batch.End - 1, 1).IsEmpty)
            return DamageKind.Missing;
        using BatchBytes bytes = BatchBytes.Read(file, batch.Position, batch.Size);
        return RecordBatch.IsValid(bytes.Memory.Span) ? null : DamageKind.Checksum;
    }

    private void Fill(int position)
    {
        (windowStart, windowLength) = (position, 0);
        int wanted = Math.Min(windowBytes, Size - position);
        windowLength = file.ReadFully(position, window.AsSpan(0, wanted));
        if (windowLength < wanted)
            Size = position + windowLength;
    }
}
