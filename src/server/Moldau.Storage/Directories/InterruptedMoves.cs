using Moldau.Protocol;
using Moldau.Replication.Registering;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Inspection;
using Moldau.Storage.Manifests;
using Moldau.Storage.Recovery;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Directories;

/// <summary>
/// Resolves moves between log directories that were interrupted when the node ended. A copy that is marked as complete replaces its log if
/// that is gone (<see cref="LogSwap"/>), and a log that never had any records. Any other copy is deleted, and its move starts again later;
/// without a log nothing else may have the records, so it becomes the log if the metadata has its directory, and is only renamed otherwise.
/// Two logs of one partition without that mark are refused, since either may have acknowledged records that the other lacks, unless one
/// never had any, or they belong to two topics of the same name and the metadata log has only one of them.
/// </summary>
internal sealed class InterruptedMoves(LogStore store)
{
    /// <summary>Reduces the folders that were found to one for each partition.</summary>
    /// <exception cref="DuplicateLogException">A partition is in two directories.</exception>
    public void Resolve(List<FoundLog> found)
    {
        bool allOnline =
            found.TrueForAll(static log => !log.Directory.IsOffline) && store.Options.Directories.Count == store.OnlineDirectories;
        var kept = new List<FoundLog>();
        IEnumerable<FoundLog> online = found.Where(static log => !log.Directory.IsOffline);
        foreach (IGrouping<TopicPartition, FoundLog> same in online.GroupBy(static log => log.Partition))
        {
            List<FoundLog> logs = [.. same.Where(static log => !log.IsFuture)];
            if (same.Skip(1).Any())
                DiscardLeftovers(logs, same);
            // A directory may have failed just now. What it has is not known, and the others must not be discarded for it.
            logs.RemoveAll(static log => log.Directory.IsOffline);
            if (logs.Count > 1)
                DiscardMarked(logs);
            if (logs.Count > 1)
                SetStraysAside(logs, found);
            if (logs.Count > 1)
                DiscardUnused(logs);
            if (logs.Count > 1)
                throw new DuplicateLogException(same.Key, logs[0].Folder, logs[1].Folder);
            foreach (FoundLog copy in same.Where(static log => log.IsFuture))
                Resolve(copy, logs, allOnline);
            kept.AddRange(logs);
        }

        found.Clear();
        found.AddRange(kept);
    }

    /// <summary>
    /// Decides on a copy whose log was not found. If the metadata has its directory, it had caught up once and becomes the log.
    /// </summary>
    public void Settle(FoundLog copy, Uuid? assigned)
    {
        bool hasLog = store.Find(copy.Partition) is not null || store.Untouched.ContainsKey(copy.Partition);
        if (hasLog || copy.Directory.Id == Uuid.Zero || assigned != copy.Directory.Id)
        {
            TrySetAside(copy);
            return;
        }

        // The copy was never closed, so all of it is recovered. Entries of its name are those of an earlier log.
        copy.Directory.RunOrFail(() => copy.Directory.Checkpoints.Forget(copy.Partition));
        if (Promote(copy) is not { } log)
            return;
        LogMessages.IncompleteCopyPromoted(store.Logger, log.Partition, log.Folder);
        store.Untouched[log.Partition] = log with { Checkpoints = new LogCheckpoints(false, 0, 0, 0) };
    }

    private void Resolve(FoundLog copy, List<FoundLog> logs, bool allOnline)
    {
        if (logs.Count == 0 && IsMarked(copy))
        {
            if (Promote(copy) is not { } log)
                return;
            LogMessages.CopyPromoted(store.Logger, log.Folder);
            logs.Add(log);
        }
        else if (logs.Count > 0)
        {
            // What the other folder has is not known if its directory has failed just now.
            if (!logs[0].Directory.IsOffline && TryDiscard(copy) && logs[0].Directory != copy.Directory)
                store.Moves.Interrupted(copy.Partition, copy.Directory);
        }
        // With a directory offline the log may be there. Otherwise its directory was lost or is no longer configured, and nothing else has
        // the records.
        else if (allOnline)
        {
            // Records may be missing although the stop was clean: the broker must not register as one that has lost nothing.
            copy.Directory.Runs.Add(LossSign.MoveAbandoned, copy.Folder);
            if (store.Options.WaitsForMetadata)
                store.Moves.AbandonedCopies.Add(copy);
            else
                TrySetAside(copy);
        }
        else
        {
            store.LogOffline(copy.Partition);
        }
    }

    // A creation that failed has left a folder without records. It must not be preferred to a complete copy that has some.
    private void DiscardLeftovers(List<FoundLog> logs, IEnumerable<FoundLog> same)
    {
        if (same.Any(log => IsMarked(log) && !IsUnused(log)))
            logs.RemoveAll(log => IsUnused(log) && TryDiscard(log));
    }

    // The log may be marked too, if a power cut has brought back the mark of its previous move. Then the copy has the newer one, and
    // nothing that the log lacks.
    private void DiscardMarked(List<FoundLog> logs)
    {
        foreach (FoundLog copy in logs.Where(IsMarked).OrderByDescending(MarkedAt).ToArray())
        {
            if (logs.Count > 1 && TryDiscard(copy))
                logs.Remove(copy);
        }
    }

    // A topic was deleted while one of its directories was offline, and created again in another. Nothing has removed the old log.
    private void SetStraysAside(List<FoundLog> logs, List<FoundLog> found)
    {
        List<(FoundLog Log, Uuid Id)> named = [.. logs.Select(log => (log, IdOf(log)))];
        bool areOfDifferentTopics =
            named.TrueForAll(static each => each.Id != Uuid.Zero) && named.Select(static each => each.Id).Distinct().Count() == named.Count;
        string? metadata = found.Find(static log => log.Partition == WellKnown.ClusterMetadata).Folder;
        if (!areOfDifferentTopics || metadata is null || MetadataTopics.Read(store.Files, metadata) is not { } topics)
            return;
        if (named.Count(each => topics.GetValueOrDefault(each.Id) == each.Log.Partition.Topic) != 1)
            return;
        foreach ((FoundLog log, Uuid id) in named.Where(each => !topics.ContainsKey(each.Id)))
        {
            if (TrySetAside(log))
                logs.Remove(log);
        }
    }

    // A directory failed while the log was created in it, and the node created the log in another one.
    private void DiscardUnused(List<FoundLog> logs)
    {
        for (int i = logs.Count - 1; i >= 0 && logs.Count > 1; i--)
        {
            if (IsUnused(logs[i]) && TryDiscard(logs[i]))
                logs.RemoveAt(i);
        }
    }

    // A log that retention has emptied begins at a later offset.
    private bool IsUnused(FoundLog log) =>
        Try(log, () =>
            DataFileNames
                .LogsIn(store.Files, log.Folder)
                .All(name => name == SegmentNames.File(0, SegmentNames.Log) && store.Files.FileLength(Path.Join(log.Folder, name)) == 0)
        );

    private Uuid IdOf(FoundLog log) => Try(log, () => ManifestFile.TopicIdOf(store.Files, log.Folder));

    private bool TrySetAside(FoundLog log)
    {
        if (log.Directory.IsOffline || TryRename(log, FolderNames.Stray(log.Partition, store.Unique())) is not { } aside)
            return false;
        if (log.IsFuture)
            LogMessages.CopyPutAside(store.Logger, log.Partition, aside);
        else
            LogMessages.PutAside(store.Logger, log.Partition, aside);
        return true;
    }

    private bool IsMarked(FoundLog log) => Try(log, () => MarkerFile.MoveComplete.Exists(store.Files, log.Folder));

    private DateTimeOffset MarkedAt(FoundLog log) =>
        Try(log, () => store.Files.LastModified(Path.Join(log.Folder, MarkerFile.MoveComplete.Name)));

    // The mark is removed when the log is opened.
    private FoundLog? Promote(FoundLog copy) =>
        TryRename(copy, copy.Partition.ToString()) is { } folder ? copy with { Folder = folder } : null;

    // Made durable before the log is written again: otherwise a power cut could bring back a copy that is marked as complete and is out of
    // date.
    private bool TryDiscard(FoundLog copy)
    {
        if (copy.Directory.IsOffline || TryRename(copy, FolderNames.Deleted(copy.Partition, store.Unique())) is not { } deleted)
            return false;
        copy.Directory.DeleteLater(deleted, store.Options.DefaultConfig.FileDeleteDelayMs, isFolder: true);
        LogMessages.CopyDiscarded(store.Logger, copy.Folder);
        return true;
    }

    // Renames a folder durably, and returns its new path.
    private string? TryRename(FoundLog log, string name) => Try(log, () =>
        {
            string folder = Path.Join(log.Directory.Path, name);
            store.Files.Rename(log.Folder, folder);
            store.Files.FlushDirectory(log.Directory.Path);
            return folder;
        });

    // Returns the default value if the directory is offline, or fails.
    private static T? Try<T>(FoundLog log, Func<T> work)
    {
        T? result = default;
        return log.Directory.RunOrFail(() => result = work()) ? result : default;
    }
}
