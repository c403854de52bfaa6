using System.Collections.Immutable;

namespace Moldau.Tiering.Backups;

/// <summary>Replaces a catalog that is lost by one of the segments that the store has.</summary>
public static class CatalogRebuild
{
    /// <summary>
    /// Returns segments for all offsets from the start of a log to its tail. Offsets for which none was found get one that the store does
    /// not have, so that they count as damaged.
    /// </summary>
    /// <param name="log">The description.</param>
    /// <param name="found">The segments in the folder of the partition, also those of other histories and versions.</param>
    /// <param name="isTiered">Whether segments of the tier count.</param>
    public static ImmutableArray<SavedSegment> Run(SavedLog log, IEnumerable<RemoteSegment> found, bool isTiered)
    {
        var lineage = new Lineage([.. log.Epochs]);
        bool Belongs(RemoteSegment each) =>
            each.Partition == log.Partition
            && each.EndOffset < log.EndOffset
            && lineage.Matches(each)
            && (BackupKeys.IsOwn(each.Id) ? !BackupKeys.VersionOf(each.Id).IsAfter(log.Version) : isTiered);
        List<RemoteSegment> chain = Chain(log, new Queue<RemoteSegment>(found.Where(Belongs).OrderBy(static each => each.StartOffset)));
        // Only the tail tells which transactions are open where it begins. After segments of the tier, the disk has to begin there.
        bool staysInStore = chain.Exists(static each => !BackupKeys.IsOwn(each.Id));
        return [.. chain.Select(each => new SavedSegment(each with { State = RemoteSegmentState.CopyFinished }, staysInStore, []))];
    }

    private static List<RemoteSegment> Chain(SavedLog log, Queue<RemoteSegment> later)
    {
        long end = log.Tail is [var piece, ..] ? piece.StartOffset : log.EndOffset;
        List<RemoteSegment> chain = [],
            begun = [];
        for (long next = log.StartOffset; next < end; next = chain[^1].EndOffset + 1)
        {
            while (later.TryPeek(out RemoteSegment? first) && first.StartOffset <= next)
                begun.Add(later.Dequeue());
            begun.RemoveAll(each => each.EndOffset < next);
            chain.Add(
                begun.MaxBy(Rank) ?? Missing(log, next, later.TryPeek(out RemoteSegment? after) ? Math.Min(end, after.StartOffset) : end)
            );
        }

        return chain;
    }

    // The newest copy: an older one of a compacted log may have values whose tombstones the newer ones no longer have.
    private static (bool IsTiered, int LeaderEpoch, int Sequence) Rank(RemoteSegment segment) =>
        BackupKeys.IsOwn(segment.Id) && BackupKeys.VersionOf(segment.Id) is var version
            ? (false, version.LeaderEpoch, version.Sequence)
            : (true, 0, 0);

    private static RemoteSegment Missing(SavedLog log, long from, long to) =>
        new()
        {
            Partition = log.Partition,
            Id = BackupKeys.OwnId(log.Version, from << 16),
            StartOffset = from,
            EndOffset = to - 1,
            MaxTimestampMs = log.SavedAtMs,
            SizeBytes = 1,
            Epochs = SavePlan.EpochsWithin(log.Epochs, from, to) is { IsEmpty: false } epochs ? epochs : [new SegmentEpoch(0, from)],
        };
}
