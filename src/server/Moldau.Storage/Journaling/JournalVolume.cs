using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage.Directories;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Represents the folder of a log directory's ring on a volume of its own (<c>moldau.journal.dir</c>). It is named by the id of the
/// directory, so that all directories of a node can share the volume. Blocking.
/// </summary>
/// <param name="directory">The log directory.</param>
/// <param name="root">The folder that is configured.</param>
/// <param name="sharers">The number of log directories.</param>
internal sealed class JournalVolume(LogDirectory directory, string root, int sharers)
{
    private readonly WarningLimiter fullMessages = new(directory.Scheduler.Time, TimeSpan.FromMilliseconds(Limits.ShortageMessageMs));
    private IDisposable? folderLock;

    /// <summary>Gets the folder.</summary>
    public string Folder { get; } = Path.Join(root, directory.Id.ToString());

    /// <summary>Gets the most that the ring may take. Half of the volume is left to its file system, and to frames that extend a file.</summary>
    public long ShareBytes => directory.Files.TotalBytes(Folder) / 2 / sharers;

    /// <summary>Creates the folder, and keeps other processes from it, such as a node with a copy of the log directory.</summary>
    public void Lock()
    {
        StoreOpening.CreateFolder(directory.Files, Folder);
        folderLock = directory.Files.Lock(Path.Join(Folder, ".lock"));
    }

    /// <summary>Ends that.</summary>
    public void Unlock()
    {
        folderLock?.Dispose();
        folderLock = null;
    }

    /// <summary>
    /// Removes a ring that the log directory does not need from the locked folder. A ring with frames is only set aside, because it is the
    /// last copy of acknowledged records if the log directory is an older copy that was mounted by mistake.
    /// </summary>
    public void Clear()
    {
        string[] paths = [.. JournalNames.PathsIn(Folder).Where(directory.Files.FileExists)];
        if (!paths.Any(HasFrames))
        {
            Array.ForEach(paths, directory.Files.DeleteFile);
            return;
        }

        Unlock();
        directory.Files.Rename(Folder, $"{Folder}.{directory.Unique():x32}{FolderNames.StraySuffix}");
        Lock();
    }

    /// <summary>Returns the folder to which <see cref="Clear"/> has moved a journal; null if there is none.</summary>
    public string? FindStray(long journalId) =>
        (directory.Files.DirectoryExists(root) ? directory.Files.ListDirectories(root) : [])
            .Where(name => name.StartsWith($"{directory.Id}.", StringComparison.Ordinal))
            .Select(name => Path.Join(root, name))
            .FirstOrDefault(stray => JournalSite.HasJournal(directory.Files, stray, journalId));

    /// <summary>Makes the name of the folder durable. A run that was killed may have created it.</summary>
    public void FlushName() => directory.Files.FlushDirectory(root);

    /// <summary>Checks that a file fits, so that a full volume is not filled with zeros again and again.</summary>
    /// <exception cref="DiskException">It does not.</exception>
    public void RequireRoom(string path, int bytes)
    {
        if (directory.Files.FreeBytes(Folder) < bytes)
            throw new DiskException(DiskFailure.Full, path, $"{path}: no space for {bytes} bytes");
    }

    /// <summary>Reports a lack of space if it is on this volume, and returns whether it is. Does not block.</summary>
    public bool TryReportFull(DiskException full)
    {
        if (!full.Path.StartsWith(Folder, StringComparison.Ordinal))
            return false;
        if (fullMessages.ShouldLog(out _))
            LogMessages.JournalVolumeFull(directory.Logger, root, directory.Path);
        return true;
    }

    private bool HasFrames(string path) =>
        StoredJournalFile.Read(directory.Files, path, isRequired: false).Frames.Any(static frame => frame.Position > 0);
}
