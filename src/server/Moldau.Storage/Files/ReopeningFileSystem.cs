using Microsoft.Extensions.Logging;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Files;

/// <summary>
/// Provides the rules of <see cref="IFileSystem"/> on a file system that <see cref="IFileSystem.PinsOpenFiles"/>. An open file is closed
/// while it or its folder is renamed, and opened again under its new name. An open file that is deleted gets a name of its own, and is
/// deleted when it is closed. What another program holds, such as a virus scanner, is waited for. Thread-safe.
/// </summary>
public sealed class ReopeningFileSystem : IFileSystem
{
    private readonly OpenFileTable table = new();
    private readonly IFileSystem files;
    private readonly IScheduler scheduler;
    private readonly ILogger logger;
    private long deletions;
    private bool hasWarnedOfFlush;

    internal ReopeningFileSystem(IFileSystem files, IScheduler scheduler, ILogger logger) =>
        (this.files, this.scheduler, this.logger) = (files, scheduler, logger);

    /// <inheritdoc/>
    public bool ReservesDeviceNames => files.ReservesDeviceNames;

    /// <summary>Wraps a file system if it pins open files. All users of a folder must share the result.</summary>
    public static IFileSystem Over(IFileSystem files, IScheduler scheduler, ILogger logger) =>
        files.PinsOpenFiles ? new ReopeningFileSystem(files, scheduler, logger) : files;

    /// <inheritdoc/>
    public IFile Open(string path, FileOpen mode) => OpenTracked(path, mode, () => files.Open(path, mode));

    /// <inheritdoc/>
    public IFile OpenUncached(string path) => OpenTracked(path, FileOpen.Read, () => files.OpenUncached(path));

    /// <inheritdoc/>
    public void DeleteFile(string path) =>
        RetryWhileInUse(() =>
        {
            using OpenFileTable.FolderHold held = table.Hold(path);
            if (!DeleteIfOpen(path))
                files.DeleteFile(path);
        });

    /// <inheritdoc/>
    /// <remarks>Throws <see cref="DiskFailure.InUse"/> at once if a file in it is open: a client may take long to read it.</remarks>
    public void DeleteDirectory(string path)
    {
        if (table.Find(path).Length > 0)
            throw new DiskException(DiskFailure.InUse, path, $"{path}: a file in it is still read");
        RetryWhileInUse(() => files.DeleteDirectory(path));
    }

    /// <inheritdoc/>
    public void Rename(string from, string to) =>
        RetryWhileInUse(() =>
        {
            using OpenFileTable.FolderHold held = table.Hold(from, to);
            // Removing the old file first is not atomic. That is harmless for the removed segments that fetches hold; other files that
            // are replaced are open for a moment only.
            if (to.EndsWith(SegmentNames.Deleted, StringComparison.Ordinal))
                DeleteIfOpen(to);
            else if (table.Find(to).Length > 0)
                throw new DiskException(DiskFailure.InUse, to, $"{to} cannot be replaced: it is still read");
            RenameClosed(from, to, isDeleted: false);
        });

    /// <inheritdoc/>
    public bool FileExists(string path) => files.FileExists(path);

    /// <inheritdoc/>
    public bool DirectoryExists(string path) => files.DirectoryExists(path);

    /// <inheritdoc/>
    public IReadOnlyList<string> ListFiles(string directory) => files.ListFiles(directory);

    /// <inheritdoc/>
    public IReadOnlyList<string> ListDirectories(string directory) => files.ListDirectories(directory);

    /// <inheritdoc/>
    public void CreateDirectory(string path) => files.CreateDirectory(path);

    /// <inheritdoc/>
    public long FileLength(string path) => files.FileLength(path);

    /// <inheritdoc/>
    public DateTimeOffset LastModified(string path) => files.LastModified(path);

    /// <inheritdoc/>
    public void SetLastModified(string path, DateTimeOffset time) => RetryWhileInUse(() => files.SetLastModified(path, time));

    /// <inheritdoc/>
    public long FreeBytes(string directory) => files.FreeBytes(directory);

    /// <inheritdoc/>
    public long TotalBytes(string directory) => files.TotalBytes(directory);

    /// <inheritdoc/>
    public void FlushDirectory(string directory)
    {
        if (!RetryWhileInUse(() => files.TryFlushDirectory(directory)) && !Interlocked.Exchange(ref hasWarnedOfFlush, true))
            LogMessages.FolderNotFlushed(logger, directory);
    }

    /// <inheritdoc/>
    public IDisposable Lock(string path) => files.Lock(path);

    /// <summary>Opens a file that was closed for a rename.</summary>
    internal IFile Reopen(string path, FileOpen mode) => RetryWhileInUse(() => files.Open(path, mode));

    /// <summary>Called by a file after it is closed.</summary>
    internal void Closed(ReopeningFile file)
    {
        if (!table.Remove(file))
            return;
        try
        {
            DeleteFile(file.Path);
        }
        catch (IOException failure)
        {
            LogMessages.NotRemoved(logger, failure, file.Path);
        }
    }

    private IFile OpenTracked(string path, FileOpen mode, Func<IFile> open) =>
        RetryWhileInUse(() =>
        {
            using OpenFileTable.FolderHold held = table.Hold(path);
            if (mode == FileOpen.CreateEmpty)
                DeleteIfOpen(path);
            var file = new ReopeningFile(this, open(), mode, scheduler.Time);
            table.Add(file, path);
            return file;
        });

    // Returns whether the file was open. Its new name ends in .deleted, so that a start removes what a crash has left.
    private bool DeleteIfOpen(string path)
    {
        ReopeningFile[] open = table.Find(path);
        if (open.Length == 0)
            return false;
        if (open[0].IsDeleted)
            return true;
        string aside = $"{path}.{Interlocked.Increment(ref deletions)}{SegmentNames.Deleted}";
        if (!RenameClosed(path, aside, isDeleted: true))
            files.DeleteFile(aside);
        return true;
    }

    // Returns whether anything is still open under the new name.
    private bool RenameClosed(string from, string to, bool isDeleted)
    {
        ReopeningFile[] open = table.Find(from);
        foreach (ReopeningFile file in open)
            file.Suspend();
        try
        {
            files.Rename(from, to);
            return table.Rename(from, to, isDeleted);
        }
        finally
        {
            foreach (ReopeningFile file in open)
                file.Resume();
        }
    }

    private void RetryWhileInUse(Action operation) =>
        RetryWhileInUse(() =>
        {
            operation();
            return true;
        });

    private T RetryWhileInUse<T>(Func<T> operation)
    {
        for (int waitedMs = 0, pauses = 0; ; pauses++)
        {
            try
            {
                return operation();
            }
            catch (DiskException held) when (held.Failure == DiskFailure.InUse && waitedMs < Limits.InUseWaitMs)
            {
                TimeSpan pause = Backoff.WithoutJitter(TimeSpan.FromMilliseconds(1), Limits.InUsePauseMax, pauses - 1);
                scheduler.Pause(pause);
                waitedMs += (int)pause.TotalMilliseconds;
            }
        }
    }
}
