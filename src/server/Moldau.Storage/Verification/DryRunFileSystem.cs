using Moldau.Runtime.Files;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Verification;

/// <summary>
/// Represents a file system that reads from another one and keeps all changes in memory. A start that runs on it shows what a start would
/// do. Thread-safe.
/// </summary>
internal sealed class DryRunFileSystem(IFileSystem disk) : IFileSystem
{
    private readonly Dictionary<string, DryRunContent?> files = new(StringComparer.Ordinal);
    private readonly Dictionary<string, bool> folders = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> renamedFolders = new(StringComparer.Ordinal);
    private int pages;

    /// <summary>Gets the underlying file system.</summary>
    public IFileSystem Disk => disk;

    /// <summary>Gets the lock of the state, including that of open files.</summary>
    public Lock Gate { get; } = new();

    /// <summary>Returns the path to which a folder was renamed, or null.</summary>
    public string? NewPathOf(string folder)
    {
        lock (Gate)
            return renamedFolders.GetValueOrDefault(folder);
    }

    /// <summary>Returns what has happened to a file on the disk.</summary>
    public (StartOutcome Outcome, long Length) ChangeOf(string path)
    {
        lock (Gate)
        {
            long before = disk.FileLength(path);
            if (!files.TryGetValue(path, out DryRunContent? now))
                return (StartOutcome.Kept, before);
            if (now is null)
            {
                string? moved = files.FirstOrDefault(file => file.Value?.Source == path).Key;
                bool isRemoved = moved is null || moved.EndsWith(SegmentNames.Deleted, StringComparison.Ordinal);
                return (isRemoved ? StartOutcome.Removed : StartOutcome.Renamed, 0);
            }

            if (now.Source != path || now.IsWritten || now.SourceBytes < Math.Min(now.Length, before))
                return (StartOutcome.Rebuilt, now.Length);
            return now.Length < before ? (StartOutcome.Cut, now.Length) : (StartOutcome.Kept, before);
        }
    }

    /// <inheritdoc/>
    public IFile Open(string path, FileOpen mode)
    {
        lock (Gate)
        {
            DryRunContent? content = Find(path);
            if (mode == FileOpen.CreateEmpty || (content is null && mode == FileOpen.OpenOrCreate))
                files[path] = content = new DryRunContent(null, 0);
            if (content is null)
                throw new FileNotFoundException($"{path}: there is no such file", path);
            IFile? original = content is { Source: { } source, SourceBytes: > 0 } ? disk.Open(source, FileOpen.Read) : null;
            return new DryRunFile(this, content, original);
        }
    }

    /// <inheritdoc/>
    public bool FileExists(string path)
    {
        lock (Gate)
            return files.TryGetValue(path, out DryRunContent? content) ? content is not null : disk.FileExists(path);
    }

    /// <inheritdoc/>
    public bool DirectoryExists(string path)
    {
        lock (Gate)
            return folders.TryGetValue(path, out bool exists) ? exists : disk.DirectoryExists(path);
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> ListFiles(string directory) =>
        List(directory, disk.ListFiles, files, static content => content is not null);

    /// <inheritdoc/>
    public IReadOnlyList<string> ListDirectories(string directory) =>
        List(directory, disk.ListDirectories, folders, static exists => exists);

    /// <inheritdoc/>
    public void CreateDirectory(string path)
    {
        lock (Gate)
            folders[path] = true;
    }

    /// <inheritdoc/>
    public void DeleteFile(string path)
    {
        lock (Gate)
            files[path] = null;
    }

    /// <inheritdoc/>
    public void DeleteDirectory(string path)
    {
        lock (Gate)
        {
            foreach (string name in ListFiles(path))
                files[Path.Join(path, name)] = null;
            folders[path] = false;
        }
    }

    /// <inheritdoc/>
    public void Rename(string from, string to)
    {
        lock (Gate)
        {
            if (DirectoryExists(from))
            {
                foreach (string name in ListFiles(from))
                    RenameFile(Path.Join(from, name), Path.Join(to, name));
                folders[from] = false;
                folders[to] = true;
                renamedFolders[from] = to;
            }
            else
            {
                RenameFile(from, to);
            }
        }
    }

    /// <inheritdoc/>
    public long FileLength(string path)
    {
        lock (Gate)
            return files.TryGetValue(path, out DryRunContent? content) && content is not null ? content.Length : disk.FileLength(path);
    }

    /// <inheritdoc/>
    public DateTimeOffset LastModified(string path)
    {
        lock (Gate)
            return disk.LastModified(files.TryGetValue(path, out DryRunContent? content) && content?.Source is { } source ? source : path);
    }

    /// <inheritdoc/>
    public void SetLastModified(string path, DateTimeOffset time) { }

    /// <inheritdoc/>
    public long FreeBytes(string directory) => disk.FreeBytes(directory);

    /// <inheritdoc/>
    public long TotalBytes(string directory) => disk.TotalBytes(directory);

    /// <inheritdoc/>
    public void FlushDirectory(string directory) { }

    /// <inheritdoc/>
    public IDisposable Lock(string path) => new NullLock();

    /// <summary>Counts a page in memory.</summary>
    /// <exception cref="IOException">There are too many pages.</exception>
    public void CountPage()
    {
        if (++pages > Limits.DryRunPagesMax)
            throw new IOException("a start would write more than fits in memory");
    }

    private string[] List<T>(
        string directory,
        Func<string, IReadOnlyList<string>> onDisk,
        Dictionary<string, T> changes,
        Func<T, bool> exists
    )
    {
        lock (Gate)
        {
            var names = new SortedSet<string>(disk.DirectoryExists(directory) ? onDisk(directory) : [], StringComparer.Ordinal);
            foreach ((string path, T change) in changes.Where(each => Path.GetDirectoryName(each.Key) == directory))
            {
                if (exists(change))
                    names.Add(Path.GetFileName(path));
                else
                    names.Remove(Path.GetFileName(path));
            }

            return [.. names];
        }
    }

    private void RenameFile(string from, string to)
    {
        DryRunContent content = Find(from) ?? throw new FileNotFoundException($"{from}: there is no such file", from);
        files[from] = null;
        files[to] = content;
    }

    private DryRunContent? Find(string path)
    {
        if (files.TryGetValue(path, out DryRunContent? known))
            return known;
        if (!disk.FileExists(path))
            return null;
        return files[path] = new DryRunContent(path, disk.FileLength(path));
    }

    private sealed class NullLock : IDisposable
    {
        public void Dispose() { }
    }
}
