using Moldau.Storage.Recovery;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Logs;

/// <summary>Determines the age of segments, for retention, compaction lags and searches by time.</summary>
internal static class SegmentAge
{
    /// <summary>
    /// Returns the largest timestamp of a segment's records or, if none has one, the time at which the file was last written, as in Kafka.
    /// </summary>
    public static long LargestTimestampMs(LogState log, LogSegment segment)
    {
        IndexRebuild.Ensure(log, segment);
        return segment.Largest.TimestampMs is var largest and >= 0 ? largest : WrittenMs(log, segment);
    }

    /// <summary>Returns when the log file of a segment was last written.</summary>
    public static long WrittenMs(LogState log, LogSegment segment) => log.Files.LastModified(segment.Log.Path).ToUnixTimeMilliseconds();

    /// <summary>
    /// Rebuilds the indexes of a closed segment if batches after the last entry of its time index are newer. An index that has lost whole
    /// entries at its end still fits the log, and makes the segment look older than it is. Blocking.
    /// </summary>
    public static void CompleteTimeIndex(LogState log, LogSegment segment)
    {
        try
        {
            if (segment.LargestAfterIndex().TimestampMs <= segment.Largest.TimestampMs)
                return;
        }
        catch (IOException misfit) when (SegmentRead.IsMisfit(misfit))
        {
            // The rebuild finds out which file is damaged.
        }

        IndexRebuild.Rebuild(log, segment);
    }
}
