using Moldau.Protocol;
using Moldau.Replication.Registering;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Inspection;
using Moldau.Storage.Integrity;
using Moldau.Storage.Journaling;
using Moldau.Storage.Logs;
using Moldau.Storage.Manifests;
using Moldau.Storage.Recovery;

namespace Moldau.Storage.Directories;

/// <summary>Opens the log directories of a node: locks them, reads their checkpoints, and opens their logs concurrently.</summary>
internal sealed class StoreOpening(LogStore store, IProgress<RecoveryProgress>? progress)
{
    private readonly List<FoundLog> work = [];
    private readonly LastRun lastRun = new();
    private readonly OrderedDictionary<LogDirectory, StoredCheckpoints> checkpoints = [];
    private readonly HashSet<LogDirectory> unused = [];
    private int opened;

    /// <summary>Gets all directories. Failed ones are offline.</summary>
    public List<LogDirectory> Directories { get; } = [];

    /// <summary>Gets the directories that partitions are created in.</summary>
    public List<LogDirectory> ForPartitions { get; } = [];

    /// <summary>Opens all directories.</summary>
    /// <exception cref="DuplicateLogException">A partition is in two of the directories.</exception>
    public async Task RunAsync()
    {
        long began = store.NowMs;
        JournalMount.CheckUnlessCrashed(store);
        foreach (string path in store.Options.Directories)
        {
            LogDirectory directory = Prepare(path);
            Directories.Add(directory);
            ForPartitions.Add(directory);
        }

        if (store.Options.MetadataDirectory is { } metadata)
            Directories.Add(Prepare(metadata, hasMetadataOnly: true));
        List<(LogDirectory Directory, JournalSite Site)> journals = JournalOpening.Run(store);
        NoteVanished();
        DiscardForeignManifests();
        await InspectAsync();
        JournalReplay[] replays = await ReplayAsync(journals);
        NoteOffline();
        new InterruptedMoves(store).Resolve(work);
        Array.ForEach(replays, TakeProvenEnds);
        LeaveTieredLogs();
        store.Memory.State.Producers.Expect(work.Count);
        await Task.WhenAll(Directories.Select(OpenAllAsync));
        NoteOffline();
        DoubtCleanStop();
        store.Runs.Facts = lastRun.FactsOf(store);
        // Durable before the other signs of the loss disappear: this run may end before it registers.
        foreach (LogDirectory directory in Directories.Where(_ => store.Runs.LastRegistration is null))
            directory.RunOrFail(directory.Runs.Void);
        foreach (LogDirectory directory in Directories.Where(static each => each.Findings.HasFailedBefore))
            directory.RunOrFail(() => MarkerFile.FailedFlush.Remove(store.Files, directory.Path));
        Array.ForEach(replays, Checkpoint);
        foreach (LogDirectory directory in Directories.Where(static directory => !directory.IsOffline))
            LogMessages.DirectoryOpened(
                store.Logger,
                directory.Path,
                work.Count(item => item.Directory == directory),
                store.NowMs - began,
                directory.Findings.WasClean ? "after a clean stop"
                    : unused.Contains(directory) ? "in a new directory"
                    : "after an unclean stop"
            );
    }

    // Another program has changed the segments and not their manifests. This run will hide that, also for logs that it does not open.
    private void DiscardForeignManifests()
    {
        if (!work.Exists(static log => log.Checkpoints.IsForeign))
            return;
        LogMessages.Adopting(store.Logger);
        foreach (FoundLog log in work.Where(static log => !log.Directory.IsOffline))
            log.Directory.RunOrFail(() => ManifestCheck.Discard(store.Files, log.Folder));
    }

    // A folder may be that of an earlier or later topic with the name, for which the checkpoints have another entry.
    private void NoteVanished()
    {
        ILookup<TopicPartition, Uuid> found = work.ToLookup(static log => log.Partition, static log => log.Checkpoints.TopicId);
        foreach ((LogDirectory directory, StoredCheckpoints stored) in checkpoints)
        foreach (CheckpointEntry lost in stored.Committed.Where(each => found[each.Partition].All(id => id.IsOtherThan(each.TopicId))))
            NoteVanished(directory, lost);
    }

    private void NoteVanished(LogDirectory directory, CheckpointEntry lost)
    {
        if (directory.IsOffline || !checkpoints.TryGetValue(directory, out StoredCheckpoints? all))
            return;
        LogCheckpoints stored = all.Of(lost.Partition, lost.TopicId);
        long end = stored.TopicId.IsOtherThan(lost.TopicId) ? lost.Offset : Math.Max(stored.HighWatermark, lost.Offset);
        // A directory that is offline may have any log, and an entry may be older than the removal of its log.
        bool isExplained = lastRun.WasRemoved(lost.Partition) || Directories.Exists(static each => each.IsOffline);
        store.Vanished.Add(directory, lost.Partition, stored with { HighWatermark = end, TopicId = lost.TopicId }, isExplained);
        directory.Checkpointed[OffsetCheckpointFile.HighWatermark].Add(lost.Partition);
    }

    // The journal has later ends than the checkpoints, and logs that got their first records after them. This follows the moves, because a
    // copy may have become the log. A lost folder may also have been put back since an interrupted start.
    private void TakeProvenEnds(JournalReplay replay)
    {
        Dictionary<TopicPartition, int> places = work.Index().ToDictionary(static each => each.Item.Partition, static each => each.Index);
        foreach ((TopicPartition partition, (long end, Uuid lostId)) in replay.Ends)
        {
            FoundLog? log = places.TryGetValue(partition, out int at) ? work[at] : null;
            if (lostId != Uuid.Zero && (log is null || lostId != ManifestFile.TopicIdOf(store.Files, log.Value.Folder)))
                NoteVanished(replay.Directory, new(partition, end, lostId));
            else if (end > log?.Checkpoints.ProvenEnd)
                work[at] = work[at] with { Checkpoints = work[at].Checkpoints with { ProvenEnd = end } };
        }
    }

    // The marker of a clean stop does not vouch for a log that has vanished since. With an empty one, the node could lead and have the
    // other replicas truncated.
    private void DoubtCleanStop()
    {
        if (
            !Directories.TrueForAll(static each => each is { Findings.WasClean: true, IsOffline: false })
            || lastRun.FindIncomplete(store) is not { } partition
        )
            return;
        LogMessages.LogVanished(store.Logger, partition);
        store.Runs.AdmitLoss(LossSign.LogVanished, partition);
    }

    private async Task<JournalReplay[]> ReplayAsync(List<(LogDirectory Directory, JournalSite Site)> journals)
    {
        ILookup<TopicPartition, FoundLog> logs = work.Where(static log => !log.IsFuture).ToLookup(static log => log.Partition);
        JournalReplay[] replays =
        [
            .. from each in journals where !each.Directory.IsOffline select new JournalReplay(each.Directory, each.Site, logs),
        ];
        await Task.WhenAll(replays.Select(static replay => replay.RunAsync()));
        return replays;
    }

    // The checkpoints take over what only the journal has proved: the next start would truncate a log at its damage, or miss a lost folder.
    private void Checkpoint(JournalReplay replay)
    {
        LogDirectory directory = replay.Directory;
        if (!directory.IsOffline && replay.HasLostFolders)
            directory.Attempt(directory.Checkpoints.WriteHighWatermarks);
        if (!directory.IsOffline && directory.Runs.Signs.Count > 0 && replay.Ends.Count > 0)
            directory.Attempt(directory.Checkpoints.WriteGuardedRecoveryPoints);
        if (replay.HasStoredEnds)
            directory.RunOrFail(() => ProvenEndFile.Remove(store.Files, directory.Path));
    }

    private Task InspectAsync() =>
        store.Options.Inspect is { } inspect
            ? Task.WhenAll(Directories.Where(static each => !each.IsOffline).Select(each => each.RunBlocking(() => inspect(each))))
            : Task.CompletedTask;

    // The metadata may name another directory for a log that was being moved. An empty log would be created there.
    private void NoteOffline()
    {
        foreach (FoundLog log in work.Where(static log => log.Directory.IsOffline && !log.IsFuture))
            store.LogOffline(log.Partition);
    }

    // After the moves: a copy that was about to replace its log has the only name under which the records are found.
    private void LeaveTieredLogs()
    {
        // With a tier every log is opened as a tiered one, which keeps its start.
        if (store.Options.DefaultConfig.IsTiered)
            return;
        string? metadata = work.Find(static log => log.Partition == WellKnown.ClusterMetadata).Folder;
        if (metadata is not null)
        {
            IReadOnlySet<string> tiered = MetadataTopics.ReadTiered(store.Files, metadata);
            Leave(work.FindAll(log => tiered.Contains(log.Partition.Topic)));
        }

        if (!store.Options.WaitsForMetadata)
            return;
        // The metadata log may be missing, damaged or copied again only in part. After a crash the checkpoint of an ordinary log can be
        // older than its first segment too: it is opened now if its topic is known.
        List<FoundLog> doubtful = work.FindAll(StartsBeforeFirstSegment);
        if (
            metadata is not null
            && doubtful.Exists(static log => !log.Checkpoints.Clean)
            && MetadataTopics.Read(store.Files, metadata) is { } topics
        )
            doubtful.RemoveAll(log => !log.Checkpoints.Clean && topics.ContainsValue(log.Partition.Topic));
        foreach (FoundLog log in doubtful.Where(static each => !each.Checkpoints.Clean))
            lastRun.AddUnread(log.Partition);
        Leave(doubtful);
    }

    private void Leave(List<FoundLog> logs)
    {
        HashSet<TopicPartition> left = [.. logs.Select(static log => log.Partition)];
        foreach (FoundLog log in logs.Where(static log => log.Checkpoints.IsForeign && !log.Directory.IsOffline))
            log.Directory.Attempt(() => MarkerFile.Foreign.WriteDurably(store.Files, log.Folder));
        logs.ForEach(log => store.Untouched[log.Partition] = log);
        work.RemoveAll(log => left.Contains(log.Partition));
    }

    // Apache Kafka stores the start of every tiered log, also 0, and that of another log only if it is above the first segment's.
    private bool StartsBeforeFirstSegment(FoundLog log)
    {
        if (
            log.Partition == WellKnown.ClusterMetadata
            || !log.Directory.Checkpointed.TryGetValue(OffsetCheckpointFile.LogStart, out HashSet<TopicPartition>? named)
            || !named.Contains(log.Partition)
        )
            return false;
        try
        {
            long? first = DataFileNames.LogsIn(store.Files, log.Folder).Min(static name => DataFileNames.BaseOffset(name));
            return log.Checkpoints.LogStartOffset < first;
        }
        catch (IOException broken)
        {
            log.Directory.Fail(broken);
            return false;
        }
    }

    // After a crash, a log that is not idle is flushed, which takes as long as opening a hundred others. Without such logs, more threads
    // only compete for the processors. Each batch of logs tells what to expect of the next.
    private async Task OpenAllAsync(LogDirectory directory)
    {
        bool flushes = !directory.Findings.WasClean;
        foreach (FoundLog[] some in work.Where(item => item.Directory == directory).Chunk(Limits.RecoveryBatchLogs))
        {
            await OpenAsync(directory, some, flushes ? Limits.ConcurrentSmallFlushes : Limits.ConcurrentRecoveries);
            flushes =
                !directory.Findings.WasClean
                && some.Count(log => store.Find(log.Partition) is { IsFirstAppendSlow: false }) > some.Length / 100;
        }
    }

    private Task OpenAsync(LogDirectory directory, FoundLog[] own, int usefulThreads) =>
        directory.RunBlocking(own, store.Options.ThreadsPerDirectory ?? usefulThreads, log =>
        {
            log.Directory.RunOrFail(() => Open(store, log, ConfigOf(log.Partition), store.NowMs));
            store.Memory.State.Producers.Loaded(1);
            progress?.Report(new RecoveryProgress(Interlocked.Increment(ref opened), work.Count, log.Partition));
        });

    private LogDirectory Prepare(string path, bool hasMetadataOnly = false)
    {
        LogDirectory? directory = null;
        IDisposable? folderLock = null;
        try
        {
            CreateFolder(store.Files, path);
            folderLock = store.Files.Lock(Path.Join(path, ".lock"));
            directory = new LogDirectory(store, path, MetaProperties.Read(store.Files, path)?.DirectoryId ?? Uuid.Zero)
            {
                FolderLock = folderLock,
                HasMetadataOnly = hasMetadataOnly,
            };
            MetaPropertiesCopy.Check(directory);
            List(directory);
        }
        // A directory that another process uses has not failed. Nothing is opened then.
        catch (IOException broken) when (broken is not DiskException { Failure: DiskFailure.Taken })
        {
            directory ??= new LogDirectory(store, path, Uuid.Zero) { FolderLock = folderLock, HasMetadataOnly = hasMetadataOnly };
            directory.Fail(broken);
        }

        return directory;
    }

    /// <summary>Creates a folder and flushes all new names, so that acknowledged data depends on none that a power cut may lose.</summary>
    public static void CreateFolder(IFileSystem files, string path)
    {
        var made = new List<string>();
        for (string? at = path; at is { Length: > 0 } && !files.DirectoryExists(at); at = Path.GetDirectoryName(at))
            made.Add(at);
        if (made.Count == 0)
            return;
        files.CreateDirectory(path);
        foreach (string folder in made)
        {
            if (Path.GetDirectoryName(folder) is { Length: > 0 } parent)
                files.FlushDirectory(parent);
        }
    }

    private StoredCheckpoints ReadFindings(LogDirectory directory)
    {
        var found = StartFindings.Read(store.Files, directory.Path);
        Array.ForEach(store.Marks, marks => marks.Load(directory));
        long cleanEpoch = found.WasClean ? TakeCleanShutdown(directory) : -1;
        // A killed node may have created, renamed and deleted folders that are only in the page cache. The flushes of this run have to
        // cover them.
        if (!found.WasClean)
            directory.NameRemoved();
        var stored = new StoredCheckpoints(directory);
        directory.Findings = found with { CleanBrokerEpoch = cleanEpoch, HadRecoveryPoints = stored.HasRecoveryPoints };
        return stored;
    }

    private void List(LogDirectory directory)
    {
        StoredCheckpoints stored = ReadFindings(directory);
        lastRun.AddCommitted(stored.Committed);
        if (!directory.HasMetadataOnly)
            checkpoints.Add(directory, stored);
        foreach (string name in store.Files.ListDirectories(directory.Path))
        {
            string folder = Path.Join(directory.Path, name);
            if (directory.HasMetadataOnly && name != WellKnown.ClusterMetadata.ToString())
                continue;
            if (FolderNames.IsRemoved(name))
                lastRun.AddRemoved(name);
            if (name.EndsWith(FolderNames.DeleteSuffix, StringComparison.Ordinal))
                directory.DeleteLater(folder, store.Options.DefaultConfig.FileDeleteDelayMs, isFolder: true);
            else if (name.EndsWith(FolderNames.StraySuffix, StringComparison.Ordinal))
                LogMessages.StrayLeft(store.Logger, folder);
            else if (FolderNames.TryParseFuture(name, out TopicPartition partition) || FolderNames.TryParse(name, out partition))
                work.Add(new FoundLog(directory, partition, folder, stored.OfFolder(partition, folder)));
            else if (name != LogDirectory.TierCacheFolder)
                LogMessages.ForeignFolder(store.Logger, folder);
        }

        FoundLog[] own = [.. work.Where(item => item.Directory == directory)];
        if (!directory.Findings.WasClean && directory.Checkpointed.Values.All(static named => named.Count == 0) && !own.Any(HasSegments))
            unused.Add(directory);
        directory.Space.Measure();
        if (directory.Space.IsLow)
            ReclaimSpace(directory, own);
    }

    private bool HasSegments(FoundLog log) => DataFileNames.LogsIn(store.Files, log.Folder).Any();

    // Opening the logs needs some space, and no reader uses the files that the last run removed.
    private void ReclaimSpace(LogDirectory directory, FoundLog[] logs)
    {
        directory.ReclaimSpace();
        foreach (FoundLog log in logs)
        {
            foreach (string name in store.Files.ListFiles(log.Folder).Where(LeftoverFiles.IsDeleted))
                store.Files.DeleteFile(Path.Join(log.Folder, name));
        }

        directory.Space.Measure();
    }

    // The existence of the marker tells that the stop was clean. Without its epoch the broker may count as possibly incomplete.
    private long TakeCleanShutdown(LogDirectory directory)
    {
        string path = Path.Join(directory.Path, CleanShutdownFile.Name);
        if (!CleanShutdownFile.TryRead(store.Files, directory.Path, out long epoch))
            FileHealing.Run(directory, path, "it has no broker epoch", "removed, as at every start", () => store.Files.DeleteFile(path));
        CleanShutdownFile.Remove(store.Files, directory.Path);
        return epoch;
    }

    /// <summary>Opens a log and adds it to the store. Blocking.</summary>
    public static PartitionLog Open(LogStore store, in FoundLog item, LogConfig config, long nowMs)
    {
        LogState state = LogLoader.Load(item.Directory, item.Partition, item.Folder, config, item.Checkpoints, nowMs);
        // The checkpoints that vouch for the log may have their names in the page cache only.
        if (state.Flush.IsDeferred)
            item.Directory.FlushNames();
        // Recovered data may be in the page cache only, and counts as flushed after this.
        else if (state.Flush.HasNewNames && store.Options.FlushPolicy == FlushPolicy.Fsync)
        {
            LogFlush.Run(state, FlushScope.All);
            state.Flush.IsCut = false;
        }

        var log = new PartitionLog(state);
        // Not with the first append, which may be that of a coordinator, whose thread must not block.
        if (!state.Flush.IsDeferred)
            log.PrepareFirstAppend();
        store.Vanished.AddIfDisplaced(item, log.TopicId);
        store.Add(log);
        return log;
    }

    private LogConfig ConfigOf(TopicPartition partition) =>
        store.Options.ConfigOf?.Invoke(partition)
        ?? (partition == WellKnown.ClusterMetadata ? LogConfig.Metadata : store.Options.DefaultConfig);
}
