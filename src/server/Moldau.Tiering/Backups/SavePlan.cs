using System.Collections.Immutable;

namespace Moldau.Tiering.Backups;

/// <summary>Describes the log of a leader, for its backup.</summary>
/// <param name="StartOffset">The start of the whole log.</param>
/// <param name="LogEndOffset">The end of the log, including records that are not committed.</param>
/// <param name="Epochs">The leader epochs.</param>
public sealed record LeaderLog(long StartOffset, long LogEndOffset, ImmutableArray<SegmentEpoch> Epochs)
{
    /// <summary>Gets the segments of the tier that have records of this log below <see cref="TierEnd"/>.</summary>
    public ImmutableArray<RemoteSegment> Tier { get; init; } = [];

    /// <summary>Gets the size of a compacted log; null for others.</summary>
    public long? CompactedBytes { get; init; }

    /// <summary>Gets the offset from which the records are only on the disk.</summary>
    public long TierEnd { get; init; } = StartOffset;
}

/// <summary>Represents what stays of a saved log, and from where the leader's log has to be read.</summary>
/// <param name="StartOffset">The start of the log.</param>
/// <param name="Segments">The segments that stay.</param>
/// <param name="Tail">The pieces that stay.</param>
/// <param name="From">The offset after them.</param>
/// <param name="OpenTransactions">The transactions that are open there; null if the backup does not know.</param>
public sealed record SavePlan(
    long StartOffset,
    ImmutableArray<SavedSegment> Segments,
    ImmutableArray<TailPiece> Tail,
    long From,
    byte[]? OpenTransactions
)
{
    // Smaller pieces cost less to write again than to keep apart.
    private const int SmallPieceBytes = 1024;

    // What the backup of a compacted log may exceed its share by, so that a tiny one is not saved again in each round.
    private const int CompactedSlackBytes = 4096;

    // From 16 KiB in a round on, with segments of 16 MiB, a record is written three times: alone, in a merged piece, and in its segment.
    private const int Growth = 32;

    /// <summary>Gets whether saved records are given up because the leader has others, as after an unclean election.</summary>
    public bool HasDiverged { get; init; }

    /// <summary>Gets whether the plan keeps records that the backup itself has written.</summary>
    public bool KeepsOwn => !Tail.IsEmpty || Segments is [.., { IsTiered: false }];

    /// <summary>Returns the plan that keeps nothing but the segments of the tier.</summary>
    public static SavePlan Anew(LeaderLog log) => new(log.StartOffset, [.. Tiered(log, log.StartOffset)], [], log.TierEnd, null);

    /// <summary>Returns the plan that keeps all that is still needed, and that the leader has too.</summary>
    /// <param name="saved">The newest description; null if there is none.</param>
    /// <param name="catalog">Its segments.</param>
    /// <param name="log">The leader's log.</param>
    public static SavePlan Continue(SavedLog? saved, ImmutableArray<SavedSegment> catalog, LeaderLog log)
    {
        if (saved is null)
            return Anew(log);
        // Replicas apply retention on their own, so that a new leader may begin earlier.
        long start = Math.Max(saved.StartOffset, log.StartOffset),
            common = CommonEnd(saved, log, start),
            needed = Math.Max(start, log.TierEnd);
        bool hasDiverged = common < saved.EndOffset && start < saved.EndOffset;
        SavedSegment[] own = [.. catalog.Where(each => !each.IsTiered && each.EndOffset > needed && each.EndOffset <= common)];
        TailPiece[] tail = [.. saved.Tail.Where(piece => piece.EndOffset > needed && piece.EndOffset <= common)];
        long first =
            own is [var oldest, ..] ? oldest.StartOffset
            : tail is [var piece, ..] ? piece.StartOffset
            : needed;
        long ownBytes = own.Sum(static each => (long)each.Segment.SizeBytes) + tail.Sum(static each => (long)each.SizeBytes);
        // The backup is not compacted: it takes the compacted log again when that is much smaller.
        if (
            start > log.LogEndOffset
            || first > needed
            || HasLostAll(saved, log)
            || ownBytes > log.CompactedBytes * 3 / 2 + CompactedSlackBytes
        )
            return Anew(log) with { HasDiverged = hasDiverged };
        long from =
            tail is [.., var last] ? last.EndOffset
            : own is [.., var newest] ? newest.EndOffset
            : needed;
        byte[]? open = from == saved.EndOffset && common == from ? saved.OpenTransactions : null;
        return new SavePlan(start, [.. Tiered(log, start), .. own], [.. tail], from, open) { HasDiverged = hasDiverged };
    }

    /// <summary>
    /// Returns the plan without the last pieces, which are written again together with the new records. A piece is written again when
    /// it and all after it have 32 times its size. A tail that reaches the size of a segment becomes one.
    /// </summary>
    /// <param name="newBytes">The size of the new records.</param>
    /// <param name="segmentBytes">The size from which records are saved as a segment.</param>
    /// <param name="sparse">The bundles to give up.</param>
    /// <param name="log">The leader's log.</param>
    public SavePlan Merge(long newBytes, int segmentBytes, IReadOnlySet<BundleName> sparse, LeaderLog log)
    {
        int keep =
            newBytes + Tail.Sum(static piece => (long)piece.SizeBytes) >= segmentBytes
                ? 0
                : Tail.TakeWhile(piece => !sparse.Contains(piece.Bundle)).Count();
        long merged = newBytes + Tail.Skip(keep).Sum(static piece => (long)piece.SizeBytes);
        for (int i = keep - 1; merged > 0 && i >= 0; i--)
        {
            merged += Tail[i].SizeBytes;
            if (merged >= (long)Growth * Tail[i].SizeBytes || (i == keep - 1 && Tail[i].SizeBytes <= SmallPieceBytes))
                keep = i;
        }

        if (keep == Tail.Length)
            return this;
        // Records below the start, or in the tier, may have left the disk.
        long from = Math.Max(Tail[keep].StartOffset, Math.Max(StartOffset, log.TierEnd));
        return this with
        {
            Tail = Tail[..keep],
            From = from,
            OpenTransactions = from == Tail[keep].StartOffset ? Tail[keep].OpenTransactions : null,
        };
    }

    /// <summary>Returns the epochs of a range of offsets. The first one begins with the range.</summary>
    public static ImmutableArray<SegmentEpoch> EpochsWithin(ImmutableArray<SegmentEpoch> epochs, long start, long end) =>
        start >= end
            ? []
            :
            [
                .. epochs.Where(epoch => epoch.StartOffset <= start).TakeLast(1).Select(epoch => epoch with { StartOffset = start }),
                .. epochs.Where(epoch => epoch.StartOffset > start && epoch.StartOffset < end),
            ];

    /// <summary>
    /// Returns the offset below which a log has the saved records; at most <paramref name="start"/> if it has none from there on. Two logs
    /// that have the same epoch at an offset have the same records up to there (KIP-101).
    /// </summary>
    public static long CommonEnd(SavedLog saved, LeaderLog log, long start)
    {
        long end = Math.Min(saved.EndOffset, log.LogEndOffset);
        while (end > start)
        {
            SegmentEpoch ours = EpochAt(saved.Epochs, end - 1),
                theirs = EpochAt(log.Epochs, end - 1);
            if (ours.Epoch == theirs.Epoch)
                break;
            end = Math.Max(ours.StartOffset, theirs.StartOffset);
        }

        return end;
    }

    /// <summary>
    /// Returns up to where a copy has epochs that the table of a log may lack; 0 if it has none at an offset. These are later ones than the
    /// table has there, up to its next one. An earlier epoch is of a history that the log has replaced.
    /// </summary>
    /// <param name="copy">The epochs of the copy.</param>
    /// <param name="own">The epochs of the log.</param>
    /// <param name="intactEnd">The offset after the last intact record before the offset, whose epoch the copy must not contradict.</param>
    /// <param name="offset">The offset.</param>
    public static long EndOfLaterEpochs(ImmutableArray<SegmentEpoch> copy, ImmutableArray<SegmentEpoch> own, long intactEnd, long offset)
    {
        (int theirs, int ours) = (EpochAt(copy, intactEnd - 1).Epoch, EpochAt(own, intactEnd - 1).Epoch);
        bool continues = theirs < 0 || ours < 0 || theirs == ours;
        return continues && EpochAt(copy, offset).Epoch > EpochAt(own, offset).Epoch
            ? own.FirstOrDefault(epoch => epoch.StartOffset > offset, new SegmentEpoch(-1, long.MaxValue)).StartOffset
            : 0;
    }

    /// <summary>
    /// Returns whether a log has none of the saved records, and has not deleted them: it ends before them, or a later leader has begun it
    /// at their offsets. So it is after the election of an empty replica. A log whose epochs are merely unknown does not count.
    /// </summary>
    public static bool HasLostAll(SavedLog saved, LeaderLog log)
    {
        long start = Math.Max(saved.StartOffset, log.StartOffset);
        return start < saved.EndOffset
            && CommonEnd(saved, log, start) <= start
            && (log.LogEndOffset <= start || EpochAt(log.Epochs, start).Epoch > EpochAt(saved.Epochs, start).Epoch);
    }

    /// <summary>Returns whether the backup has records that a log lacks. The log of a later leader than the saved one lacks none.</summary>
    public static bool LacksRecords(SavedLog saved, LeaderLog log)
    {
        int latest = EpochAt(log.Epochs, log.LogEndOffset).Epoch;
        return saved.Version.LeaderEpoch >= latest
            && (
                CommonEnd(saved, log, Math.Max(saved.StartOffset, log.StartOffset)) < saved.EndOffset
                // These may lie below the start of the log, where no epochs can be compared.
                || EpochAt(saved.Epochs, saved.EndOffset).Epoch > latest
            );
    }

    /// <summary>Returns whether the backup has records after the end of a log, and contradicts none before it.</summary>
    public static bool GoesOnFrom(SavedLog saved, LeaderLog log) =>
        saved.EndOffset > log.LogEndOffset && CommonEnd(saved, log, Math.Max(saved.StartOffset, log.StartOffset)) == log.LogEndOffset;

    /// <summary>Returns whether the partition has gone on without a log: that lacks records, or a later leader has deleted some.</summary>
    public static bool IsOutdated(SavedLog saved, LeaderLog log) =>
        LacksRecords(saved, log)
        || (saved.Version.LeaderEpoch > EpochAt(log.Epochs, log.LogEndOffset).Epoch && saved.StartOffset > log.StartOffset);

    /// <summary>Returns whether a later description goes on from the end of an earlier one, and not from another history.</summary>
    public static bool IsPrefix(SavedLog earlier, SavedLog later) =>
        CommonEnd(
            earlier,
            new LeaderLog(later.StartOffset, later.EndOffset, later.Epochs),
            Math.Max(earlier.StartOffset, later.StartOffset)
        ) == earlier.EndOffset;

    /// <summary>Returns the leader epoch of an offset, which is -1 before the first one.</summary>
    public static SegmentEpoch EpochAt(ImmutableArray<SegmentEpoch> epochs, long offset) =>
        epochs.LastOrDefault(epoch => epoch.StartOffset <= offset, new SegmentEpoch(-1, 0));

    private static IEnumerable<SavedSegment> Tiered(LeaderLog log, long start) =>
        log.Tier.Where(segment => segment.EndOffset >= start).Select(static segment => new SavedSegment(segment, IsTiered: true, []));
}
