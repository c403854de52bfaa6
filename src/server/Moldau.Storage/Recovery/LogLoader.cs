using Moldau.Protocol;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Manifests;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Recovery;

/// <summary>Contains the checkpoints of a log that is opened.</summary>
/// <param name="Clean">Whether the node was stopped cleanly, so that the files can be trusted.</param>
/// <param name="RecoveryPoint">The offset below which everything is durable and need not be read.</param>
/// <param name="LogStartOffset">The log start, if it differs from the first segment's base offset.</param>
/// <param name="HighWatermark">The high watermark at the last checkpoint.</param>
/// <param name="CleanedTo">The offset up to which the log is clean; -1 if it was never cleaned.</param>
internal readonly record struct LogCheckpoints(bool Clean, long RecoveryPoint, long LogStartOffset, long HighWatermark, long CleanedTo = -1)
{
    /// <summary>
    /// Gets the offset below which everything is known to have been flushed: by the recovery point, the high watermark of a durable run, or
    /// the journal. Damage below it is corruption, and not a torn tail.
    /// </summary>
    public long ProvenEnd
    {
        get => Math.Max(field, RecoveryPoint);
        init;
    }

    /// <summary>Gets whether the last run was one of Apache Kafka, or of a release that wrote no checksums into the checkpoints.</summary>
    public bool IsForeign { get; init; }

    /// <summary>Gets the committed offset, or null if it is the high watermark. For a missing folder, that may be a flushed end.</summary>
    public long? Committed { get; init; }

    /// <summary>Gets the topic whose high watermark this is; zero if the checkpoint does not tell.</summary>
    public Uuid TopicId { get; init; }
}

/// <summary>
/// Opens the log in a folder. After a clean stop the files are trusted, and only the end of the active segment is read. After a crash the
/// log is read from the recovery point on, and a torn tail is truncated.
/// </summary>
internal static class LogLoader
{
    /// <summary>Opens a log. Blocking. Flushes no records.</summary>
    public static LogState Load(
        LogDirectory directory,
        TopicPartition partition,
        string folder,
        LogConfig config,
        LogCheckpoints checkpoints,
        long nowMs
    )
    {
        var log = new LogState(directory, partition, Uuid.Zero, folder, config)
        {
            LogStartOffset = checkpoints.LogStartOffset,
            Recovery = { CheckpointedPoint = checkpoints.RecoveryPoint, ConfirmedPoint = checkpoints.RecoveryPoint },
            CleanedTo = checkpoints.CleanedTo,
        };
        IReadOnlyList<string> names = log.Files.ListFiles(folder);
        if (names.Contains(MarkerFile.Foreign.Name))
            checkpoints = checkpoints with { IsForeign = true, ProvenEnd = 0 };
        OpeningDamage damage = log.Damage.BeginOpening(names);
        BehindHole.Load(log, names);
        damage.Recorded = ManifestCheck.Read(log, names, checkpoints.Clean);
        log.TransactionChecksums.Words = damage.Recorded.Aborted;
        DamagedEpochs? damagedEpochs = EpochCheck.Load(log, damage.Recorded);
        LeaderEpoch storedEpoch = log.Epochs.Latest;
        long storedEnd = checkpoints.ProvenEnd;
        long provenByFolder = Math.Max(damage.Recorded.End, checkpoints.IsForeign ? 0 : damage.RememberedEnd);
        checkpoints = checkpoints with { ProvenEnd = Math.Max(storedEnd, provenByFolder), CleanedTo = log.CleanedTo };
        names = LeftoverFiles.Clear(log, names, checkpoints);
        bool complete = OpenSegments(log, names, checkpoints, nowMs);
        TopicIdCheck.Open(log, names);
        if (log.Segments.Length == 0)
            Begin(log, log.LogStartOffset, nowMs);
        if (!config.IsTiered)
            log.LogStartOffset = log.LocalStartOffset;
        bool isRecovered = FindEnd(log, checkpoints, storedEnd, complete, nowMs);
        if (log.End.Offset < log.LogStartOffset)
            StartOver(log, nowMs);
        log.Active.Reopen();
        EpochCheck.Open(log, damagedEpochs, hadEpochs: storedEpoch.Value >= 0);
        // The last start may have stored an epoch from a batch, and crashed before the metadata could judge it.
        log.Recovery.HasNewEpoch = log.Epochs.Latest.Value > storedEpoch.Value || checkpoints is { Clean: false, IsForeign: false };
        log.TransactionChecksums.Open(checkpoints);
        SettleOffsets(log, checkpoints);
        damage.Finish(log);
        log.TransactionChecksums.Save();
        ManifestCheck.Finish(log, names, checkpoints.IsForeign);
        if (names.Contains(MarkerFile.Foreign.Name))
            MarkerFile.Foreign.RemoveDurably(log.Files, folder);
        if (isRecovered)
            MarkUnflushed(log, checkpoints);
        log.Active.UnloadIndexes();
        return log;
    }

    private static void SettleOffsets(LogState log, in LogCheckpoints checkpoints)
    {
        // An epoch that starts at the log end has no record yet, but is valid.
        log.Epochs.TruncateFromEnd(log.End.Offset + 1);
        log.Epochs.TruncateFromStart(log.LogStartOffset);
        // What replaces a lost end may be less compacted.
        log.CleanedTo = Math.Min(log.CleanedTo, log.End.Offset);
        log.SetHighWatermark(Math.Max(checkpoints.Committed ?? checkpoints.HighWatermark, log.LocalStartOffset));
        log.Verify();
    }

    // Returns whether the log had to be recovered.
    private static bool FindEnd(LogState log, in LogCheckpoints checkpoints, long storedEnd, bool complete, long nowMs)
    {
        if (LacksEpochs(log))
            LogRecovery.Run(log, checkpoints, log.Segments[0].BaseOffset, nowMs);
        else if (checkpoints.Clean && complete && CleanOpening.Try(log, storedEnd, nowMs))
            return false;
        else if (checkpoints.Clean)
            RecoverActive(log, checkpoints, nowMs);
        else
            LogRecovery.Run(log, checkpoints, checkpoints.RecoveryPoint, nowMs);
        return true;
    }

    // The active segment is not as a clean stop leaves it. If its batches turn out to be intact, its indexes were to blame.
    private static void RecoverActive(LogState log, in LogCheckpoints checkpoints, long nowMs)
    {
        // Apache Kafka does not trim the indexes of its metadata log.
        bool isMisfit =
            log.Active.Size > 0 && !IndexRebuild.Fits(log.Active) && !(checkpoints.IsForeign && log.Active.Offsets.HasPreallocatedTail);
        if (isMisfit)
            IndexRebuild.Quarantine(log, log.Active);
        LogRecovery.Run(log, checkpoints, log.Active.BaseOffset, nowMs);
        if (isMisfit && !log.Flush.IsCut && log.Active.Damage.Length == 0)
            log.Directory.Report(new DamagedFile(log.Active.Offsets.File.Path, IndexRebuild.Misfit, true, IndexRebuild.Remedy));
    }

    private static void MarkUnflushed(LogState log, in LogCheckpoints checkpoints)
    {
        // First, while the flags show only what recovery has changed.
        log.Flush.IsDeferred = IdleLogs.Includes(log, checkpoints);
        log.Active.IndexesUnflushed = log.Flush.HasNewNames = log.Touched = true;
        if (checkpoints.Clean)
            return;
        // A killed process may have left a truncation, the topic id and the removal of segments in the page cache only.
        log.Flush.IsCut = log.Flush.HasNewTopicId = true;
        if (log.Flush.IsDeferred && log.Segments[0].BaseOffset > 0)
            log.Flush.Removed();
    }

    // Without epochs, the metadata log would seem to be older than its latest snapshot, and be replaced by it. They are in the batches.
    private static bool LacksEpochs(LogState log) =>
        log.Partition == WellKnown.ClusterMetadata
        && log.Epochs.Entries.Length == 0
        && Array.Exists(log.Segments, static segment => segment.Size > 0);

    // Returns whether the last segment has its indexes. Those of the others are rebuilt here.
    private static bool OpenSegments(LogState log, IReadOnlyList<string> files, in LogCheckpoints checkpoints, long nowMs)
    {
        var segments = new List<LogSegment>();
        HashSet<string> names = [.. files];
        foreach (string name in files)
        {
            if (!SegmentNames.TryParse(name, out long offset, out ReadOnlySpan<char> suffix))
                continue;
            if (suffix.SequenceEqual(SegmentNames.Snapshot))
                log.Recovery.AddSnapshot(offset, IsFlushed(offset, names, checkpoints));
            if (!suffix.SequenceEqual(SegmentNames.Log))
                continue;
            var segment = new LogSegment(log.Directory.Handles, log.Location, offset, nowMs);
            long bytes = log.Files.FileLength(segment.Log.Path);
            if (bytes > int.MaxValue)
                throw new IOException($"{segment.Log.Path}: {bytes} bytes, more than a segment can have");
            segment.Opened((int)bytes, durable: true);
            segments.Add(segment);
        }

        log.Segments = [.. segments];
        ManifestCheck.Assign(log, log.Damage.Opening!.Recorded);
        return OpenIndexes(log, names, checkpoints);
    }

    private static bool OpenIndexes(LogState log, HashSet<string> names, in LogCheckpoints checkpoints)
    {
        bool complete = true;
        var transactions = new TransactionIndexRebuild(log);
        foreach (LogSegment segment in log.Segments)
        {
            bool hasOffsets = names.Contains(SegmentNames.File(segment.BaseOffset, SegmentNames.OffsetIndex)),
                hasTimes = names.Contains(SegmentNames.File(segment.BaseOffset, SegmentNames.TimeIndex)),
                hasTransactions = names.Contains(SegmentNames.File(segment.BaseOffset, SegmentNames.TransactionIndex));
            bool indexed = hasOffsets && hasTimes,
                isActive = segment == log.Active;
            // Recovery reads the active segment, but applies only batches above the newest producer snapshot.
            bool isRecovered = isActive && (log.Recovery.Snapshots.Count == 0 || log.Recovery.Snapshots[^1] <= segment.BaseOffset);
            // Before the other indexes: their presence tells an interrupted start that this one is complete.
            if (hasTransactions || (!indexed && !isRecovered))
                transactions.Ensure(segment, isMissing: !hasTransactions);
            else if (isActive && !checkpoints.Clean)
                segment.Transactions.MarkAbsent();
            if (!indexed && !isActive)
                RebuildIndexes(log, segment, checkpoints);
            complete = indexed || !isActive;
            if (isActive && !hasOffsets && !hasTimes)
            {
                segment.Offsets.File.MarkAbsent();
                segment.Times.File.MarkAbsent();
            }
        }

        return complete;
    }

    // A killed process may have left the snapshot of a roll at its recovery point in the page cache only.
    private static bool IsFlushed(long snapshot, HashSet<string> names, in LogCheckpoints checkpoints) =>
        checkpoints.Clean || snapshot != checkpoints.RecoveryPoint || !names.Contains(SegmentNames.File(snapshot, SegmentNames.Log));

    private static void RebuildIndexes(LogState log, LogSegment segment, in LogCheckpoints checkpoints)
    {
        LogMessages.IndexRebuilt(log.Directory.Logger, log.Partition, segment.BaseOffset);
        // Recovery reads the other segments, whose ends may be torn.
        if (log.NextOffsetOf(segment) <= checkpoints.ProvenEnd)
            SegmentInspection.Run(log, segment);
        string lost = segment.Offsets.File.Current.Exists ? segment.Times.File.Path : segment.Offsets.File.Path;
        IndexRebuild.Rebuild(segment, log.Config.IndexIntervalBytes);
        segment.FinishIndexes();
        // A crash may interrupt the renames of retention or compaction.
        if (segment.Size > 0 && checkpoints.Clean)
            log.Directory.Report(new DamagedFile(lost, FileHealing.Missing, true, IndexRebuild.Remedy));
    }

    private static void Begin(LogState log, long offset, long nowMs)
    {
        LogSegment first = LogRoll.NewSegment(log, offset, nowMs);
        first.Create();
        log.Flush.HasNewNames = true;
        log.Touched = true;
        log.Segments = [first];
    }

    // Files are missing, and the remaining log ends below its start.
    private static void StartOver(LogState log, long nowMs)
    {
        LogMessages.LogStartsBehindEnd(log.Directory.Logger, log.Partition, log.LogStartOffset, log.End.Offset);
        log.Manifest.Clear();
        lock (log.Gate)
            LogTruncation.TruncateFully(log, log.LogStartOffset, nowMs);
    }
}
