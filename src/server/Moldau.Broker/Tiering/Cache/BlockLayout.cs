using Moldau.Broker.Tiering.Objects;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Files;
using Moldau.Storage.Indexes;
using Moldau.Storage.Integrity;
using Moldau.Storage.Segments;

namespace Moldau.Broker.Tiering.Cache;

/// <summary>Represents whole batches in a block, and the offset after them.</summary>
internal readonly record struct BatchRange(int Position, int Length, long NextOffset);

/// <summary>Describes the batches of a block, which have passed the validator. Positions count from its start. Immutable.</summary>
internal sealed class BlockLayout
{
    /// <summary>The size of the reads with which headers are searched.</summary>
    public const int WindowBytes = 4096;

    // Marks take a thousandth of the block in memory. The headers between two of them are read from its file.
    private const int MarkDistanceBytes = 16 * 1024;

    // All batches before the position end before the offset.
    private readonly List<(long Offset, int Position)> marks = [];

    /// <summary>Reads the batches up to the first that is incomplete or damaged, so that the records before a damage can be read.</summary>
    /// <param name="map">The segment.</param>
    /// <param name="start">The position of the bytes in its log.</param>
    /// <param name="bytes">The bytes.</param>
    /// <param name="blockBytes">The size after which no batch of the block begins. Later ones only confirm offsets.</param>
    public BlockLayout(SegmentMap map, int start, ReadOnlyMemory<byte> bytes, int blockBytes)
    {
        (long lowest, long indexed) = map.Positions.At(start);
        bool isLast = start + bytes.Length == map.Segment.SizeBytes;
        int framed = DownloadedBatches.FramedBytes(bytes.Span) is > 0 and var whole && !isLast ? whole : bytes.Length;
        using SegmentValidator validator = new DownloadedBatches(bytes[..framed]).Validate(map.Segment, lowest);
        for (long expected = validator.NextOffset; validator.MoveNext() && validator.Damage is null; expected = validator.NextOffset)
        {
            RecordBatchHeader batch = validator.Header;
            // The offset of an index entry lies within a batch from its position on. An old, compressed message names only its last one.
            if (expected <= indexed && batch.BaseOffset > indexed && !batch.IsLegacy)
            {
                (Length, ContradictsIndex) = (0, true);
                return;
            }

            if (Length >= blockBytes)
                return;
            bool follows = batch.BaseOffset == expected && batch.LastOffset >= indexed;
            IsEndConfirmed = follows || batch.LastOffset == indexed || isLast || validator.EndPosition < framed;
            if (marks.Count == 0 || Length - marks[^1].Position >= MarkDistanceBytes)
                marks.Add((NextOffset, Length));
            (Length, NextOffset) = (validator.EndPosition, validator.NextOffset);
        }

        Damage = validator.Damage;
        // A lowered base offset leaves the indexed one without a batch, and readers would skip its records.
        if (NextOffset <= indexed && Length > 0 && (isLast || Damage is not null))
            (Length, ContradictsIndex) = (0, true);
    }

    /// <summary>Gets the size of the valid batches.</summary>
    public int Length { get; }

    /// <summary>Gets the offset after the last batch.</summary>
    public long NextOffset { get; } = long.MinValue;

    /// <summary>Gets the damage that follows the valid batches; null if there is none.</summary>
    public DamagedRange? Damage { get; }

    /// <summary>Gets whether the offsets contradict the index. Then no batch counts as valid.</summary>
    public bool ContradictsIndex { get; }

    /// <summary>
    /// Gets whether the base offset of the last batch is known to be right. The checksum does not cover it, and only the next batch tells
    /// a raised one from a gap that compaction has left.
    /// </summary>
    public bool IsEndConfirmed { get; } = true;

    /// <summary>Returns the position from which the batch with an offset is searched.</summary>
    public int Find(long offset) => marks[Sorted.Floor(marks, offset, static mark => mark.Offset)].Position;

    /// <summary>Returns the batches for a read at an offset below <see cref="NextOffset"/>; none if the first does not fit.</summary>
    /// <exception cref="ColdReadException">The read would have to wait for the disk, and may not.</exception>
    /// <exception cref="IOException">The file cannot be read, or is damaged.</exception>
    public BatchRange Select(BlockFile file, in WantedBatches wanted, bool mayWait)
    {
        BatchRange range = Search(file.Content, wanted, mayWait);
        // The records are sent from the file as it is. The headers that have decided the range count too.
        int from = Find(wanted.Offset),
            to = range.Position + range.Length + RecordBatchLayout.HeaderBytes;
        return file.Verified?.TryVerify(from, to - from, mayWait) != false ? range : throw new ColdReadException();
    }

    private BatchRange Search(IRegionFile file, in WantedBatches wanted, bool mayWait)
    {
        Span<byte> window = stackalloc byte[WindowBytes];
        var walk = new BatchWalker(file, Find(wanted.Offset), Length, window, mayWait);
        do
        {
            if (!walk.MoveNext())
                throw new IOException($"the file has no batch at byte {walk.Position}");
        } while (walk.Header.LastOffset < wanted.Offset);

        int first = walk.Position;
        // A gap batch counts as a part of the next one, since some clients cannot continue after a response without records.
        while (GapBatch.Is(walk.Header) && walk.Header.LastOffset + 1 < Math.Min(NextOffset, wanted.EndOffset))
        {
            if (!walk.MoveNext())
                throw new IOException($"the file has no batch at byte {walk.Position}");
        }

        int least = walk.Position + walk.Size;
        long limit = Math.Max((long)first + wanted.MaxBytes, wanted.AtLeastOneBatch ? least : 0);
        if (walk.Header.BaseOffset >= wanted.EndOffset || least > limit)
            return new BatchRange(first, 0, wanted.Offset);
        if (limit >= Length && NextOffset <= wanted.EndOffset)
            return new BatchRange(first, Length - first, NextOffset);
        (long next, int end) = marks[
            Math.Min(
                Sorted.Floor(marks, limit, static mark => mark.Position),
                Sorted.Floor(marks, wanted.EndOffset, static mark => mark.Offset)
            )
        ];
        if (end < least)
            (next, end) = (walk.Header.LastOffset.Value + 1, least);
        walk = new BatchWalker(file, end, Length, window, mayWait);
        while (walk.MoveNext() && walk.Position + walk.Size <= limit && walk.Header.BaseOffset < wanted.EndOffset)
            (next, end) = (walk.Header.LastOffset.Value + 1, walk.Position + walk.Size);
        return new BatchRange(first, end - first, next);
    }
}

/// <summary>Describes the batches that a read asks for.</summary>
internal readonly record struct WantedBatches(long Offset, long EndOffset, int MaxBytes, bool AtLeastOneBatch);
