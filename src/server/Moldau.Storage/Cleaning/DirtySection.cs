using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Cleaning;

/// <summary>Describes the part of a log that can be cleaned now, and its dirty ratio.</summary>
/// <param name="FirstDirty">Everything below this offset has been cleaned.</param>
/// <param name="FirstUncleanable">
/// The base offset of the first segment that must not be cleaned: the active one, one with undecided transactions, or one that is too
/// young.
/// </param>
/// <param name="CleanableBytes">The bytes of the segments in between.</param>
/// <param name="Ratio">The share of the cleanable bytes in all bytes below <paramref name="FirstUncleanable"/>, 0 to 1.</param>
/// <param name="Truncations">The log's number of truncations at that time.</param>
/// <param name="Overdue">Whether <c>max.compaction.lag.ms</c> is exceeded, so that the log is cleaned whatever its dirty ratio.</param>
internal readonly record struct DirtySection(
    long FirstDirty,
    long FirstUncleanable,
    long CleanableBytes,
    double Ratio,
    int Truncations,
    bool Overdue
)
{
    /// <summary>Returns whether the log should be cleaned.</summary>
    public bool IsDue(LogConfig config) => CleanableBytes > 0 && (Overdue || Ratio > config.MinCleanableDirtyRatio);

    /// <summary>Returns whether the log is cleaned before another: an overdue one first, so that busy logs cannot hold it back.</summary>
    public bool Precedes(in DirtySection other) => Overdue == other.Overdue ? Ratio > other.Ratio : Overdue;

    /// <summary>
    /// Returns whether a log may have a dirty part below its active segment. As in Kafka, a log that is being moved is not cleaned: its
    /// copy could keep a record whose tombstone has been removed. Reads no file and takes no lock.
    /// </summary>
    public static bool MayExist(LogState log)
    {
        if (!log.Config.Compact || log.Closed)
            return false;
        LogSegment[] segments = log.Segments;
        return segments.Length > 1 && segments[^1].BaseOffset > log.FirstDirty && !log.Directory.IsMoving(log.Partition);
    }

    /// <summary>Determines the dirty part of a log. May read the headers of first batches.</summary>
    public static DirtySection Of(LogState log, long nowMs)
    {
        int truncations = log.Truncations;
        LogSegment[] segments = log.Segments;
        long start = log.LocalStartOffset;
        long dirty = log.FirstDirty < start || log.FirstDirty > log.End.Offset ? start : log.FirstDirty;
        LogSegment[] closed = segments[LogState.Floor(segments, dirty)..^1];
        // Segments that are not durable are excluded, since recovery takes a gap in them for lost records.
        long bound = Math.Min(Math.Min(log.LastStableOffset, segments[^1].BaseOffset), log.Flush.InPlace.Offset);
        if (log.Config.MinCompactionLagMs > 0)
            bound = Math.Min(bound, FirstTooYoung(log, closed, nowMs - log.Config.MinCompactionLagMs));
        bound = Math.Max(bound, dirty);
        long uncleanable = segments[LogState.Floor(segments, bound)].BaseOffset;

        long cleanable = 0,
            clean = 0;
        int from = LogState.Floor(segments, Math.Min(dirty, uncleanable));
        for (int i = 0; i < segments.Length; i++)
        {
            if (segments[i].BaseOffset < dirty)
                clean += segments[i].Size;
            if (i >= from && segments[i].BaseOffset < uncleanable)
                cleanable += segments[i].Size;
        }

        double ratio = clean + cleanable == 0 ? 0 : (double)cleanable / (clean + cleanable);
        bool isOverdue = cleanable > 0 && Array.Exists(closed, segment => CompactionDeadline.IsOverdue(log, segment, nowMs));
        return new DirtySection(dirty, uncleanable, cleanable, ratio, truncations, isOverdue);
    }

    private static long FirstTooYoung(LogState log, LogSegment[] closed, long notAfterMs) =>
        Array.Find(closed, segment => IsTooYoung(log, segment, notAfterMs))?.BaseOffset ?? long.MaxValue;

    // A timestamp in the future must not postpone a deadline. The records have had their minimum lag if the file is that old.
    private static bool IsTooYoung(LogState log, LogSegment segment, long notAfterMs) =>
        SegmentAge.LargestTimestampMs(log, segment) > notAfterMs
        && (!log.Config.HasCompactionDeadline || SegmentAge.WrittenMs(log, segment) > notAfterMs);
}
