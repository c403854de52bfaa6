using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Manifests;

/// <summary>Compares the folder of a log that is being opened with its <see cref="Manifest"/>. Blocking.</summary>
internal static class ManifestCheck
{
    /// <summary>Forgets the segments in a folder that another program has run on, durably. The log is not open.</summary>
    public static void Discard(IFileSystem files, string folder)
    {
        IReadOnlyList<string> names = files.ListFiles(folder);
        EarlierMarks.RemoveLists(files, folder, names);
        if (ManifestFile.TopicIdIn(names) is { } id && !ManifestFile.IsEmpty(files, ManifestFile.PathOf(folder, id)))
            ManifestFile.Clear(files, folder, id);
    }

    /// <summary>Returns what is recorded about a log, and gives it its topic id, its start and the offset up to which it is compacted.</summary>
    public static Manifest Read(LogState log, IReadOnlyList<string> names, bool isClean)
    {
        log.TopicId = ManifestFile.TopicIdIn(names) ?? Uuid.Zero;
        Manifest recorded = log.Manifest.Load();
        List<long> logs = SegmentNames.OffsetsIn(names, SegmentNames.Log);
        if (names.Any(EarlierMarks.HasName))
            recorded = EarlierMarks.Read(log, names, logs, isClean);
        else if (recorded.First > 0 && logs is [var lowest, ..] && lowest < recorded.First && !logs.Contains(recorded.First))
            recorded = Outdated(log, $"the log begins at offset {lowest}, and has no segment {recorded.First}");
        else if (recorded.First >= 0)
        {
            // The checkpoints may be older, or those of the directory from which the folder was moved by hand.
            if (recorded.LogStart > log.LogStartOffset && recorded.LogStart != recorded.First)
                log.Directory.LogStartsChanged = true;
            if (recorded.LogStart >= log.LogStartOffset)
                (log.LogStartOffset, log.StartEpoch) = (recorded.LogStart, recorded.StartEpoch);
            long cleanedTo = log.CleanedTo;
            log.CleanedTo = cleanedTo < 0 ? recorded.CleanedTo : Math.Min(cleanedTo, recorded.CleanedTo);
            log.IsWhollyDirty = cleanedTo < 0 && recorded.CleanedTo >= 0;
            // The cleaner writes its checkpoint last.
            if (cleanedTo > recorded.CleanedTo)
            {
                log.CleanedTo = Math.Max(0, log.CleanedTo);
                RecordedSegment[] suspects = [.. Suspects(log, recorded, logs, cleanedTo)];
                recorded = Outdated(log, $"the log was compacted to offset {cleanedTo} since") with { Segments = suspects };
            }
        }

        log.Manifest.Continue(recorded);
        return recorded;
    }

    /// <summary>
    /// Removes the log files that a manifest excludes, and creates empty ones for those that are lost, which then count as damaged. Returns
    /// whether there were any.
    /// </summary>
    public static bool Reconcile(LogState log, IReadOnlyList<string> names, Manifest recorded)
    {
        List<long> logs = SegmentNames.OffsetsIn(names, SegmentNames.Log);
        // Retention was interrupted. A power cut may have undone any of its renames.
        List<long> removed = logs.FindAll(offset => offset < recorded.First);
        removed.ForEach(offset => log.Files.DeleteFile(PathOf(log, offset)));
        if (removed.Count > 0)
            LogMessages.RemovalCompleted(log.Directory.Logger, log.Partition, removed.Count, recorded.First);
        foreach (RecordedSegment segment in recorded.Segments)
        {
            int at = logs.BinarySearch(segment.BaseOffset);
            while (at >= 0 && ++at < logs.Count && logs[at] < segment.NextOffset && IsAsRecorded(log, segment))
            {
                removed.Add(logs[at]);
                RemoveMerged(log, PathOf(log, logs[at]));
            }
        }

        long[] ends = [recorded.First, recorded.End > 0 ? recorded.End : -1];
        long[] lost = [.. recorded.Segments.Select(static each => each.BaseOffset).Union(ends).Except([-1, .. logs])];
        // Without a size, nothing proves that the first segment had records.
        if (
            lost.Contains(recorded.First)
            && recorded.First < recorded.End
            && recorded.Segments.All(each => each.BaseOffset > recorded.First)
        )
            log.Damage.Opening!.DoubtfulStart = recorded.First;
        Array.ForEach(lost, offset => CreateEmpty(log, offset));
        return removed.Count > 0 || lost.Length > 0;
    }

    /// <summary>Gives the closed segments the sizes and checksums that they should have.</summary>
    public static void Assign(LogState log, Manifest recorded)
    {
        LogSegment[] segments = log.Segments;
        foreach (RecordedSegment expected in recorded.Segments)
        {
            int at = LogState.Floor(segments, expected.BaseOffset);
            (segments[at].RecordedSize, segments[at].Checksum) = (expected.Size, expected.Checksum);
            segments[at].IsUnconfirmed = expected.Checksum is not null;
            // These files have come back together with the segment that preceded them.
            while (++at < segments.Length && segments[at].BaseOffset < expected.NextOffset)
                segments[at].RecordedSize = 0;
        }
    }

    /// <summary>
    /// Returns whether a segment has its recorded size and, if it is compacted, its last batch: with a fixed set of keys, each version of
    /// the first segment may have the same size.
    /// </summary>
    public static bool Matches(LogState log, LogSegment segment)
    {
        if (segment.Size != (segment.RecordedSize ?? segment.Size))
            return false;
        if (segment is not { IsUnconfirmed: true, Size: > 0, Checksum.EndOffset: var end } || segment.BaseOffset >= log.CleanedTo)
            return true;
        return segment.FindIfIntact(end - 1) is { } last && (last.LastOffset + 1, last.End) == (end, segment.Size);
    }

    /// <summary>Records the log as it was opened, and removes what that replaces. Called when its damage is known.</summary>
    public static void Finish(LogState log, IReadOnlyList<string> names, bool isForeign)
    {
        string own = Path.GetFileName(ManifestFile.PathOf(log.Folder, log.TopicId));
        try
        {
            if (log.Manifest.IsKept && !names.Contains(own))
            {
                ManifestFile.Create(log.Files, log.Folder, log.TopicId);
                // Flushed only if it replaces a lost one: an adoption or an upgrade creates one for every log.
                if (!isForeign && !names.Any(EarlierMarks.HasName))
                    log.Files.FlushDirectory(log.Folder);
            }
            // Beside that of another topic, it was not read.
            else if (log.Manifest.IsKept && ManifestFile.TopicIdIn(names) is null)
                log.Manifest.Rewrite();
        }
        catch (DiskException shortage) when (log.Directory.StaysOnlineAfter(shortage))
        {
            // The scrubber tries again.
        }

        log.Manifest.SaveOrClear();
        EarlierMarks.RemoveLists(log.Files, log.Folder, names);
        foreach (string name in log.Manifest.IsKept ? names : [])
        {
            if (name != own && (EarlierMarks.HasName(name) || name.StartsWith(ManifestFile.Prefix, StringComparison.Ordinal)))
                log.Files.DeleteFile(Path.Join(log.Folder, name));
        }
    }

    /// <summary>Creates the file that stands for a lost segment.</summary>
    public static void CreateEmpty(LogState log, long offset)
    {
        log.Files.Open(PathOf(log, offset), FileOpen.CreateEmpty).Dispose();
        log.Flush.HasNewNames = log.Touched = true;
    }

    /// <summary>Returns the checksum of the batches in the log file with a base offset.</summary>
    public static SegmentChecksum ChecksumOf(LogState log, long offset) => SegmentChecksum.Read(log.Files, PathOf(log, offset), offset);

    private static Manifest Outdated(LogState log, string evidence)
    {
        LogMessages.ManifestOutdated(log.Directory.Logger, log.Partition, evidence);
        return Manifest.None;
    }

    // A segment that still is what an outdated manifest says may have come back with it, and so may the one that was active then. Nothing
    // tells it from one that the cleaner has left unchanged. With a size of 0 it counts as damaged, also at the next start.
    private static IEnumerable<RecordedSegment> Suspects(LogState log, Manifest outdated, List<long> logs, long cleanedTo)
    {
        // The folder has to confirm the checkpoint, which may be that of an earlier log of this name, or of a pass that a crash has ended.
        bool isConfirmed =
            logs.Contains(cleanedTo) && (outdated.End < cleanedTo || outdated.Segments.Any(each => !logs.Contains(each.NextOffset)));
        foreach (RecordedSegment segment in outdated.Segments.Where(each => each.BaseOffset < cleanedTo && logs.Contains(each.BaseOffset)))
        {
            bool isSuspect = isConfirmed && segment.Size > 0 && IsUnchanged(log, segment);
            if (isSuspect || segment.Size == 0)
                yield return segment with
                {
                    Size = 0,
                    Checksum = null,
                };
            if (isSuspect && segment.NextOffset == outdated.End && outdated.End < cleanedTo && logs.Contains(outdated.End))
                yield return new RecordedSegment(outdated.End, outdated.End + 1, 0, null);
        }
    }

    private static bool IsUnchanged(LogState log, RecordedSegment segment) =>
        IsAsRecorded(log, segment) && (segment.Checksum is null || ChecksumOf(log, segment.BaseOffset) == segment.Checksum);

    // Not by FileHealing, which reads a whole file into memory.
    private static void RemoveMerged(LogState log, string path)
    {
        using (IFile file = log.Files.Open(path, FileOpen.Read))
        {
            var bytes = new FileRegion(file, 0, (int)Math.Min(file.Length, int.MaxValue));
            log.Directory.Quarantine.Keep(log.Partition, Path.GetFileName(path), bytes);
        }

        log.Files.DeleteFile(path);
        log.Directory.Report(new DamagedFile(path, "a later segment has replaced it", true, "removed"));
    }

    private static bool IsAsRecorded(LogState log, RecordedSegment segment) =>
        log.Files.FileLength(PathOf(log, segment.BaseOffset)) == segment.Size;

    private static string PathOf(LogState log, long offset) => SegmentNames.PathIn(log.Folder, offset, SegmentNames.Log);
}
