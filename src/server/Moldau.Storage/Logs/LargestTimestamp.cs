using Moldau.Protocol.Batches;
using Moldau.Storage.Files;
using Moldau.Storage.Indexes;
using Moldau.Storage.Recovery;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Logs;

/// <summary>
/// Finds the first record with the largest timestamp (ListOffsets -3, KIP-734). The time indexes name the batch. Headers are read only if
/// an index names records that are gone: below the log start, or removed by the cleaner from a batch that is kept for its producer. Takes
/// no lock.
/// </summary>
internal static class LargestTimestamp
{
    /// <summary>
    /// Finds the record. Returns null if no record has a timestamp, or if the headers of too many segments would have to be read.
    /// </summary>
    public static TimestampedOffset? Find(LogState log)
    {
        long start = log.LogStartOffset;
        TimestampedOffset? best = null;
        int read = 0;
        foreach ((LogSegment segment, TimestampOffset largest) in Candidates(log, start))
        {
            if (best is { } known && known.TimestampMs > largest.TimestampMs)
                break;
            TimestampedOffset? found = ByIndex(segment, largest, start);
            if (found is null)
            {
                if (read++ == Limits.TimestampSearchSegmentsMax)
                    return null;
                found = ByHeaders(segment, start);
            }

            if (found is { } other && IsBetter(other, best))
                best = other;
        }

        return best;
    }

    // The largest timestamp in an index is an upper bound for its segment, so the largest one comes first.
    private static IEnumerable<(LogSegment Segment, TimestampOffset Largest)> Candidates(LogState log, long start)
    {
        // Segments below the log start stay until their removal, and a power cut may bring them back.
        LogSegment[] segments = log.SegmentsFrom(start);
        foreach (LogSegment segment in segments)
            IndexRebuild.Ensure(log, segment);
        return segments
            .Select(static segment => (Segment: segment, segment.Largest))
            .Where(static candidate => candidate.Segment.Size > 0 && candidate.Largest.TimestampMs >= 0)
            .OrderByDescending(static candidate => candidate.Largest.TimestampMs);
    }

    private static bool IsBetter(in TimestampedOffset one, in TimestampedOffset? other) =>
        other is not { } known
        || one.TimestampMs > known.TimestampMs
        || (one.TimestampMs == known.TimestampMs && one.Offset < known.Offset);

    private static TimestampedOffset? ByIndex(LogSegment segment, in TimestampOffset largest, long start)
    {
        if (largest.Offset < start || !segment.Find(largest.Offset, out BatchPlace place))
            return null;
        using OpenFile file = segment.Log.Acquire();
        var walk = new BatchWalker(file, place.Position, place.End, stackalloc byte[RecordBatchLayout.HeaderBytes]);
        return walk.MoveNext() && BatchSearch.Largest(file, walk, start) is { } found && found.TimestampMs == largest.TimestampMs
            ? found
            : null;
    }

    private static TimestampedOffset? ByHeaders(LogSegment segment, long start)
    {
        if (!segment.Find(Math.Max(start, segment.BaseOffset), out BatchPlace first))
            return null;
        Span<byte> window = stackalloc byte[Limits.WalkWindowBytes];
        TimestampedOffset? cut = null;
        int best = -1;
        long largest = -1;
        using OpenFile file = segment.Log.Acquire();
        var walk = new BatchWalker(file, first.Position, segment.Size, window);
        while (walk.MoveNext())
        {
            if (walk.Header.Count == 0 || walk.Header.MaxTimestamp <= largest)
                continue;
            // If the log starts within a batch, its records have to be read.
            bool isCut = walk.Header.BaseOffset < start;
            if (isCut)
                cut = BatchSearch.Largest(file, walk, start);
            else
                best = walk.Position;
            largest = isCut ? cut?.TimestampMs ?? -1 : walk.Header.MaxTimestamp;
        }

        if (best < 0)
            return cut;
        walk = new BatchWalker(file, best, segment.Size, window);
        return walk.MoveNext() ? BatchSearch.Largest(file, walk, start) : null;
    }
}
