using Moldau.Runtime.Files;

namespace Moldau.Storage.Directories;

/// <summary>
/// Deletes files and folders after a delay, measured by <see cref="LogDirectory.UptimeMs"/>. They have been renamed already,
/// except for a folder that another program held on Windows. Thread-safe.
/// </summary>
internal sealed class DelayedDeletions(LogDirectory directory)
{
    private readonly Lock gate = new();
    private readonly PriorityQueue<(string Path, bool IsFolder), long> due = new();
    private readonly HashSet<string> folders = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Gets the time of the next deletion; <see cref="long.MaxValue"/> if there is none.</summary>
    public long NextDueMs
    {
        get
        {
            lock (gate)
                return due.TryPeek(out _, out long at) ? at : long.MaxValue;
        }
    }

    /// <summary>Schedules a deletion.</summary>
    public void Add(string path, bool isFolder, long atMs)
    {
        lock (gate)
        {
            due.Enqueue((path, isFolder), atMs);
            if (isFolder)
                folders.Add(path);
        }
    }

    /// <summary>Returns whether a folder is going to be deleted.</summary>
    public bool HasFolder(string path)
    {
        lock (gate)
            return folders.Contains(path);
    }

    /// <summary>
    /// Deletes everything that is due; <see cref="long.MaxValue"/> deletes everything. A file that cannot be deleted does not endanger the
    /// log: it is reported and left, or tried again later if it is in use. Returns whether anything was deleted.
    /// </summary>
    public bool Run(long nowMs)
    {
        bool any = false;
        List<(string Path, bool IsFolder)> inUse = [];
        while (TryTake(nowMs, out (string Path, bool IsFolder) entry))
        {
            try
            {
                Delete(entry.Path, entry.IsFolder);
                any = true;
            }
            catch (DiskException held) when (held.Failure == DiskFailure.InUse)
            {
                LogMessages.RemovalPostponed(directory.Logger, entry.Path, held.Message);
                inUse.Add(entry);
                continue;
            }
            catch (IOException failure)
            {
                LogMessages.NotRemoved(directory.Logger, failure, entry.Path);
            }

            lock (gate)
                folders.Remove(entry.Path);
        }

        foreach ((string path, bool isFolder) in inUse)
            Add(path, isFolder, directory.UptimeMs + Limits.InUseDeletionRetryMs);
        return any;
    }

    private bool TryTake(long nowMs, out (string Path, bool IsFolder) entry)
    {
        lock (gate)
            return due.TryPeek(out entry, out long at) && at <= nowMs && due.TryDequeue(out entry, out _);
    }

    private void Delete(string path, bool isFolder)
    {
        if (isFolder)
        {
            // Otherwise a power failure could bring back the folder of a log under its old name, but without the first segments.
            directory.FlushRemovalsOrThrow();
            directory.Files.DeleteDirectory(path);
        }
        else
        {
            directory.Files.DeleteFile(path);
        }
    }
}
