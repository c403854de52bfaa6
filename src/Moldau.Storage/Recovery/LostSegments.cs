using Moldau.Storage.Directories;
using Moldau.Storage.Files;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Recovery;

/// <summary>
/// Finds log files that are gone although nothing has removed them, and creates empty ones in their place, which then count as damaged.
/// Otherwise the loss of the first segment would pass for retention, and the other replicas would follow the new log start. The evidence is
/// a time index without its log file, the <see cref="SegmentList"/>, the damage that the last run knew, and the leader epochs.
/// </summary>
internal static class LostSegments
{
    /// <summary>Creates the files before the segments are opened. Returns whether there were any. Blocking.</summary>
    public static bool Replace(LogState log, IReadOnlyList<string> names, in LogCheckpoints checkpoints, bool wasCleaning)
    {
        if (log.Partition == WellKnown.ClusterMetadata)
            return false;
        List<long> logs = OffsetsOf(names, SegmentNames.Log);
        bool isLastLost = ReplaceLast(log, logs);
        long first = logs.FirstOrDefault(),
            start = checkpoints.LogStartOffset;
        // Nothing may prove that the first segments were flushed, and their loss would still move the log start.
        long end = Math.Max(checkpoints.ProvenEnd, first);
        HashSet<long> listed = Listed(log, names, first, checkpoints.Clean);
        List<long> lost =
        [
            .. from offset in OffsetsOf(names, SegmentNames.TimeIndex).Union(listed).Except(logs)
            where
                (offset < end || listed.Contains(offset))
                && !WasRemoved(names, offset, wasCleaning)
                && IsLost(log, logs, offset, start, listed.Contains(offset))
            orderby offset
            select offset,
        ];

        // Retention renames the files of a segment one by one, and a crash may keep any of these renames.
        if (lost is [var orphan, ..] && orphan < first && !checkpoints.Clean && !listed.Contains(orphan))
            log.Damage.Opening!.DoubtfulStart = orphan;
        else if (
            lost.Count == 0
            && ((long?[])[DamageBegin(log, names, first, checkpoints), EpochsBegin(log, checkpoints)]).Min() is { } begin
            && begin < first
        )
            lost.Add(log.Damage.Opening!.DoubtfulStart = begin);
        lost.ForEach(offset => Create(log, offset));
        return isLastLost || lost.Count > 0;
    }

    /// <summary>Returns the offset below which the list of segments proves that the log was flushed.</summary>
    public static long ListedEnd(LogState log, IReadOnlyList<string> names) =>
        Math.Max(
            log.Damage.Opening!.ListedEpochs.End,
            log.Damage.Opening.Listed.Keys.DefaultIfEmpty(-1).Max() is >= 0 and var last
                ? OffsetsOf(names, SegmentNames.Log).FirstOrDefault(offset => offset > last, last + 1)
                : 0
        );

    /// <summary>Returns the offset after the last batch in a log file; its base offset if it has none.</summary>
    public static long NextOffset(LogState log, string name, long offset)
    {
        using IFile file = log.Files.Open(Path.Join(log.Folder, name), FileOpen.Read);
        var walk = new BatchWalker(file, 0, checked((int)file.Length), stackalloc byte[Limits.WalkWindowBytes]);
        while (walk.MoveNext())
            offset = walk.Header.LastOffset + 1;
        return offset;
    }

    // The segment that was active when the list was written.
    private static bool ReplaceLast(LogState log, List<long> logs)
    {
        long next = log.Damage.Opening!.ListedEpochs.End;
        if (next == 0 || logs.Exists(offset => offset >= next))
            return false;
        logs.Add(next);
        Create(log, next);
        return true;
    }

    private static void Create(LogState log, long offset)
    {
        log.Files.Open(Path.Join(log.Folder, SegmentNames.File(offset, SegmentNames.Log)), FileOpen.CreateEmpty).Dispose();
        log.Flush.HasNewNames = log.Touched = true;
    }

    // A crash may come between retention and the update of the list, and then leaves the renamed files. The cleaner leaves such files too,
    // but the list has their successors.
    private static HashSet<long> Listed(LogState log, IReadOnlyList<string> names, long first, bool isClean)
    {
        Dictionary<long, int> sizes = log.Damage.Opening!.Listed;
        const string Renamed = SegmentNames.Log + SegmentNames.Deleted;
        long last = sizes.Keys.DefaultIfEmpty(-1).Max(),
            removed = isClean ? -1 : OffsetsOf(names, Renamed).LastOrDefault(each => each < first && !WasReplaced(each), -1);
        return [.. sizes.Keys.Where(offset => offset > removed)];

        bool WasReplaced(long offset) =>
            offset <= last
            && log.Files.FileLength(Path.Join(log.Folder, SegmentNames.File(offset, Renamed))) != sizes.GetValueOrDefault(offset);
    }

    // The empty file that stands for a lost first segment has no other evidence if it is lost in turn.
    private static long? DamageBegin(LogState log, IReadOnlyList<string> names, long first, LogCheckpoints checkpoints) =>
        !checkpoints.IsForeign
        && log.Damage.Opening!.Remembered.FirstOrDefault(range => range.From < first && range.To > checkpoints.LogStartOffset) is { } known
        && !OffsetsOf(names, SegmentNames.Log + SegmentNames.Deleted).Exists(removed => removed == known.From)
            ? Math.Max(known.From, checkpoints.LogStartOffset)
            : null;

    // After a clean stop the epochs begin with the log. After a crash they may be older than the last retention.
    private static long? EpochsBegin(LogState log, in LogCheckpoints checkpoints) =>
        checkpoints.Clean && !log.Config.IsTiered && log.Epochs.Entries is [var first, ..]
            ? Math.Max(first.StartOffset, checkpoints.LogStartOffset)
            : null;

    // A removed log file that has a removed time index beside it is that of a predecessor, which the cleaner or a repair has replaced.
    private static bool WasRemoved(IReadOnlyList<string> names, long offset, bool wasCleaning) =>
        names.Contains(SegmentNames.File(offset, SegmentNames.Log + SegmentNames.Deleted))
        && (wasCleaning || !names.Contains(SegmentNames.File(offset, SegmentNames.TimeIndex + SegmentNames.Deleted)));

    // The time index of a segment with records has an entry. The cleaner merges segments into the first one of their group.
    private static bool IsLost(LogState log, List<long> logs, long offset, long start, bool isListed)
    {
        int after = ~logs.BinarySearch(offset);
        long next = after < logs.Count ? logs[after] : long.MaxValue;
        var segment = new LogSegment(log.Directory.Handles, log.Folder, offset, 0);
        // The entry may be damaged too. Before the first log file, no other segment can have the records.
        bool hadRecords = isListed || (after == 0 && logs.Count > 0 && log.Files.FileLength(segment.Times.File.Path) > 0);
        return (hadRecords ? next > start : OffsetGaps.IsIndexed(segment, Math.Max(offset, start), next))
            && (after == 0 || isListed || NextOffset(log, SegmentNames.File(logs[after - 1], SegmentNames.Log), logs[after - 1]) <= offset);
    }

    private static List<long> OffsetsOf(IReadOnlyList<string> names, string kind)
    {
        List<long> offsets = [];
        foreach (string name in names)
        {
            if (SegmentNames.TryParse(name, out long offset, out ReadOnlySpan<char> suffix) && suffix.SequenceEqual(kind))
                offsets.Add(offset);
        }

        return offsets;
    }
}
