using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Segments;
using Moldau.Tiering.Objects;

namespace Moldau.Broker.Tiering.Cache;

/// <summary>Represents whole batches in a block, and the offset after them.</summary>
internal readonly record struct BatchRange(int Position, int Length, long NextOffset);

/// <summary>Describes the batches of a block, whose checksums have been verified. Positions count from its start. Immutable.</summary>
internal sealed class BlockLayout
{
    /// <summary>The size of the reads with which headers are searched.</summary>
    public const int WindowBytes = 4096;

    // Marks take a thousandth of the block in memory. The headers between two of them are read from its file.
    private const int MarkDistanceBytes = 16 * 1024;

    // All batches before the position end before the offset.
    private readonly List<(long Offset, int Position)> marks = [];

    /// <summary>Reads the batches up to the first that is incomplete or damaged, so that the records before a damage can be read.</summary>
    /// <exception cref="TierException">The first batch is damaged.</exception>
    public BlockLayout(SegmentMap map, int start, ReadOnlySpan<byte> bytes)
    {
        BatchScan state;
        while ((state = RecordBatch.Probe(bytes[Length..], out int size)) == BatchScan.Batch)
        {
            ReadOnlySpan<byte> batch = bytes.Slice(Length, size);
            if (!RecordBatch.IsValid(batch) || !Follows(map, start, new RecordBatchHeader(batch)))
                break;
            if (marks.Count == 0 || Length - marks[^1].Position >= MarkDistanceBytes)
                marks.Add((NextOffset, Length));
            NextOffset = new RecordBatchHeader(batch).LastOffset.Value + 1;
            Length += size;
        }

        EndsAtDamage = state is BatchScan.Batch or BatchScan.Corrupt;
        if (Length == 0)
        {
            throw new TierException(
                $"Segment {SegmentKey.Of(map.Segment).Path} has no valid batch at byte {start}: its log or its offset index is damaged"
            );
        }
    }

    /// <summary>Gets the size of the valid batches.</summary>
    public int Length { get; }

    /// <summary>Gets the offset after the last batch.</summary>
    public long NextOffset { get; } = long.MinValue;

    /// <summary>Gets whether a damaged batch follows.</summary>
    public bool EndsAtDamage { get; }

    /// <summary>Returns the position from which the batch with an offset is searched.</summary>
    public int Find(long offset) => marks[Sorted.Floor(marks, offset, static mark => mark.Offset)].Position;

    /// <summary>Returns the batches for a read at an offset below <see cref="NextOffset"/>; none if the first does not fit.</summary>
    /// <exception cref="Moldau.Storage.Files.ColdReadException">The read would have to wait for the disk, and may not.</exception>
    public BatchRange Select(IRegionFile file, in WantedBatches wanted, bool mayWait)
    {
        Span<byte> window = stackalloc byte[WindowBytes];
        var walk = new BatchWalker(file, Find(wanted.Offset), Length, window, mayWait);
        do
        {
            if (!walk.MoveNext())
                throw new IOException($"the file has no batch at byte {walk.Position}");
        } while (walk.Header.LastOffset < wanted.Offset);

        int first = walk.Position;
        long limit = (long)first + Math.Max(wanted.MaxBytes, wanted.AtLeastOneBatch ? walk.Size : 0);
        if (walk.Header.BaseOffset >= wanted.EndOffset || first + walk.Size > limit)
            return new BatchRange(first, 0, wanted.Offset);
        if (limit >= Length && NextOffset <= wanted.EndOffset)
            return new BatchRange(first, Length - first, NextOffset);
        (long next, int end) = marks[
            Math.Min(
                Sorted.Floor(marks, limit, static mark => mark.Position),
                Sorted.Floor(marks, wanted.EndOffset, static mark => mark.Offset)
            )
        ];
        if (end <= first)
            (next, end) = (walk.Header.LastOffset.Value + 1, first + walk.Size);
        walk = new BatchWalker(file, end, Length, window, mayWait);
        while (walk.MoveNext() && walk.Position + walk.Size <= limit && walk.Header.BaseOffset < wanted.EndOffset)
            (next, end) = (walk.Header.LastOffset.Value + 1, walk.Position + walk.Size);
        return new BatchRange(first, end - first, next);
    }

    // The checksum does not cover the base offset. That of an old, compressed message is its last one, which indexes do not name.
    private bool Follows(SegmentMap map, int start, RecordBatchHeader header) =>
        header.BaseOffset >= NextOffset
        && header.BaseOffset <= map.Segment.EndOffset
        && (Length > 0 || header.IsLegacy || !map.Positions.Contradict(start, header.BaseOffset));
}

/// <summary>Describes the batches that a read asks for.</summary>
internal readonly record struct WantedBatches(long Offset, long EndOffset, int MaxBytes, bool AtLeastOneBatch);
