using Moldau.Runtime;
using Moldau.Runtime.Files;

namespace Moldau.Storage.Files;

/// <summary>
/// Retries operations that the system refuses for lack of space, descriptors or memory. Before a retry, space is reclaimed by deleting
/// removed files early, and descriptors by closing idle files. An operation that still fails has had no effect.
/// </summary>
internal sealed class RetryingFileSystem(IFileSystem files, IScheduler scheduler) : IFileSystem
{
    /// <summary>
    /// Gets or sets the function that deletes the removed files of the log directory that contains a path. Returns false if there are none.
    /// </summary>
    public Func<string, bool> ReclaimSpace { get; set; } = static _ => false;

    /// <summary>Gets or sets the action that closes idle files.</summary>
    public Action ReclaimDescriptors { get; set; } = static () => { };

    public TimeProvider Time => scheduler.Time;

    public bool ReservesDeviceNames => files.ReservesDeviceNames;

    /// <summary>Gets the calls that are in progress, without the pauses between their attempts.</summary>
    public FileCalls Calls { get; } = new();

    public IFile Open(string path, FileOpen mode) => new RetryingFile(this, path, Run(path, () => files.Open(path, mode)));

    public IFile OpenUncached(string path) => Run(path, () => files.OpenUncached(path));

    public IFile OpenDirect(string path, bool writesThrough) =>
        new RetryingFile(this, path, Run(path, () => files.OpenDirect(path, writesThrough)));

    public IBlockDevice? DeviceOf(string directory) => files.DeviceOf(directory);

    public Mount? MountOf(string directory) => RunOnce(directory, () => files.MountOf(directory));

    public int TryReadSmall(string path, Span<byte> target)
    {
        using (Calls.Enter(path))
            return files.TryReadSmall(path, target);
    }

    public bool FileExists(string path) => RunOnce(path, () => files.FileExists(path));

    public bool DirectoryExists(string path) => RunOnce(path, () => files.DirectoryExists(path));

    public IReadOnlyList<string> ListFiles(string directory) => Run(directory, () => files.ListFiles(directory));

    public IReadOnlyList<string> ListDirectories(string directory) => Run(directory, () => files.ListDirectories(directory));

    public void CreateDirectory(string path) => Run(path, () => files.CreateDirectory(path));

    public void DeleteFile(string path)
    {
        using (Calls.Enter(path))
            files.DeleteFile(path);
    }

    public void DeleteDirectory(string path) => Run(path, () => files.DeleteDirectory(path));

    public void Rename(string from, string to) => Run(from, () => files.Rename(from, to));

    public long FileLength(string path) => RunOnce(path, () => files.FileLength(path));

    public DateTimeOffset LastModified(string path) => RunOnce(path, () => files.LastModified(path));

    public void SetLastModified(string path, DateTimeOffset time)
    {
        using (Calls.Enter(path))
            files.SetLastModified(path, time);
    }

    public long FreeBytes(string directory) => RunOnce(directory, () => files.FreeBytes(directory));

    public long TotalBytes(string directory) => RunOnce(directory, () => files.TotalBytes(directory));

    public void FlushDirectory(string directory) => Run(directory, () => files.FlushDirectory(directory));

    public IDisposable Lock(string path) => Run(path, () => files.Lock(path));

    /// <summary>Reclaims what an operation lacked. Returns whether to try the operation again.</summary>
    internal bool ShouldRetry(DiskException failure, int attempt)
    {
        if (failure.Failure == DiskFailure.Full)
            return attempt == 0 && ReclaimSpace(failure.Path);
        if (failure.Failure != DiskFailure.Exhausted || attempt == Limits.ShortageRetries)
            return false;
        ReclaimDescriptors();
        // Pauses of 1, 4, 16 and 64 ms: the caller may be a socket thread whose connections hold the missing descriptors.
        if (attempt > 0)
            scheduler.Pause(Backoff.WithoutJitter(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(64), 2 * (attempt - 1)));
        return true;
    }

    /// <summary>Runs an operation, and repeats it while <see cref="ShouldRetry"/> says so.</summary>
    internal void Run(string path, Action operation) => Run(path, () =>
        {
            operation();
            return true;
        });

    private T RunOnce<T>(string path, Func<T> operation)
    {
        using (Calls.Enter(path))
            return operation();
    }

    private T Run<T>(string path, Func<T> operation)
    {
        for (int attempt = 0; ; attempt++)
        {
            try
            {
                return RunOnce(path, operation);
            }
            catch (DiskException failure)
            {
                if (!ShouldRetry(failure, attempt))
                    throw;
            }
        }
    }
}
