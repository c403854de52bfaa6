using System.Buffers.Binary;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime.Files;
using Moldau.Storage.Files;
using Moldau.Storage.Integrity;
using Moldau.Storage.Repairs;

namespace Moldau.Broker.Quorum.Healing;

/// <summary>
/// Reads the intact batches in a segment or snapshot of the metadata log, and skips damaged bytes. The <see cref="SegmentValidator"/>
/// judges the batches. Beyond that, these files have no gaps in their offsets, so that the base offset, length and magic of a batch that
/// it refuses can be restored: the checksum does not cover them. Not thread-safe.
/// </summary>
/// <param name="file">The file.</param>
/// <param name="next">The position of the first batch.</param>
/// <param name="due">The offset of the first batch.</param>
/// <param name="end">The position at which to stop.</param>
internal sealed class BatchScanner(IFile file, long next, long due, long end) : IDisposable
{
    private const int WindowBytes = 256 * 1024;
    private const int HeaderBytes = RecordBatchLayout.HeaderBytes;
    private const byte Magic = 2;

    // Writers exceed the batch size by one record at most.
    private const int BatchBytesMax = 2 * Raft.Limits.BatchBytes;

    // Bounds the checksums that are computed in search of the end of one batch.
    private const int LengthGuessesMax = 16;

    private SegmentValidator? validator;
    private byte[] window = [];
    private long windowStart;
    private int windowLength;
    private (uint Crc, long TimestampMs) previous = (0, long.MinValue);

    /// <summary>Gets the base offsets of all segments, and the end of the log if it is known. The last batch is checked against them.</summary>
    public (long[] BaseOffsets, long? End) Log { get; init; } = ([], null);

    /// <summary>Gets the current batch, with a correct header apart from its epoch. Valid until the next call.</summary>
    public Memory<byte> Current { get; private set; }

    /// <summary>Gets the position of the current batch.</summary>
    public long Position { get; private set; }

    /// <summary>Gets whether the header of the current batch is wrong in the file.</summary>
    public bool IsMended { get; private set; }

    /// <summary>Gets whether a batch with a correct checksum was skipped because of its offset. Recovery might accept it.</summary>
    public bool HasSkippedBatch { get; private set; }

    /// <summary>Moves to the next intact batch. Returns false if there is none.</summary>
    public bool MoveNext()
    {
        if (next + HeaderBytes > end)
            return false;
        validator ??= new SegmentValidator(file, new SegmentBounds(0, long.MaxValue, checked((int)end)), (int)next, due);
        if (validator.MoveToIntact(int.MaxValue) && validator.Header is { IsLegacy: false } intact && intact.BaseOffset == due)
            return Take(next, intact.SizeInBytes, due);
        Dispose();
        return Recover();
    }

    public void Dispose()
    {
        validator?.Dispose();
        validator = null;
    }

    private bool Recover()
    {
        if ((DeclaredSize(next) ?? GuessSize(next)) is { } size)
        {
            if (BaseOffset(next) == due || IsOffsetFlipped(size))
                return Take(next, size, due);
            HasSkippedBatch = true;
        }

        for (long at = next; at + HeaderBytes <= end; at++)
        {
            if (LooksLikeBatch(at) && DeclaredSize(at) is { } found && CanResumeAt(at, found))
                return Take(at, found, BaseOffset(at));
        }

        return false;
    }

    private bool Take(long position, int size, long baseOffset)
    {
        (Current, Position) = (Read(position, size), position);
        Span<byte> batch = Current.Span;
        var header = new RecordBatchHeader(batch);
        IsMended = header.BaseOffset != baseOffset || header.SizeInBytes != size || batch[RecordBatchLayout.Magic] != Magic;
        RecordBatch.SetBaseOffset(batch, (Offset)baseOffset);
        SalvagedBatches.RestoreFraming(batch);
        (next, due, previous) = (position + size, header.LastOffset + 1, (header.Crc, header.MaxTimestamp));
        return true;
    }

    // A misdirected write leaves a valid batch with another offset too. That one does not fit between its neighbours.
    private bool IsOffsetFlipped(int size)
    {
        long difference = BaseOffset(next) ^ due;
        bool isOneByte = (ulong)difference >> (int)(long.TrailingZeroCount(difference) & ~7) <= byte.MaxValue;
        (uint crc, long timestampMs) = Identify(next);
        if (!isOneByte || crc == previous.Crc || timestampMs < previous.TimestampMs)
            return false;
        // The only batch of a file has no neighbour. The names of the segments tell whether it is the first one of another.
        if (next + size == end)
            return next > 0 || (long.PopCount(difference) == 1 && !Log.BaseOffsets.Contains(BaseOffset(next)));
        return Begins(next + size, due + Count(next))
            && Identify(next + size) is var after
            && after.Crc != crc
            && after.TimestampMs >= timestampMs;
    }

    // Nothing before the batch confirms its offset, and a misdirected write may have brought it from another log.
    private bool CanResumeAt(long position, int size)
    {
        long baseOffset = BaseOffset(position),
            after = baseOffset + Count(position);
        bool isConfirmed =
            position + size == end
                ? position > next && baseOffset > due && ((Log.End ?? after) == after || Log.BaseOffsets.Contains(after))
                : Begins(position + size, after);
        if (baseOffset < 0 || !isConfirmed)
            return false;
        try
        {
            MetadataBatches.Decode(Read(position, size));
            return true;
        }
        catch (Exception foreign) when (foreign is RecordFormatException or WireFormatException)
        {
            return false;
        }
    }

    private int? DeclaredSize(long position)
    {
        long size = RecordBatchLayout.LogOverhead + (long)BinaryPrimitives.ReadInt32BigEndian(Header(position)[RecordBatchLayout.Length..]);
        return HasChecksum(position, size) ? (int)size : null;
    }

    // With a damaged length, the batch ends where the next offset is stored, or with the file.
    private int? GuessSize(long position)
    {
        Span<byte> following = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(following, due + Count(position));
        int reach = (int)Math.Min(end - position, BatchBytesMax),
            guesses = 0;
        for (int size = HeaderBytes; guesses < LengthGuessesMax; size++)
        {
            int found = Read(position, reach).Span[size..].IndexOf(following);
            if (found < 0)
                break;
            size += found;
            if (position + size + HeaderBytes > end || !LooksLikeBatch(position + size))
                continue;
            if (HasChecksum(position, size))
                return size;
            guesses++;
        }

        return HasChecksum(position, end - position) ? reach : null;
    }

    private bool HasChecksum(long position, long size)
    {
        if (size is < HeaderBytes or > BatchBytesMax || position + size > end)
            return false;
        ReadOnlySpan<byte> batch = Read(position, (int)size).Span;
        return BinaryPrimitives.ReadUInt32BigEndian(batch[RecordBatchLayout.Crc..])
            == Crc32C.Compute(batch[RecordBatchLayout.Attributes..]);
    }

    private bool LooksLikeBatch(long position)
    {
        ReadOnlySpan<byte> head = Header(position);
        return head[RecordBatchLayout.Magic] == Magic
            && new RecordBatchHeader(head) is { HasProducerId: false } header
            && header.Count == Count(position);
    }

    private bool Begins(long position, long offset) => position + HeaderBytes <= end && BaseOffset(position) == offset;

    private long BaseOffset(long position) => BinaryPrimitives.ReadInt64BigEndian(Header(position));

    private long Count(long position) => BinaryPrimitives.ReadInt32BigEndian(Header(position)[RecordBatchLayout.LastOffsetDelta..]) + 1L;

    private (uint Crc, long TimestampMs) Identify(long position) =>
        (
            BinaryPrimitives.ReadUInt32BigEndian(Header(position)[RecordBatchLayout.Crc..]),
            BinaryPrimitives.ReadInt64BigEndian(Header(position)[RecordBatchLayout.MaxTimestamp..])
        );

    private Span<byte> Header(long position) => Read(position, HeaderBytes).Span;

    // Bytes that a shortened file lacks are zeros.
    private Memory<byte> Read(long position, int length)
    {
        if (position < windowStart || position + length > windowStart + windowLength)
        {
            (windowStart, windowLength) = (position, (int)Math.Min(Math.Max(length, WindowBytes), end - position));
            if (window.Length < windowLength)
                window = new byte[windowLength];
            int read = file.ReadFully(position, window.AsSpan(0, windowLength));
            window.AsSpan(read, windowLength - read).Clear();
        }

        return window.AsMemory((int)(position - windowStart), length);
    }
}
