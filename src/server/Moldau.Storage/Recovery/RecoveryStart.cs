using Moldau.Protocol.Batches;
using Moldau.Storage.Files;
using Moldau.Storage.Indexes;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Recovery;

/// <summary>
/// Specifies where recovery starts to read in the segment with the recovery point: at the batch of the last index entry at or below it if
/// index and log agree there, otherwise at the start of the segment.
/// </summary>
/// <param name="Position">The position of the batch; 0 for the whole segment.</param>
/// <param name="Offset">The first offset of the batch.</param>
/// <param name="LargestBefore">The largest timestamp of the batches before it.</param>
internal readonly record struct RecoveryStart(int Position, long Offset, TimestampOffset LargestBefore)
{
    /// <summary>Returns the start at the first batch of a segment.</summary>
    public static RecoveryStart Whole(LogSegment segment) => new(0, segment.BaseOffset, new TimestampOffset(-1, segment.BaseOffset));

    /// <summary>Determines the start for a recovery point.</summary>
    public static RecoveryStart Find(LogState log, LogSegment segment, long recoveryPoint)
    {
        RecoveryStart whole = Whole(segment);
        if (!segment.Offsets.File.Current.Exists)
            return whole;
        OffsetPosition entry = segment.Offsets.LookupBeforeZeros(recoveryPoint);
        if (entry.Position <= 0 || entry.Position >= segment.Size)
            return whole;
        using OpenFile file = segment.Log.Acquire();
        var bounds = new SegmentBounds(segment.BaseOffset, long.MaxValue, segment.Size);
        using var scanner = new SegmentValidator(file, bounds, entry.Position, segment.BaseOffset, Limits.VerifiedWindowBytes);
        if (!scanner.MoveToIntact(segment.Size) || scanner.Header.LastOffset != entry.Offset)
            return whole;
        return WithTimes(log, segment, file, entry.Position, scanner.Header.BaseOffset) ?? whole;
    }

    // A power cut may have kept the offset index and lost the time index, so missing entries are replaced by reading headers. An entry is
    // valid up to its batch, so reading continues there.
    private static RecoveryStart? WithTimes(LogState log, LogSegment segment, OpenFile file, int position, long offset)
    {
        var largest = new TimestampOffset(-1, segment.BaseOffset);
        if (log.Files.FileExists(segment.Times.File.Path))
            largest = segment.Times.LastBelow(offset);
        int from = largest.TimestampMs < 0 ? 0 : segment.Offsets.Lookup(largest.Offset).Position;
        if (from < 0 || from >= position)
            from = 0;
        bool confirmed = largest.TimestampMs < 0;
        (TimestampOffset known, int largestAt) = (largest, -1);
        var walk = new BatchWalker(file, from, position, stackalloc byte[Limits.WalkWindowBytes]);
        while (walk.MoveNext())
        {
            confirmed |= walk.Header.LastOffset == known.Offset && walk.Header.MaxTimestamp == known.TimestampMs;
            if (walk.Header.MaxTimestamp > largest.TimestampMs)
                (largest, largestAt) = (new TimestampOffset(walk.Header.MaxTimestamp, walk.Header.LastOffset), walk.Position);
        }

        // A damaged timestamp would outlive the repair of its batch.
        using var reader = new BatchReader(file, position, Limits.VerifiedWindowBytes);
        if (walk.State != BatchScan.End || !confirmed || (largestAt >= 0 && !reader.TryRead(largestAt, out _)))
            return null;
        return new RecoveryStart(position, offset, largest);
    }
}
