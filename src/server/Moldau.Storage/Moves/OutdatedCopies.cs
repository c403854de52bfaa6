using Moldau.Storage.Directories;

namespace Moldau.Storage;

/// <summary>
/// Discards complete copies of logs that stayed in their directory because the swap had failed. A copy that is kept becomes outdated with
/// the next append, and a start without the directory of the log would use it in place of the log.
/// </summary>
internal static class OutdatedCopies
{
    /// <summary>
    /// Returns whether a copy that waits for its removal has a folder. The log must not get there before: it would be removed with the
    /// copy.
    /// </summary>
    public static bool Occupy(LogDirectory directory, string folder)
    {
        lock (directory.CheckpointGate)
            return directory.CompletedCopies.Exists(copy => copy.IsKept && copy.State.Folder == folder);
    }

    /// <summary>Discards the copies in a directory whose logs are in use or deleted. Blocking.</summary>
    /// <exception cref="Runtime.Files.DiskException">Resources are missing. The next call tries again.</exception>
    public static void Discard(LogStore store, LogDirectory directory)
    {
        LogCopy[] copies;
        lock (directory.CheckpointGate)
            copies = [.. directory.CompletedCopies.Where(static copy => copy.IsKept)];
        foreach (LogCopy copy in copies)
        {
            if (store.Find(copy.State.Partition) is { } log)
            {
                // Until the name of the log is durable again, the copy has to replace it after a power cut.
                log.Directory.FlushNamesOrFail();
                if (log.Directory.IsOffline)
                    continue;
            }

            copy.Discard(FolderNames.Deleted(copy.State.Partition, store.Unique()));
        }
    }
}
