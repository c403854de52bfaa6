using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Epochs;
using Moldau.Storage.Files;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Logs;

/// <summary>Specifies what to flush.</summary>
internal enum FlushScope
{
    /// <summary>Closed segments.</summary>
    Rolled,

    /// <summary>Only the mark of the journal, which then takes the rest.</summary>
    Mark,

    /// <summary>Everything.</summary>
    All,
}

/// <summary>Represents the records that a log had at some time, which are all that a later flush has to cover.</summary>
internal readonly record struct LogPrefix(LogMark End, int Revision)
{
    /// <summary>Returns the present records of a log.</summary>
    public static LogPrefix Of(LogState log)
    {
        lock (log.Gate)
            return new(log.End, log.Revision);
    }
}

/// <summary>
/// Flushes a log. The files to flush are collected under the lock, flushed without it while appends continue, and then the flushed offset
/// is raised. Files are flushed in the order of the log, so the flushed part is always a prefix.
/// </summary>
internal static class LogFlush
{
    /// <summary>Requests a flush, through the journal if that suffices. Never blocks.</summary>
    public static void Request(LogState log, FlushScope scope)
    {
        if (scope == FlushScope.All)
            log.Directory.Journal.Request(log);
        else
            log.Directory.Commits.Request(log.Ticket, scope);
    }

    /// <summary>Flushes a log. Blocking. The group commit notifies the appends that wait for the flushed offset.</summary>
    /// <param name="log">The log.</param>
    /// <param name="scope">The segments.</param>
    /// <param name="prefix">The records that suffice if nothing else of the log has changed; null for all.</param>
    /// <exception cref="IOException">The flush failed. What it covered may be lost.</exception>
    public static void Run(LogState log, FlushScope scope, LogPrefix? prefix = null)
    {
        // A caller that holds the lock is about to change the log.
        bool isOnlyFlush = !log.Flush.Gate.IsHeldByCurrentThread;
        // One flush at a time: a second one would find nothing to flush and return before the first is done.
        lock (log.Flush.Gate)
        {
            try
            {
                for (int attempt = 0; attempt < Limits.FlushRetries && !TryRun(log, scope, prefix, isOnlyFlush); attempt++) { }

                log.Manifest.Update();
            }
            catch (IOException) when (log.Closed)
            {
                // The log was deleted meanwhile, and no append waits for it.
            }
            finally
            {
                lock (log.Gate)
                    log.Flush.AllowsEntries = false;
            }
        }
    }

    /// <summary>
    /// Flushes a log whose entries in the journal are about to become void. Blocking. A flush skips a segment that retention removes
    /// meanwhile, and a power cut must not bring that one back without its last records: the removal is flushed too.
    /// </summary>
    /// <exception cref="IOException">The flush failed.</exception>
    public static void RunForJournal(LogState log, LogPrefix? prefix = null)
    {
        Run(log, FlushScope.All, prefix);
        if (log.Flush.HasNewRemovals)
            Run(log, FlushScope.All);
    }

    private static bool TryRun(LogState log, FlushScope scope, LogPrefix? prefix, bool isOnlyFlush)
    {
        // Indexes are flushed through new descriptors, which would know nothing of the failure.
        if (log.Flush.Failure is { } earlier)
            throw new DiskException(DiskFailure.Flush, earlier.Path, earlier.Message, earlier);
        Plan? plan;
        lock (log.Gate)
        {
            if ((plan = Collect(log, scope, isOnlyFlush)) is null)
                return true;
            if (prefix is { } enough && Shorten(log, plan, enough) is { } shorter)
                plan = shorter;
            else
                log.Flush.UnflushedSinceMs = -1;
        }

        try
        {
            Execute(log, plan);
        }
        catch (IOException failure)
        {
            if (failure is DiskException { Failure: DiskFailure.Flush } lost)
                log.Flush.Failure = lost;
            Restore(log, plan);
            throw;
        }

        return TryFinish(log, plan, isOnlyFlush);
    }

    private static void Execute(LogState log, Plan plan)
    {
        BeginSmallWrites(log, plan);
        // Before the records: without it nobody knows to which topic they belong.
        if (plan.TopicId)
            PartitionMetadataFile.Flush(log.Files, log.Folder);
        foreach (SegmentPlan step in plan.Segments)
        {
            Flush(step);
            log.Directory.Io.Progressed();
        }

        foreach (long snapshot in plan.Snapshots)
            log.Files.FlushIfPresent(log.Recovery.SnapshotPath(snapshot));
        // Not part of the plan: this flush may just have created the file of a transaction index.
        List<SegmentPlan> created = plan.Segments.FindAll(static step => step.Segment.Transactions.NameUnflushed);
        // Writing the epochs ends with a flush of the folder.
        if (plan.Epochs is { } epochs)
        {
            log.Directory.Journal.BeforeEpochsAreWritten(log);
            LeaderEpochCheckpointFile.Write(log.Files, log.Folder, epochs);
        }
        else if (plan.Names || created.Count > 0)
            log.Files.FlushDirectory(log.Folder);
        foreach (SegmentPlan step in created)
            step.Segment.Transactions.NameUnflushed = false;
        if (plan.Names)
            log.Directory.FlushNames();
    }

    // The commit of the file system for the first segment then covers these files, each of which would otherwise wait for one of its own.
    private static void BeginSmallWrites(LogState log, Plan plan)
    {
        foreach (SegmentPlan step in plan.Segments)
        {
            if (!step.Indexes)
                continue;
            log.Files.WriteBackIfPresent(step.Segment.Offsets.File.Path, waits: false);
            log.Files.WriteBackIfPresent(step.Segment.Times.File.Path, waits: false);
        }

        foreach (long snapshot in plan.Snapshots)
            log.Files.WriteBackIfPresent(log.Recovery.SnapshotPath(snapshot), waits: false);
    }

    // Called with the lock held.
    private static Plan? Collect(LogState log, FlushScope scope, bool isOnlyFlush)
    {
        if (log.Closed)
            return null;
        log.Flush.AllowsEntries = isOnlyFlush && log.Flush is { HasNewNames: false, HasNewTopicId: false };
        bool names = log.Flush.HasNewNames || log.Flush.HasRolled;
        LogSegment[] segments = log.Segments;
        LogMark target = scope == FlushScope.All ? log.End : new LogMark(log.Active.BaseOffset, log.Active.BaseOffset, 0);
        List<SegmentPlan> steps = [];
        // Starts one segment earlier: a segment that was flushed completely and rolled since has indexes to flush.
        for (int i = Math.Max(0, LogState.Floor(segments, log.Flush.InPlace.Offset) - 1); i < segments.Length; i++)
        {
            bool rolled = i < segments.Length - 1;
            if (!rolled && scope == FlushScope.Rolled)
                break;
            bool indexes = segments[i].IndexesUnflushed;
            if (segments[i].FlushedSize < segments[i].Size || indexes || segments[i].Transactions.Dirty)
                steps.Add(new SegmentPlan(segments[i], segments[i].Size, indexes));
        }

        if (steps.Count == 0 && !names && !log.Epochs.Dirty && target.Offset <= log.Flush.InPlace.Offset)
            return null;
        var plan = new Plan(
            target,
            log.Truncations,
            steps,
            log.Recovery.TakeUnflushed(),
            log.Epochs.Dirty ? log.Epochs.TakeDirty() : null,
            names,
            log.Flush.HasNewTopicId,
            log.Flush.Removals
        );

        (log.Flush.HasNewNames, log.Flush.HasRolled, log.Flush.IsWritingEpochs) = (false, false, plan.Epochs is not null);
        return plan;
    }

    // Returns null unless the plan has nothing but records of the segment in which the prefix ends.
    private static Plan? Shorten(LogState log, Plan plan, in LogPrefix prefix) =>
        plan is { Segments: [{ Indexes: false } only], Snapshots: [], Epochs: null, Names: false, TopicId: false }
        && only.Segment == log.Active
        && prefix.End.SegmentBase == log.Active.BaseOffset
        && prefix.Revision == log.Revision
            ? plan with
            {
                Target = prefix.End,
                Segments = [only with { Bytes = prefix.End.Position, IsPrefix = true }],
            }
            : null;

    // If only descriptors were missing the directory stays online, and everything still has to be flushed.
    private static void Restore(LogState log, Plan plan)
    {
        lock (log.Gate)
        {
            log.Flush.IsWritingEpochs = false;
            log.Flush.HasNewNames |= plan.Names;
            foreach (long snapshot in plan.Snapshots.Intersect(log.Recovery.Snapshots).ToArray())
                log.Recovery.AddSnapshot(snapshot, isFlushed: false);
            if (plan.Epochs is not null)
                log.Epochs.MarkDirty();
        }
    }

    private static void Flush(SegmentPlan step)
    {
        try
        {
            step.Segment.Log.Flush(step.IsPrefix ? step.Bytes : int.MaxValue);
        }
        catch (FileNotFoundException)
        {
            // Retention has removed the segment since it was collected.
            return;
        }

        if (step.Indexes)
            step.Segment.FlushIndexes();
        else
            step.Segment.Transactions.Flush();
    }

    // Returns false if the log was truncated meanwhile, so that the flushed data is not the current one.
    private static bool TryFinish(LogState log, Plan plan, bool isOnlyFlush)
    {
        lock (log.Gate)
        {
            (log.Flush.IsWritingEpochs, log.Flush.AllowsEntries) = (false, isOnlyFlush);
            if (plan.Names)
                log.Flush.RemovalsFlushed(plan.Removals);
            if (plan.TopicId)
                log.Flush.HasNewTopicId = false;
            if (log.Truncations != plan.Truncations)
                return false;
            foreach (SegmentPlan step in plan.Segments)
            {
                step.Segment.FlushedSize = Math.Max(step.Segment.FlushedSize, step.Bytes);
                if (step.Indexes)
                    step.Segment.IndexesUnflushed = false;
            }

            if (!plan.Target.IsAfter(log.Flush.InPlace))
                return true;
            Invariant.That(plan.Target.Offset <= log.End.Offset && IsFlushedUpTo(log, plan.Target));
            log.Flush.InPlace = plan.Target;
            return true;
        }
    }

    // Whether the flushes so far leave no gap before a mark, also in earlier segments.
    private static bool IsFlushedUpTo(LogState log, LogMark mark)
    {
        LogSegment[] segments = log.Segments;
        for (int i = LogState.Floor(segments, log.Flush.InPlace.Offset); i < segments.Length; i++)
        {
            LogSegment segment = segments[i];
            if (segment.BaseOffset >= mark.SegmentBase)
                return segment.BaseOffset > mark.SegmentBase || segment.FlushedSize >= mark.Position;
            if (segment.FlushedSize < segment.Size)
                return false;
        }

        return true;
    }

    private sealed record Plan(
        LogMark Target,
        int Truncations,
        List<SegmentPlan> Segments,
        long[] Snapshots,
        EpochStart[]? Epochs,
        bool Names,
        bool TopicId,
        int Removals
    );

    private readonly record struct SegmentPlan(LogSegment Segment, int Bytes, bool Indexes, bool IsPrefix = false);
}
