using Moldau.Storage.Directories;
using Moldau.Storage.Files;
using Moldau.Storage.Indexes;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Recovery;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Manifests;

/// <summary>Specifies what a gap between two segments is after a crash.</summary>
internal enum CrashGap
{
    /// <summary>Compaction or retention has removed the records.</summary>
    Removed,

    /// <summary>The records were durable.</summary>
    Lost,

    /// <summary>The records were never flushed, and the log ends before them.</summary>
    Unflushed,
}

/// <summary>
/// Infers what the <see cref="Manifest"/> does not record, for the active segment and for segments of another program: whether a log file is
/// lost, and whether a gap of offsets is compaction. The configuration does not decide the latter: a topic may have been compacted once, and
/// a follower copies the gaps of its leader.
/// </summary>
internal static class Adoption
{
    /// <summary>
    /// Creates empty log files for those that are gone although nothing has removed them. The evidence is a time index without its log file,
    /// and the leader epochs. Returns whether there were any. Blocking.
    /// </summary>
    public static bool ReplaceLostFiles(LogState log, IReadOnlyList<string> names, in LogCheckpoints checkpoints, bool wasCleaning)
    {
        if (log.Partition == WellKnown.ClusterMetadata)
            return false;
        Manifest recorded = log.Damage.Opening!.Recorded;
        List<long> logs = SegmentNames.OffsetsIn(names, SegmentNames.Log);
        long first = logs.FirstOrDefault();
        // Nothing may prove that the first segments were flushed, and their loss would still move the log start.
        long end = Math.Max(checkpoints.ProvenEnd, first);
        List<long> lost =
        [
            .. from offset in SegmentNames.OffsetsIn(names, SegmentNames.TimeIndex).Except(logs)
            where offset >= recorded.First && offset < end && !WasRemoved(names, offset, wasCleaning) && IsLost(log, logs, offset)
            where !recorded.Segments.Any(each => each.BaseOffset < offset && offset < each.NextOffset)
            select offset,
        ];

        // Retention renames the files of a segment one by one, and a crash may keep any of these renames.
        if (lost is [var orphan, ..] && orphan < first && !checkpoints.Clean)
            log.Damage.Opening.DoubtfulStart = orphan;
        else if (lost.Count == 0 && recorded.First < 0 && EpochsBegin(log, checkpoints) is { } begin && begin < first)
            lost.Add(log.Damage.Opening.DoubtfulStart = begin);
        lost.ForEach(offset => ManifestCheck.CreateEmpty(log, offset));
        return lost.Count > 0;
    }

    /// <summary>Returns what a gap at the end of a segment is; null if it is compaction. Blocking.</summary>
    public static DamageKind? JudgeGap(LogState log, LogSegment segment, long from, long to) =>
        IsIndexed(segment, from, to) || WasEmptied(log, segment) ? DamageKind.Missing
        // The configuration of a log that is being opened is not known yet.
        : log.Damage.Opening is not null || segment == log.Active || MayBeCompacted(log, from) ? null
        : DamageKind.Gap;

    /// <summary>Returns what a gap after a segment is that recovery has read. Blocking.</summary>
    /// <param name="log">The log.</param>
    /// <param name="segment">The segment.</param>
    /// <param name="end">The offset after its last batch.</param>
    /// <param name="indexed">Its <see cref="IndexedEnd"/> before the recovery.</param>
    /// <param name="proven">The offset that the log is known to have reached.</param>
    /// <param name="recoveryPoint">The offset below which all was durable.</param>
    public static CrashGap JudgeGapAfterCrash(LogState log, LogSegment segment, long end, long indexed, long proven, long recoveryPoint)
    {
        long next = log.NextOffsetOf(segment);
        if (end >= proven && segment.Size == 0 && IsBeforeFirstFile(log, segment))
            return CrashGap.Removed;
        // Segments that Kafka has left after a crash, with preallocated indexes, may have gaps from cleaning.
        bool mayBeCleaned =
            end < recoveryPoint
            || next <= log.CleanedTo
            || log.Active.Offsets.HasPreallocatedTail
            || (recoveryPoint == 0 && ShowsCompaction(log));
        return end < proven && (!mayBeCleaned || (end < indexed && indexed <= next)) ? CrashGap.Lost
            : mayBeCleaned ? CrashGap.Removed
            : CrashGap.Unflushed;
    }

    /// <summary>Returns the offset after the last one that the time index names, or -1. Recovery rebuilds the index.</summary>
    public static long IndexedEnd(LogSegment segment) => segment.Times.Last is { TimestampMs: > 0 } last ? last.Offset + 1 : -1;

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
            if (segment.Verified.IsEndSeen || segment.Checksum is not null)
                continue;
            if (!mayWait)
                throw new ColdReadException();
            long last = segments[i + 1].BaseOffset - 1;
            if (segment.FindIfIntact(last) is null && !MayBeCompacted(log, last))
                SegmentInspection.Run(log, segment);
            segment.Verified.IsEndSeen = true;
        }
    }

    /// <summary>Returns whether compaction may have removed records at an offset. May read all batch headers of the log.</summary>
    public static bool MayBeCompacted(LogState log, long offset) => log.Config.Compact || offset < log.CleanedTo || ShowsCompaction(log);

    /// <summary>Returns whether offsets are missing within a segment: a leader assigns consecutive ones. May read all batch headers.</summary>
    public static bool ShowsCompaction(LogState log) =>
        log.Damage.WasCompacted = log.Damage.WasCompacted || Array.Exists(log.Segments, segment => ShowsCompaction(log, segment));

    // Such a segment stands in for one that retention may have removed, so that the segments after it are no torn tail.
    private static bool IsBeforeFirstFile(LogState log, LogSegment segment) =>
        log.Damage.Opening is { DoubtfulStart: >= 0 } && log.Segments.TakeWhile(each => each != segment).All(static each => each.Size == 0);

    // The time index of a segment without records has no bytes, so even a part of an entry shows that there were some.
    private static bool WasEmptied(LogState log, LogSegment segment) =>
        segment.Size == 0 && !segment.Times.File.IsConsistent && log.Files.FileExists(segment.Times.File.Path);

    // Returns whether the last entry of an index names an offset in a range.
    private static bool IsIndexed(LogSegment segment, long from, long to)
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
        using OpenFile file = segment.Log.Acquire();
        // Validated, so that a damaged header is no evidence.
        using var batches = new SegmentValidator(file, SegmentInspection.PlainBoundsOf(log, segment));
        var walk = new BatchWalker(file, 0, segment.Size, stackalloc byte[Limits.WalkWindowBytes]);
        bool hasGap = false;
        for (long next = segment.BaseOffset; !hasGap && walk.MoveNext(); next = walk.Header.LastOffset + 1)
            hasGap = walk.Header.BaseOffset > next || GapBatch.IsCompacted(walk.Header);
        while (hasGap && batches.EndPosition <= walk.Position && batches.MoveNext())
            hasGap = batches.Damage is null;
        return hasGap;
    }

    // After a clean stop the epochs begin with the log. After a crash they may be older than the last retention.
    private static long? EpochsBegin(LogState log, in LogCheckpoints checkpoints) =>
        checkpoints.Clean && !log.Config.IsTiered && log.Epochs.Entries is [var first, ..]
            ? Math.Max(first.StartOffset, log.LogStartOffset)
            : null;

    // A removed log file that has a removed time index beside it is that of a predecessor, which the cleaner or a repair has replaced.
    private static bool WasRemoved(IReadOnlyList<string> names, long offset, bool wasCleaning) =>
        names.Contains(SegmentNames.File(offset, SegmentNames.Log + SegmentNames.Deleted))
        && (wasCleaning || !names.Contains(SegmentNames.File(offset, SegmentNames.TimeIndex + SegmentNames.Deleted)));

    // The time index of a segment with records has an entry. The cleaner merges segments into the first one of their group.
    private static bool IsLost(LogState log, List<long> logs, long offset)
    {
        int after = ~logs.BinarySearch(offset);
        long next = after < logs.Count ? logs[after] : long.MaxValue;
        var segment = new LogSegment(log.Directory.Handles, log.Location, offset, 0);
        // The entry may be damaged too, or compaction has left none. Before the first log file, no other segment can have the offsets.
        bool wasFirst = after == 0 && logs.Count > 0 && (offset < log.CleanedTo || log.Files.FileLength(segment.Times.File.Path) > 0);
        return (wasFirst ? next > log.LogStartOffset : IsIndexed(segment, Math.Max(offset, log.LogStartOffset), next))
            && (after == 0 || ManifestCheck.ChecksumOf(log, logs[after - 1]).EndOffset <= offset);
    }
}
