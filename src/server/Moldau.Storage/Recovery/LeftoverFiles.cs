using Moldau.Storage.Checkpoints;
using Moldau.Storage.Inspection;
using Moldau.Storage.Journaling;
using Moldau.Storage.Logs;
using Moldau.Storage.Manifests;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Recovery;

/// <summary>
/// Resolves files that an interrupted cleaning or deletion left in the folder of a log. <c>.cleaned</c> files are incomplete and are
/// deleted. <c>.swap</c> files are complete and replace the segments that they were made from. <c>.deleted</c> files are deleted after the
/// delay of the topic, which is not known yet. Indexes without a log file are deleted, and so are the mark of a move that has ended
/// and those of journals that may still exist.
/// </summary>
internal static class LeftoverFiles
{
    /// <summary>
    /// Resolves the files before the segments are opened. Returns the names in the folder in ordinal order. Those of log files, their indexes
    /// and snapshots are current; others may have been deleted.
    /// </summary>
    public static IReadOnlyList<string> Clear(LogState log, IReadOnlyList<string> names, in LogCheckpoints checkpoints)
    {
        // The mark of a journal is named like the file of a cleaning.
        bool swaps = names.Any(static name => !IsStray(name) && (IsSwap(name) || IsCleaned(name))),
            strays = names.Any(IsStray);
        log.Recovery.RemovedFiles.AddRange(names.Where(IsDeleted));

        if (names.Contains(MarkerFile.MoveComplete.Name))
        {
            MarkerFile.MoveComplete.Remove(log.Files, log.Folder);
            log.Flush.HasNewNames = true;
        }

        // Resolving a cleaning would take the mark for one of its files.
        string? kept = strays && !swaps ? log.Mark.KeepIfVoid(log, names) : null;
        if (strays)
            RemoveWhere(log, names, name => IsStray(name) && name != kept);
        if (swaps)
        {
            FinishCleaning(log, names);
            names = log.Files.ListFiles(log.Folder);
        }

        if (ManifestCheck.Reconcile(log, names, log.Damage.Opening!.Recorded))
            names = log.Files.ListFiles(log.Folder);
        if (Adoption.ReplaceLostFiles(log, names, checkpoints, wasCleaning: swaps))
            names = log.Files.ListFiles(log.Folder);
        RemoveOrphans(log, names);
        return names;
    }

    private static bool IsStray(string name) =>
        name.EndsWith(SegmentNames.Temporary, StringComparison.Ordinal) || JournalMark.HasName(name);

    private static bool IsSwap(string name) => name.EndsWith(SegmentNames.Swap, StringComparison.Ordinal);

    private static bool IsCleaned(string name) => name.EndsWith(SegmentNames.Cleaned, StringComparison.Ordinal);

    public static bool IsDeleted(string name) => name.EndsWith(SegmentNames.Deleted, StringComparison.Ordinal);

    private static void FinishCleaning(LogState log, IReadOnlyList<string> names)
    {
        RemoveUnfinished(log, names);
        string[] swaps = [.. log.Files.ListFiles(log.Folder).Where(IsSwap)];
        if (swaps.Length == 0)
            return;
        (long first, long end) = Range(log, swaps);
        // A swap that was given up for lack of resources may have left its names after all.
        if (log.Damage.Opening!.Recorded.Segments.Any(segment => segment.BaseOffset >= first && segment.BaseOffset < end))
        {
            log.Manifest.Clear();
            log.Damage.Opening.Recorded = Manifest.None;
        }

        RemoveWhere(log, names, name =>
            !IsSwap(name) && !IsDeleted(name) && SegmentNames.TryParse(name, out long offset, out _) && offset >= first && offset < end
        );
        foreach (string name in swaps)
            log.Files.Rename(Path.Join(log.Folder, name), Path.Join(log.Folder, name[..^SegmentNames.Swap.Length]));
        log.Flush.HasNewNames = true;
    }

    // Swap files at or above an offset with a .cleaned file belong to an unfinished cleaning. They go first: without that file, the next
    // start would take those that a crash has left for complete.
    private static void RemoveUnfinished(LogState log, IReadOnlyList<string> names)
    {
        if (names.Where(IsCleaned).Min(DataFileNames.BaseOffset) is { } unfinished)
        {
            RemoveWhere(log, names, name => IsSwap(name) && DataFileNames.BaseOffset(name) >= unfinished);
            // An earlier start may have removed them without a flush.
            log.Files.FlushDirectory(log.Folder);
        }

        RemoveWhere(log, names, IsCleaned);
    }

    // Returns the range of offsets that the swapped segments replace.
    private static (long First, long End) Range(LogState log, string[] swaps)
    {
        long first = long.MaxValue,
            end = long.MinValue;
        foreach (long offset in SegmentNames.OffsetsIn(swaps, SegmentNames.Log + SegmentNames.Swap))
        {
            string path = SegmentNames.PathIn(log.Folder, offset, SegmentNames.Log + SegmentNames.Swap);
            first = Math.Min(first, offset);
            // At least one offset, even for an empty segment, so that the files of the old ones are deleted.
            end = Math.Max(end, Math.Max(SegmentChecksum.Read(log.Files, path, offset).EndOffset, offset + 1));
        }

        return (first, end);
    }

    private static void RemoveOrphans(LogState log, IReadOnlyList<string> names)
    {
        HashSet<long> logs = [.. SegmentNames.OffsetsIn(names, SegmentNames.Log)];
        RemoveWhere(log, names, name =>
            SegmentNames.TryParse(name, out long offset, out ReadOnlySpan<char> suffix)
            && !logs.Contains(offset)
            && suffix is SegmentNames.OffsetIndex or SegmentNames.TimeIndex or SegmentNames.TransactionIndex
        );
    }

    private static void RemoveWhere(LogState log, IReadOnlyList<string> names, Predicate<string> rule)
    {
        foreach (string name in names)
        {
            if (rule(name))
                log.Files.DeleteFile(Path.Join(log.Folder, name));
        }
    }
}
