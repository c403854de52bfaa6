using Moldau.Storage.Segments;

namespace Moldau.Storage.Cleaning;

/// <summary>
/// Groups adjacent segments that are cleaned into one: together they stay within <c>segment.bytes</c>, the index size and the range of
/// relative offsets. Their number is limited too, because they are swapped with the lock of the log held.
/// </summary>
internal static class SegmentGroups
{
    /// <summary>Groups segments in offset order.</summary>
    /// <param name="segments">The segments to clean.</param>
    /// <param name="config">The configuration with the maximum bytes of a group's log and of each index.</param>
    /// <param name="end">The offset after the last segment.</param>
    public static List<LogSegment[]> Of(ReadOnlySpan<LogSegment> segments, LogConfig config, long end)
    {
        var groups = new List<LogSegment[]>();
        int first = 0;
        while (first < segments.Length)
        {
            int next = first + 1;
            (long Log, long Offsets, long Times) sum = Add(default, segments[first]);
            while (next < segments.Length && next - first < Limits.SegmentsPerStep)
            {
                sum = Add(sum, segments[next]);
                if (sum.Log > config.SegmentBytes || sum.Offsets > config.SegmentIndexBytes || sum.Times > config.SegmentIndexBytes)
                    break;
                // The exact last offset would need a read. An empty segment may follow at any distance, or a log would keep an empty
                // segment every 2^31 offsets.
                long last = (next + 1 < segments.Length ? segments[next + 1].BaseOffset : end) - 1;
                if (segments[next].Size > 0 && last - segments[first].BaseOffset > int.MaxValue)
                    break;
                next++;
            }

            groups.Add(segments[first..next].ToArray());
            first = next;
        }

        return groups;
    }

    private static (long Log, long Offsets, long Times) Add((long Log, long Offsets, long Times) sizes, LogSegment segment) =>
        (
            sizes.Log + segment.Size,
            sizes.Offsets + (long)segment.Offsets.File.Count * Indexes.OffsetIndex.EntryBytes,
            sizes.Times + (long)segment.Times.File.Count * Indexes.TimeIndex.EntryBytes
        );
}
