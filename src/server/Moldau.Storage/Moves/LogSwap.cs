using Moldau.Protocol;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;
using Moldau.Storage.Logs;

namespace Moldau.Storage;

/// <summary>
/// Replaces a log by its complete copy in another directory. The locks of both are held, so that appends wait. The copy gets the last
/// batches and becomes durable, with a mark that it is complete. Then the folder of the log is renamed to <c>-delete</c>, durably, and the
/// folder of the copy gets the name of the log, durably.
/// </summary>
/// <remarks>
/// After a crash at any point one log is found: the old one before the first rename, and the marked copy after it. In this order at most
/// one folder has the name of the log between the two renames.
/// </remarks>
internal static class LogSwap
{
    /// <summary>
    /// Replaces the log. Returns false if too many records were appended to copy them with the locks held, or if the log was truncated:
    /// then copying continues.
    /// </summary>
    /// <exception cref="SourceFailedException">The old directory failed.</exception>
    /// <exception cref="IOException">The new directory failed, or resources are missing. The log is unchanged.</exception>
    public static bool Run(LogStore store, PartitionLog log, LogCopy copy)
    {
        LogState source = log.State,
            target = copy.State;
        copy.Flush();
        target.Directory.Watch.Changing();
        lock (source.SwapGate)
        {
            copy.TakeBehindHole();
            lock (source.Flush.Gate)
            {
                lock (source.Gate)
                {
                    if (source.Closed || source != log.State)
                        throw new LogUnavailableException(log.Partition);
                    if (copy.IsOutdated || copy.IsFarBehind)
                        return false;
                    // Appends are refused instead of waiting if the other disk hangs.
                    source.WaitsFor = target.Directory;
                    try
                    {
                        if (!TryReplace(store, log, source, copy))
                            return false;
                    }
                    finally
                    {
                        source.WaitsFor = null;
                    }
                }
            }
        }

        source.Close();
        lock (target.Directory.CheckpointGate)
            target.Directory.CompletedCopies.Remove(copy);
        RemoveMark(target);
        source.Directory.HighWatermarksChanged = true;
        source.Directory.CountLog(log.Partition, -1);
        target.Directory.CountLog(log.Partition, 1);
        LogMessages.Moved(store.Logger, log.Partition, source.Directory.Path, target.Directory.Path);
        target.Directory.Listener.Flushed(log);
        return true;
    }

    private static bool TryReplace(LogStore store, PartitionLog log, LogState source, LogCopy copy)
    {
        while (!copy.IsCaughtUp && copy.Continue(Limits.ScanWindowBytes) > 0) { }

        if (!copy.IsCaughtUp)
            return false;
        LogState target = copy.State;
        lock (target.Gate)
        {
            CopyState(source, target);
            MakeDurable(copy);
            copy.IsComplete = true;
            Rename(store, source, target);
            log.ContinueIn(target);
            source.Closed = true;
        }

        return true;
    }

    private static void CopyState(LogState source, LogState target)
    {
        target.Config = source.Config;
        target.TopicId = source.TopicId;
        target.Flush.IsOnAppend = source.Flush.IsOnAppend;
        target.Producers = source.Producers;
        target.Epochs = new Epochs.EpochTable(source.Epochs.Entries, dirty: true);
        (target.LogStartOffset, target.StartEpoch) = (source.LogStartOffset, source.StartEpoch);
        target.Retention.ForgetTierIfOff();
        target.HighWatermark = source.HighWatermark;
        target.UpdateLastStableOffset();
        target.Producers.EndOffset = target.End.Offset;
        LogRoll.Snapshot(target);
        target.Verify();
    }

    private static void MakeDurable(LogCopy copy)
    {
        LogState target = copy.State;
        LogFlush.Run(target, FlushScope.All);
        Invariant.That(target.Flush.InPlace.Offset == target.End.Offset);
        target.TransactionChecksums.Save();
        target.Directory.Checkpoints.WriteIncoming(copy);
        MarkerFile.MoveComplete.WriteDurably(target.Files, target.Folder);
    }

    private static void Rename(LogStore store, LogState source, LogState target)
    {
        string left = Path.Join(source.Directory.Path, FolderNames.Deleted(source.Partition, store.Unique()));
        string arrived = Path.Join(target.Directory.Path, source.Partition.ToString());
        RenameAway(source, left);
        try
        {
            target.RenameFolder(arrived);
            target.Files.FlushDirectory(target.Directory.Path);
        }
        catch (IOException)
        {
            // Whatever name the copy has, its mark tells the next start to prefer a log without one.
            RestoreName(source, left);
            throw;
        }

        // Reads that began before the swap still use these files.
        source.Location.Path = left;
        source.Directory.DeleteLater(left, source.Config.FileDeleteDelayMs, isFolder: true);
    }

    // The log's next flush covers the removal, so that a power cut cannot bring back the mark of a log that was used further. A start
    // removes a mark that is left.
    private static void RemoveMark(LogState target)
    {
        target.Directory.Attempt(() =>
        {
            lock (target.Gate)
            {
                target.Flush.HasNewNames = true;
                MarkerFile.MoveComplete.Remove(target.Files, target.Folder);
            }
        });
    }

    private static void RenameAway(LogState source, string left)
    {
        try
        {
            source.Files.Rename(source.Folder, left);
        }
        // Missing resources, or a file that another program holds (Windows), fail the move and not the directory.
        catch (IOException broken) when (!source.Directory.StaysOnlineAfter(broken))
        {
            throw new SourceFailedException(broken);
        }

        try
        {
            source.Files.FlushDirectory(source.Directory.Path);
        }
        catch (IOException broken)
        {
            if (!source.Directory.StaysOnlineAfter(broken))
                throw new SourceFailedException(broken);
            RestoreName(source, left);
            throw;
        }
    }

    // The next flush of the log makes the name durable before it acknowledges anything. Until then the complete copy has everything that
    // the log has.
    private static void RestoreName(LogState source, string left)
    {
        try
        {
            source.Files.Rename(left, source.Folder);
        }
        catch (IOException broken)
        {
            throw new SourceFailedException(broken);
        }

        source.Directory.NamesChanged();
        source.Flush.HasNewNames = true;
    }
}
