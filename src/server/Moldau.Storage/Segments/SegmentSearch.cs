using Moldau.Protocol.Batches;
using Moldau.Storage.Files;
using Moldau.Storage.Indexes;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;

namespace Moldau.Storage.Segments;

/// <summary>Searches segments: the indexes give a position near the result, and batch headers are read from there. Takes no lock.</summary>
internal static class SegmentSearch
{
    /// <summary>Returns whether the indexes match the log file: their last entries are compared with the batches.</summary>
    public static bool IndexesFit(this LogSegment segment)
    {
        if (!segment.Offsets.FitsIn(segment.Size) || !segment.Times.FitsIn(segment.BaseOffset + int.MaxValue + 1L))
            return false;
        if (segment.Size == 0)
            return true;
        OffsetPosition last = segment.Offsets.Last;
        TimestampOffset latest = segment.Times.Last;
        using OpenFile file = segment.Log.Acquire();
        var walk = new BatchWalker(file, last.Position, segment.Size, stackalloc byte[Limits.WalkWindowBytes]);
        if (!walk.MoveNext() || (last.Position > 0 && walk.Header.BaseOffset > last.Offset))
            return false;
        // Retention would take a segment whose time index has lost its last entries for older than it is.
        do
        {
            if (walk.Header.MaxTimestamp > latest.TimestampMs)
                return false;
        } while (walk.MoveNext());
        if (latest.TimestampMs < 0)
            return segment.FirstTimestampMs < 0;
        int from = segment.Offsets.Lookup(latest.Offset).Position;
        if (from < 0 || from >= segment.Size)
            return false;
        walk = new BatchWalker(file, from, segment.Size, stackalloc byte[Limits.WalkWindowBytes]);
        return walk.MoveTo(latest.Offset) && walk.Header.MaxTimestamp == latest.TimestampMs;
    }

    /// <summary>Finds the first batch that ends at or after an offset. Returns false if there is none.</summary>
    public static bool Find(this LogSegment segment, long offset, out BatchPlace place) =>
        segment.Find(offset, segment.Offsets.Lookup(offset).Position, segment.Size, out place);

    /// <summary>Returns the first batch that ends at or after an offset; null if there is none, or the index does not fit.</summary>
    public static BatchPlace? FindIfIntact(this LogSegment segment, long offset)
    {
        try
        {
            return segment.Find(offset, out BatchPlace place) ? place : null;
        }
        catch (IOException misfit) when (SegmentRead.IsMisfit(misfit))
        {
            return null;
        }
    }

    /// <summary>Returns the end of the last batch that is wholly before an offset; the offset itself if damage may hide that batch.</summary>
    public static long EndBefore(this LogSegment segment, long offset)
    {
        int from = segment.Offsets.Lookup(offset - 1).Position;
        if (segment.Damage.Length > 0 || offset == segment.BaseOffset || from < 0 || from >= segment.Size)
            return offset;
        long end = segment.BaseOffset;
        using OpenFile file = segment.Log.Acquire();
        var walk = new BatchWalker(file, from, segment.Size, stackalloc byte[Limits.WalkWindowBytes]);
        while (walk.MoveNext() && walk.Header.LastOffset < offset)
            end = walk.Header.LastOffset + 1;
        return walk.State is BatchScan.Batch or BatchScan.End && (from == 0 || end > segment.BaseOffset) ? end : offset;
    }

    /// <summary>Returns the position at which a truncation to an offset cuts the file.</summary>
    public static int CutPosition(this LogSegment segment, long offset) =>
        Math.Min(
            segment.Find(offset, out BatchPlace place) ? place.Position : segment.Size,
            Array.Find(segment.Damage, range => range.From >= offset)?.Position ?? int.MaxValue
        );

    /// <summary>Finds the first batch that ends at or after an offset between two positions. The first is what the index has for it.</summary>
    public static bool Find(
        this LogSegment segment,
        long offset,
        int fromPosition,
        int endPosition,
        out BatchPlace place,
        bool mayWait = true
    )
    {
        place = default;
        if (fromPosition < 0)
            throw new IndexException(segment.Offsets.File.Path, $"position {fromPosition}");
        // A damaged entry must not be taken for the end of the segment: the reader would skip the rest of the segment.
        if (fromPosition > 0 && fromPosition >= segment.Size)
            throw new IndexException(segment.Offsets.File.Path, $"position {fromPosition} in a segment of {segment.Size} bytes");
        if (fromPosition >= endPosition)
            return false;
        using OpenFile file = segment.Log.Acquire();
        var walk = new BatchWalker(file, fromPosition, endPosition, stackalloc byte[Limits.WalkWindowBytes], mayWait);
        if (walk.MoveTo(offset))
        {
            if (walk.Position == fromPosition && fromPosition > 0 && walk.Header.BaseOffset > offset)
                throw new IndexException(segment.Offsets.File.Path, $"the entry for {offset} points to offset {walk.Header.BaseOffset}");
            place = new BatchPlace(walk.Header.BaseOffset, walk.Header.LastOffset, walk.Position, walk.Size, GapBatch.Is(walk.Header));
            return true;
        }

        if (walk.State != BatchScan.End)
            throw new IndexException(segment.Offsets.File.Path, $"no batch at byte {walk.Position}");
        return false;
    }

    /// <summary>
    /// Returns the largest timestamp. The time index covers the batches up to its last entry, and the headers of later ones are read.
    /// </summary>
    public static TimestampOffset LargestAfterIndex(this LogSegment segment)
    {
        TimestampOffset last = segment.Times.Last;
        int from = segment.Offsets.Lookup(last.Offset).Position;
        if (from >= segment.Size)
            return last;
        // A damaged entry: the whole segment is read.
        if (from < 0)
            from = 0;
        using OpenFile file = segment.Log.Acquire();
        var walk = new BatchWalker(file, from, segment.Size, stackalloc byte[Limits.WalkWindowBytes]);
        while (walk.MoveNext())
        {
            if (walk.Header.MaxTimestamp > last.TimestampMs)
                last = new TimestampOffset(walk.Header.MaxTimestamp, walk.Header.LastOffset);
        }

        return last;
    }

    /// <summary>Returns the largest timestamp of the first batch; -1 if it has none.</summary>
    public static long ReadFirstTimestamp(this LogSegment segment)
    {
        using OpenFile file = segment.Log.Acquire();
        var walk = new BatchWalker(file, 0, segment.Size, stackalloc byte[RecordBatchLayout.HeaderBytes]);
        return walk.MoveNext() ? walk.Header.MaxTimestamp : -1;
    }
}
