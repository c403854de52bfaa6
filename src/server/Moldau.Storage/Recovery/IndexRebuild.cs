using Moldau.Protocol.Batches;
using Moldau.Storage.Directories;
using Moldau.Storage.Files;
using Moldau.Storage.Indexes;
using Moldau.Storage.Inspection;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Recovery;

/// <summary>Rebuilds the indexes of a segment from its log file if they are missing or damaged.</summary>
internal static class IndexRebuild
{
    /// <summary>The problem of indexes when it is not known which of the two is wrong.</summary>
    public const string Misfit = "the offset index or the time index does not match the segment";

    /// <summary>What is done about a damaged index.</summary>
    public const string Remedy = "rebuilt from the log";

    /// <summary>Returns whether the failure of a write is due to a short or lost file of a segment, and says nothing about the disk.</summary>
    public static bool MayHelp(LogState log, IOException failure) =>
        failure is IndexException or EndOfStreamException
        || Path.GetExtension((failure as FileNotFoundException)?.FileName) is SegmentNames.OffsetIndex or SegmentNames.TimeIndex
        || (log.Partition != WellKnown.ClusterMetadata && IsLostLogFile(log, failure));

    /// <summary>Rebuilds the indexes of the active segment, for the metadata log synchronously: the quorum retries at once.</summary>
    public static void AfterFailedChange(LogState log)
    {
        if (log.Partition == WellKnown.ClusterMetadata)
            TryRebuild(log, log.Active, isForced: true);
        else
            Begin(log, log.Active, isForced: true);
    }

    /// <summary>
    /// Finds out why a search has failed in a segment: records the damage of its log file, or rebuilds its indexes. Blocking. Of several
    /// callers at a time, one does the work.
    /// </summary>
    public static void Examine(LogState log, LogSegment segment, IOException misfit)
    {
        DamagedRange[] known = segment.Damage;
        int rebuilds = segment.IndexRebuilds;
        lock (GateOf(log))
        {
            if (segment.Damage != known || segment.IndexRebuilds != rebuilds || SegmentInspection.Run(log, segment))
                return;
            if (misfit is IndexException or FileNotFoundException)
                Replace(log, segment, new FileDamage(segment.Offsets.File.Path, null, Misfit));
        }
    }

    /// <summary>
    /// Checks the indexes of a segment that was not used since the log was opened, and rebuilds them if they are damaged. Blocking.
    /// </summary>
    public static void Ensure(LogState log, LogSegment segment)
    {
        if (!Fits(segment))
            Heal(log, segment, new FileDamage(segment.Offsets.File.Path, null, Misfit));
    }

    /// <summary>Copies the offset and time index of a segment to the quarantine. Blocking.</summary>
    public static void Quarantine(LogState log, LogSegment segment)
    {
        FileHealing.Keep(log.Directory, log.Partition, segment.Offsets.File.Path);
        FileHealing.Keep(log.Directory, log.Partition, segment.Times.File.Path);
    }

    /// <summary>Returns whether the indexes of a segment match its log file. Reads a few kilobytes at most.</summary>
    public static bool Fits(LogSegment segment)
    {
        try
        {
            return segment.IndexesTrusted = segment.IndexesTrusted || segment.IndexesFit();
        }
        catch (IOException misfit) when (SegmentRead.IsMisfit(misfit))
        {
            // A file has gone or shrunk since the log was opened.
            return false;
        }
    }

    /// <summary>
    /// Rebuilds the indexes of a segment on the threads of the directory, for an operation that cannot wait for them and is retried.
    /// With <paramref name="isForced"/> the segment is inspected even if they seem to fit.
    /// </summary>
    public static void Begin(LogState log, LogSegment segment, bool isForced = false)
    {
        if (segment.IsRebuilding)
            return;
        segment.IsRebuilding = true;
        _ = log.Directory.RunBlocking(() =>
        {
            try
            {
                TryRebuild(log, segment, isForced);
            }
            finally
            {
                segment.IsRebuilding = false;
            }
        });
    }

    /// <summary>Does the work of <see cref="Begin"/> on this thread, and handles a failure as that of a read. Blocking.</summary>
    private static void TryRebuild(LogState log, LogSegment segment, bool isForced) =>
        GuardedReads.Run(
            log.Ticket.Owner,
            _ =>
            {
                if (isForced)
                    Rebuild(log, segment);
                else
                    Ensure(log, segment);
                return true;
            },
            false
        );

    /// <summary>
    /// Rebuilds the offset and time index of a segment that is not in use yet, up to the first batch with impossible offsets. Readers find
    /// that batch themselves.
    /// </summary>
    public static void Rebuild(LogSegment segment, int indexIntervalBytes)
    {
        segment.ResetIndexes();
        Fill(segment, segment, indexIntervalBytes);
        segment.HasFullIndexes = segment.Damage.Length == 0;
    }

    /// <summary>
    /// Rebuilds the indexes of a segment that is in use. Reads it whole, which takes seconds. Appends continue meanwhile, unless they need
    /// this index or the caller holds their lock already. Blocking.
    /// </summary>
    public static void Rebuild(LogState log, LogSegment segment) => Heal(log, segment, null);

    /// <summary>Rebuilds the indexes as <see cref="Rebuild(LogState, LogSegment)"/> does, and reports their damage.</summary>
    public static void Heal(LogState log, LogSegment segment, FileDamage? damage)
    {
        int rebuilds = segment.IndexRebuilds;
        lock (GateOf(log))
        {
            if (segment.IndexRebuilds != rebuilds)
                return;
            // First, because the old indexes may be the only evidence of records that are missing.
            SegmentInspection.Run(log, segment);
            Replace(log, segment, damage);
        }
    }

    // Indexes that do not fit a damaged segment are not damaged themselves.
    private static void Replace(LogState log, LogSegment segment, FileDamage? damage)
    {
        bool isToBlame = damage is not null && segment.Damage.Length == 0 && Array.IndexOf(log.Segments, segment) >= 0;
        if (isToBlame)
            Quarantine(log, segment);
        // Appends to the active segment would be missing in the new indexes.
        if (segment == log.Active)
        {
            lock (log.Gate)
                BuildAndSwap(log, segment);
        }
        else
        {
            BuildAndSwap(log, segment);
        }

        if (isToBlame)
            log.Directory.Report(new DamagedFile(damage!.Path, damage.Problem, true, Remedy));
    }

    // Without the folder, the volume may be gone.
    private static bool IsLostLogFile(LogState log, IOException failure) =>
        failure is FileNotFoundException { FileName: var path } && path == log.Active.Log.Path && log.Files.DirectoryExists(log.Folder);

    private static Lock GateOf(LogState log) => log.Gate.IsHeldByCurrentThread ? log.Gate : log.IndexGate;

    private static void BuildAndSwap(LogState log, LogSegment segment)
    {
        int truncations = log.Truncations;
        LogSegment? built = Build(log, segment);
        lock (log.Gate)
        {
            if (log.Truncations == truncations && Array.IndexOf(log.Segments, segment) >= 0)
            {
                segment.ReplaceIndexes(built);
                // A clean stop has to add the last entry of the active segment's time index.
                log.Touched = true;
            }
            else if (built is not null)
                Discard(log, built);
        }
    }

    // Builds the indexes with temporary names, which the next start would delete. Returns null if the log is damaged and the existing index
    // covers batches after the damage.
    private static LogSegment? Build(LogState log, LogSegment segment)
    {
        LogMessages.IndexRebuilt(log.Directory.Logger, log.Partition, segment.BaseOffset);
        string suffix = $".{log.Directory.Handles.IndexPages.NextFile()}{SegmentNames.Temporary}";
        var built = new LogSegment(log.Directory.Handles, log.Location, segment.BaseOffset, segment.CreatedMs, suffix);
        bool isUsable = false;
        try
        {
            built.ResetIndexes();
            bool isWhole = Fill(built, segment, log.Config.IndexIntervalBytes);
            if (segment != log.Active)
                built.FinishIndexes();
            built.Offsets.File.Persist();
            built.Times.File.Persist();
            isUsable = isWhole || !segment.IndexesTrusted;
            return isUsable ? built : null;
        }
        finally
        {
            if (!isUsable)
                Discard(log, built);
        }
    }

    private static void Discard(LogState log, LogSegment built)
    {
        log.Files.DeleteFile(built.Offsets.File.Path);
        log.Files.DeleteFile(built.Times.File.Path);
    }

    // Returns whether the whole log file was read.
    private static bool Fill(LogSegment indexes, LogSegment segment, int indexIntervalBytes)
    {
        if (segment.Size == 0)
            return true;
        using OpenFile file = segment.Log.Acquire();
        var walk = new BatchWalker(file, 0, segment.Size, stackalloc byte[Limits.WalkWindowBytes]);
        long last = segment.BaseOffset - 1;
        while (walk.MoveNext() && walk.Header.LastOffset > last && segment.Reaches(walk.Header.LastOffset))
        {
            last = walk.Header.LastOffset;
            indexes.Index(walk.Header, walk.Position, indexIntervalBytes);
        }

        return walk.State == BatchScan.End;
    }
}
