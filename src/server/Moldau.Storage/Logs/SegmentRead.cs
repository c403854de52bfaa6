using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Files;
using Moldau.Storage.Indexes;
using Moldau.Storage.Integrity;
using Moldau.Storage.Recovery;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Logs;

/// <summary>Represents a read, and finds its batches in one segment. Takes no lock.</summary>
/// <param name="From">The first offset. The batch that contains it is returned completely.</param>
/// <param name="BytesMax">The maximum bytes.</param>
/// <param name="UpperBound">The offset before which the result ends.</param>
/// <param name="AtLeastOneBatch">Whether to return the first batch even if it exceeds the maximum.</param>
/// <param name="MayWait">Whether the read may wait for the disk.</param>
internal readonly record struct SegmentRead(long From, int BytesMax, long UpperBound, bool AtLeastOneBatch, bool MayWait)
{
    /// <summary>Returns whether a failure means that the files of a segment are not as the log knows them.</summary>
    public static bool IsMisfit(IOException failure) =>
        failure is IndexException or RecordFormatException or EndOfStreamException or FileNotFoundException;

    /// <summary>Returns the position in a segment at which a read up to an offset ends.</summary>
    public static int EndPosition(LogState log, LogSegment[] segments, int index, long upperBound, LogMark end, bool mayWait = true)
    {
        LogSegment segment = segments[index];
        if (index + 1 < segments.Length && upperBound >= segments[index + 1].BaseOffset)
            return segment.Size;
        LogMark flushed = log.Flush.Durable;
        LogMark? mark =
            upperBound >= end.Offset ? end
            : upperBound == flushed.Offset ? flushed
            : null;
        if (mark is not null && mark.SegmentBase == segment.BaseOffset)
            return mark.Position;
        if (mark is not null && mark.SegmentBase > segment.BaseOffset)
            return segment.Size;
        int start = segment.Offsets.Lookup(upperBound, mayWait).Position;
        return segment.Find(upperBound, start, segment.Size, out BatchPlace place, mayWait) ? place.Position : segment.Size;
    }

    /// <summary>
    /// Finds the batches in a segment. Returns false if it has none at or after the offset. The region is empty if the first batch is too
    /// large or not below the upper bound, and otherwise holds its file.
    /// </summary>
    /// <exception cref="DamagedRangeException">The first batch is known to be damaged.</exception>
    /// <exception cref="ColdReadException">The read would have to wait.</exception>
    public bool TryFind(LogState log, LogSegment[] segments, int index, LogMark end, out FileRegion region, out BatchPlace first)
    {
        region = default;
        LogSegment segment = segments[index];
        if (!segment.IndexesTrusted && !MayWait)
            throw new ColdReadException();
        IndexRebuild.Ensure(log, segment);
        DamagedRange? damage = NextDamage(segment);
        if (damage?.From <= From)
            throw new DamagedRangeException(damage);
        int limit = Math.Min(EndPosition(log, segments, index, UpperBound, end, MayWait), damage?.Position ?? int.MaxValue);
        OffsetPosition start = segment.Offsets.Lookup(From, MayWait);
        if (!segment.Find(From, start.Position, limit, out first, MayWait))
            return EndsHere(log, segment, damage, limit);
        // A partial batch may only follow a complete one: a client that gets nothing else cannot continue, and takes its own limit for too
        // small.
        if (first.Size > BytesMax && !AtLeastOneBatch)
            return true;
        int bytes = Math.Min(limit - first.Position, Math.Max(BytesMax, first.Size));
        Verify(log, segment, first, first.Position + bytes);
        region = new FileRegion(segment.Log.Acquire(), first.Position, bytes);
        return true;
    }

    private DamagedRange? NextDamage(LogSegment segment)
    {
        foreach (DamagedRange range in segment.Damage)
        {
            // Stray bytes end a region, but keep nobody from the batch after them.
            if (range.To > From)
                return range;
        }

        return null;
    }

    // Returns false if the read goes on in the next segment, because the offsets up to there are a gap that compaction has left.
    private bool EndsHere(LogState log, LogSegment segment, DamagedRange? damage, int limit)
    {
        if (damage is not null && damage.From < UpperBound)
            throw new DamagedRangeException(damage);
        if (limit < segment.Size || segment == log.Active)
        {
            Validate(log, segment, limit);
            return true;
        }

        if (segment.Verified.HasEnd)
            return false;
        if (!MayWait)
            throw new ColdReadException();
        Validate(log, segment, limit, isForced: true);
        return false;
    }

    private void Verify(LogState log, LogSegment segment, in BatchPlace first, int end)
    {
        // The search has just read the first page. The last pages of a log that is being written are the last to leave the cache.
        bool isAtTail =
            segment == log.Active && segment.Size - end <= Limits.RecentBytes && log.Directory.NowMs - log.AppendedMs < Limits.RecentMs;
        if (!isAtTail && segment.Verified.Contains(first.Position, end))
        {
            using OpenFile file = segment.Log.Acquire();
            // If the last page has left the cache, the file forgets what was verified.
            file.ReadCached(end - 1, stackalloc byte[1]);
        }

        if (first.BaseOffset > Math.Max(From, segment.BaseOffset) && !log.Config.Compact)
            Validate(log, segment, end, isForced: true);
        // The reader has told the base offset of the first batch.
        else if (first.BaseOffset == From && !segment.Verified.Contains(first.Position, end))
            Validate(log, segment, first.Position, From, end);
        else if (first.BaseOffset != From)
            Validate(log, segment, end);
    }

    // Begins before the batch with the offset, so that a predecessor confirms the base offset of that batch.
    private void Validate(LogState log, LogSegment segment, int end, bool isForced = false)
    {
        (int position, long offset) = (segment.Offsets.Lookup(From - 1, MayWait).Position, segment.BaseOffset);
        foreach (DamagedRange passed in segment.Damage)
        {
            if (passed.To <= From && passed.EndPosition >= position)
                (position, offset) = (passed.EndPosition, passed.To);
        }

        if (position < 0 || position > end)
            throw new IndexException(segment.Offsets.File.Path, $"position {position}");
        if (isForced || !segment.Verified.Contains(position, end))
            Validate(log, segment, position, offset, end);
    }

    private void Validate(LogState log, LogSegment segment, int position, long offset, int end)
    {
        if (!ReadVerification.Run(log, segment, position, offset, end, MayWait))
            throw new IndexException(segment.Offsets.File.Path, $"the batches from byte {position} on are damaged, or the index is");
    }
}
