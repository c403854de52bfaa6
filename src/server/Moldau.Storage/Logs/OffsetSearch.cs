using Moldau.Storage.Files;
using Moldau.Storage.Indexes;
using Moldau.Storage.Integrity;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Logs;

/// <summary>
/// Searches offsets by timestamp (ListOffsets): the time index gives a position, and batches and records are read from there. Takes no
/// lock.
/// </summary>
internal static class OffsetSearch
{
    /// <summary>Returns the first record with a timestamp at or after the target, or null.</summary>
    public static TimestampedOffset? AtOrAfter(LogState log, long targetMs)
    {
        long start = log.LogStartOffset;
        foreach (LogSegment segment in log.Segments)
        {
            bool mayHaveIt = segment.Size > 0 && SegmentAge.LargestTimestampMs(log, segment) >= targetMs;
            TimestampedOffset? found = mayHaveIt ? InSegment(segment, targetMs, start) : null;
            // The record may be among damaged ones, unless a complete time index rules that out.
            foreach (DamagedRange range in segment.Damage)
            {
                long from =
                    !segment.HasFullIndexes || segment.Size == 0 ? start
                    : mayHaveIt ? segment.Times.Lookup(targetMs).Offset
                    : long.MaxValue;
                if (range.Overlaps(Math.Max(start, from), found?.Offset ?? long.MaxValue))
                    throw new DamagedRangeException(range);
            }

            if (found is not null)
                return found;
        }

        return null;
    }

    /// <summary>
    /// Returns the time of the first record between two offsets, as its batch tells: -1 if it has none. Null if there are only control
    /// records.
    /// </summary>
    public static long? TimestampAt(LogState log, long offset, long end)
    {
        offset = Math.Max(offset, log.LogStartOffset);
        LogSegment[] segments = log.Segments;
        for (int i = LogState.Floor(segments, offset); i < segments.Length && segments[i].BaseOffset < end; i++)
        {
            if (
                segments[i].Size > 0
                && segments[i].Find(offset, out BatchPlace place)
                && TimestampAt(segments[i], place.Position, end) is { } found
            )
                return found;
        }

        return null;
    }

    private static long? TimestampAt(LogSegment segment, int position, long end)
    {
        using OpenFile file = segment.Log.Acquire();
        var walk = new BatchWalker(file, position, segment.Size, stackalloc byte[Limits.WalkWindowBytes]);
        while (walk.MoveNext() && walk.Header.BaseOffset < end)
        {
            if (walk.Header.FirstRecordTimestamp is { } found)
                return found;
        }

        return null;
    }

    // Returns a position before which no record is wanted. An index entry counts only if its batch confirms it.
    private static int ConfirmedStart(LogSegment segment, OpenFile file, long targetMs, long start)
    {
        TimestampOffset entry = segment.Times.Lookup(targetMs - 1);
        long offset = Math.Max(entry.Offset, start);
        int position = Math.Clamp(segment.Offsets.Lookup(offset).Position, 0, segment.Size);
        var walk = new BatchWalker(file, position, segment.Size, stackalloc byte[Limits.WalkWindowBytes]);
        if (position == 0 || !walk.MoveTo(offset) || walk.Header.BaseOffset > offset)
            return 0;
        return offset == start || walk.Header.MaxTimestamp == entry.TimestampMs ? walk.Position : 0;
    }

    private static TimestampedOffset? InSegment(LogSegment segment, long targetMs, long start)
    {
        using OpenFile file = segment.Log.Acquire();
        int position = ConfirmedStart(segment, file, targetMs, start);
        var walk = new BatchWalker(file, position, segment.Size, stackalloc byte[Limits.WalkWindowBytes]);
        while (walk.MoveNext())
        {
            if (walk.Header.MaxTimestamp < targetMs || walk.Header.LastOffset < start)
                continue;
            if (BatchSearch.AtOrAfter(file, walk, targetMs, start) is { } found)
                return found;
        }

        return null;
    }
}
