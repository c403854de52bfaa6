using Moldau.Storage.Files;
using Moldau.Storage.Indexes;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Integrity;

/// <summary>
/// Tells gaps of offsets that compaction has left from lost records. The configuration does not decide that: a topic may have been
/// compacted once, and a follower copies the gaps of its leader.
/// </summary>
internal static class OffsetGaps
{
    /// <summary>Returns the damage between the last batch of a segment and the next segment; null if there is none. Blocking.</summary>
    /// <param name="log">The log.</param>
    /// <param name="segment">The segment, with the indexes that it had before the loss.</param>
    /// <param name="bounds">The bounds of the segment.</param>
    /// <param name="from">The offset after its last batch.</param>
    public static DamagedRange? AtEnd(LogState log, LogSegment segment, in SegmentBounds bounds, long from)
    {
        long to = bounds.NextOffset;
        if (from >= to)
            return null;
        DamageKind? kind =
            log.Damage.Opening?.DoubtfulStart == segment.BaseOffset ? DamageKind.Start
            : IsIndexed(segment, from, to) || WasDamaged(log, from, to) || log.Damage.Opening?.IsShort(segment) == true ? DamageKind.Missing
            // The configuration of a log that is being opened is not known yet.
            : log.Damage.Opening is not null || segment == log.Active || MayBeCompacted(log, from) ? null
            : DamageKind.Gap;
        return kind is null ? null : new DamagedRange(from, to, kind.Value, segment.BaseOffset, bounds.Size, bounds.Size);
    }

    /// <summary>
    /// Checks, once, that no segment is missing after one that a <c>read_committed</c> reader has read. With all its files gone, nothing else
    /// would show that before the reader gets there, and has taken the transactions that were aborted in it for committed.
    /// </summary>
    /// <exception cref="ColdReadException">The caller may not wait.</exception>
    public static void InspectEnds(LogState log, LogSegment[] segments, int first, bool mayWait)
    {
        for (int i = first; i < segments.Length - 1 && log.Damage.HasTransactions && !log.Config.Compact; i++)
        {
            LogSegment segment = segments[i];
            if (segment.Verified.IsEndSeen)
                continue;
            if (!mayWait)
                throw new ColdReadException();
            long last = segments[i + 1].BaseOffset - 1;
            if (!Has(segment, last) && !MayBeCompacted(log, last))
                SegmentInspection.Run(log, segment);
            segment.Verified.IsEndSeen = true;
        }
    }

    /// <summary>Returns whether the last run knew of damage between two offsets. Only while the log is being opened.</summary>
    public static bool WasDamaged(LogState log, long from, long to) =>
        log.Damage.Opening?.Remembered.Any(range => range.From < to && from < range.To) == true;

    /// <summary>Returns whether compaction may have removed records at an offset. May read all batch headers of the log.</summary>
    public static bool MayBeCompacted(LogState log, long offset) => log.Config.Compact || offset < log.CleanedTo || ShowsCompaction(log);

    /// <summary>Returns whether offsets are missing within a segment: a leader assigns consecutive ones. May read all batch headers.</summary>
    public static bool ShowsCompaction(LogState log) =>
        log.Damage.WasCompacted = log.Damage.WasCompacted || Array.Exists(log.Segments, segment => ShowsCompaction(log, segment));

    /// <summary>Returns whether the last entry of an index names an offset in a range.</summary>
    public static bool IsIndexed(LogSegment segment, long from, long to)
    {
        try
        {
            return (segment.Times.Last is { TimestampMs: > 0 } time && time.Offset >= from && time.Offset < to)
                || (segment.Offsets.Last is { Position: > 0 } place && place.Offset >= from && place.Offset < to);
        }
        catch (IOException unreadable) when (unreadable is IndexException or FileNotFoundException)
        {
            // The index is damaged too, and proves nothing.
            return false;
        }
    }

    private static bool ShowsCompaction(LogState log, LogSegment segment)
    {
        if (segment.Size == 0 || segment.Damage.Length > 0)
            return false;
        OpenFile file = segment.Log.Acquire();
        try
        {
            // Validated, so that a damaged header is no evidence.
            using var batches = new SegmentValidator(file, SegmentInspection.PlainBoundsOf(log, segment));
            var walk = new BatchWalker(file, 0, segment.Size, stackalloc byte[Limits.WalkWindowBytes]);
            bool hasGap = false;
            for (long next = segment.BaseOffset; !hasGap && walk.MoveNext(); next = walk.Header.LastOffset + 1)
                hasGap = walk.Header.BaseOffset > next || (walk.Header.Count <= walk.Header.LastOffsetDelta && !GapBatch.Is(walk.Header));
            while (hasGap && batches.EndPosition <= walk.Position && batches.MoveNext())
                hasGap = batches.Damage is null;
            return hasGap;
        }
        finally
        {
            file.Release();
        }
    }

    private static bool Has(LogSegment segment, long offset)
    {
        try
        {
            return segment.Find(offset, out _);
        }
        catch (IOException misfit) when (SegmentRead.IsMisfit(misfit))
        {
            return false;
        }
    }
}
