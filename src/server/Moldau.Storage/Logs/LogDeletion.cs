using Moldau.Storage.Segments;

namespace Moldau.Storage.Logs;

/// <summary>
/// Removes segments and snapshots. They are renamed to <c>.deleted</c> at once, so that a restart ignores them, and deleted after
/// <c>file.delete.delay.ms</c>, so that current reads can finish.
/// </summary>
internal static class LogDeletion
{
    /// <summary>
    /// Removes the files of segments that leave the list. After a failure it can be called again. Called with the lock held.
    /// </summary>
    public static void Delete(LogState log, ReadOnlySpan<LogSegment> segments)
    {
        if (segments.Length > 0)
            log.Flush.Removed();
        foreach (LogSegment segment in segments)
        {
            segment.AddSuffix(SegmentNames.Deleted);
            segment.Log.Retire();
            log.Flush.HasNewNames = true;
            DeleteLater(log, segment.BaseOffset, SegmentNames.Log);
            DeleteLater(log, segment.BaseOffset, SegmentNames.OffsetIndex);
            DeleteLater(log, segment.BaseOffset, SegmentNames.TimeIndex);
            DeleteLater(log, segment.BaseOffset, SegmentNames.TransactionIndex);
        }
    }

    /// <summary>Removes the producer snapshots above an offset, the newest first. Called with the lock held.</summary>
    public static void DeleteSnapshotsAbove(LogState log, long offset)
    {
        while (log.Recovery.Snapshots is [.., var newest] && newest > offset)
            DeleteSnapshot(log, newest);
    }

    /// <summary>Removes the producer snapshot at an offset, if there is one. Called with the lock held.</summary>
    public static void DeleteSnapshot(LogState log, long offset)
    {
        if (!log.Recovery.HasSnapshot(offset))
            return;
        string path = log.Recovery.SnapshotPath(offset);
        if (log.Files.FileExists(path))
            log.Files.Rename(path, path + SegmentNames.Deleted);
        log.Recovery.RemoveSnapshot(offset);
        DeleteLater(log, offset, SegmentNames.Snapshot);
    }

    /// <summary>Lets other threads take the lock between two steps of a long operation. Blocking. Called without the lock.</summary>
    public static void PauseBetweenSteps(LogState log)
    {
        // A flush that waits for the operation must not count against the disk.
        log.Directory.Io.Progressed();
        // The lock is not fair: this thread would have it again before a waiting one has woken.
        log.Directory.Scheduler.Pause(TimeSpan.FromMilliseconds(1));
    }

    /// <summary>Deletes the files that the last run removed, after the delay in the configuration of the log.</summary>
    public static void DeleteRemovedFiles(LogState log)
    {
        foreach (string name in log.Recovery.RemovedFiles)
            log.Directory.DeleteLater(Path.Join(log.Folder, name), log.Config.FileDeleteDelayMs);
        log.Recovery.RemovedFiles.Clear();
    }

    private static void DeleteLater(LogState log, long offset, string suffix) =>
        log.Directory.DeleteLater(SegmentNames.PathIn(log.Folder, offset, suffix + SegmentNames.Deleted), log.Config.FileDeleteDelayMs);
}
