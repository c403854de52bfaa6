using Moldau.Runtime.Files;
using Moldau.Storage.Files;

namespace Moldau.Testing.Disks;

/// <summary>
/// Represents a disk in memory, which outlives the nodes that use it and disappears with the process. Names are case-sensitive. Flushes do
/// nothing, because there is no power cut. Thread-safe.
/// </summary>
internal sealed class MemoryFileSystem(TimeProvider time) : IFileSystem
{
    // The size of a volume that is never full.
    private const long Endless = 1L << 50;

    private static readonly char[] Separators = ['/', '\\'];

    private readonly Lock gate = new();
    private readonly MemoryFolder root = new() { Modified = time.GetUtcNow() };
    private readonly HashSet<MemoryFileContent> locked = [];

    public IFile Open(string path, FileOpen mode)
    {
        lock (gate)
        {
            object? found = Find(path);
            if (found is MemoryFolder)
                throw new DiskException(DiskFailure.Denied, path, $"{path} is a folder");
            if (found is MemoryFileContent existing && mode != FileOpen.CreateEmpty)
                return new MemoryFile(existing, time);
            if (mode is FileOpen.Read or FileOpen.ReadWrite)
                throw new FileNotFoundException($"no file {path}", path);
            // A replaced file stays as it is, because a region of it may still be on its way to a client.
            var created = new MemoryFileContent { Modified = time.GetUtcNow() };
            (MemoryFolder folder, string name) = Place(path);
            folder.Files[name] = created;
            return new MemoryFile(created, time);
        }
    }

    public bool FileExists(string path)
    {
        lock (gate)
            return Find(path) is MemoryFileContent;
    }

    public bool DirectoryExists(string path)
    {
        lock (gate)
            return Find(path) is MemoryFolder;
    }

    public IReadOnlyList<string> ListFiles(string directory)
    {
        lock (gate)
            return [.. Folder(directory).Files.Keys];
    }

    public IReadOnlyList<string> ListDirectories(string directory)
    {
        lock (gate)
            return [.. Folder(directory).Folders.Keys];
    }

    public void CreateDirectory(string path)
    {
        lock (gate)
        {
            MemoryFolder folder = root;
            foreach (string part in Parts(path))
            {
                if (folder.Files.ContainsKey(part))
                    throw new DiskException(DiskFailure.Io, path, $"{part} in {path} is a file");
                if (!folder.Folders.TryGetValue(part, out MemoryFolder? next))
                    folder.Folders.Add(part, next = new MemoryFolder { Modified = time.GetUtcNow() });
                folder = next;
            }
        }
    }

    public void DeleteFile(string path)
    {
        lock (gate)
        {
            if (Find(path) is not MemoryFileContent)
                return;
            (MemoryFolder folder, string name) = Place(path);
            folder.Files.Remove(name);
        }
    }

    public void DeleteDirectory(string path)
    {
        lock (gate)
        {
            if (Find(path) is not MemoryFolder)
                return;
            (MemoryFolder folder, string name) = Place(path);
            folder.Folders.Remove(name);
        }
    }

    public void Rename(string from, string to)
    {
        lock (gate)
        {
            object moved = Find(from) ?? throw new FileNotFoundException($"no file or folder {from}", from);
            (MemoryFolder source, string oldName) = Place(from);
            (MemoryFolder target, string newName) = Place(to);
            if (target.Folders.ContainsKey(newName) || (moved is MemoryFolder && target.Files.ContainsKey(newName)))
                throw new DiskException(DiskFailure.Io, to, $"{to} exists");
            if (moved is MemoryFolder folder)
            {
                source.Folders.Remove(oldName);
                target.Folders.Add(newName, folder);
            }
            else
            {
                source.Files.Remove(oldName);
                target.Files[newName] = (MemoryFileContent)moved;
            }
        }
    }

    public long FileLength(string path)
    {
        lock (gate)
            return (Find(path) as MemoryFileContent ?? throw new FileNotFoundException($"no file {path}", path)).Length;
    }

    public DateTimeOffset LastModified(string path)
    {
        lock (gate)
        {
            return Find(path) switch
            {
                MemoryFileContent file => file.Modified,
                MemoryFolder folder => folder.Modified,
                _ => throw new FileNotFoundException($"no file {path}", path),
            };
        }
    }

    public void SetLastModified(string path, DateTimeOffset modified)
    {
        lock (gate)
        {
            switch (Find(path))
            {
                case MemoryFileContent file:
                    file.Modified = modified;
                    break;
                case MemoryFolder folder:
                    folder.Modified = modified;
                    break;
                default:
                    throw new FileNotFoundException($"no file {path}", path);
            }
        }
    }

    public long FreeBytes(string directory) => Endless;

    public long TotalBytes(string directory) => Endless;

    public void FlushDirectory(string directory)
    {
        lock (gate)
            Folder(directory);
    }

    public IDisposable Lock(string path)
    {
        string file = DirectoryExists(path) ? $"{path}/.lock" : path;
        Open(file, FileOpen.OpenOrCreate).Dispose();
        lock (gate)
        {
            var content = (MemoryFileContent)Find(file)!;
            if (!locked.Add(content))
                throw new DiskException(DiskFailure.Taken, path, $"cannot lock {path}: another node is running on this directory");
            return new HeldLock(this, content);
        }
    }

    private static string[] Parts(string path) => path.Split(Separators, StringSplitOptions.RemoveEmptyEntries);

    private object? Find(string path)
    {
        MemoryFolder folder = root;
        string[] parts = Parts(path);
        for (int i = 0; i < parts.Length; i++)
        {
            if (folder.Folders.TryGetValue(parts[i], out MemoryFolder? next))
                folder = next;
            else
                return i == parts.Length - 1 ? folder.Files.GetValueOrDefault(parts[i]) : null;
        }

        return folder;
    }

    private MemoryFolder Folder(string path) =>
        Find(path) as MemoryFolder ?? throw new DiskException(DiskFailure.Io, path, $"no folder {path}");

    private (MemoryFolder Folder, string Name) Place(string path)
    {
        string[] parts = Parts(path);
        if (parts.Length == 0)
            throw new DiskException(DiskFailure.Io, path, $"{path} is the root");
        MemoryFolder folder = root;
        foreach (string part in parts.AsSpan(..^1))
        {
            if (!folder.Folders.TryGetValue(part, out folder!))
                throw new DiskException(DiskFailure.Io, path, $"no folder {part} in {path}");
        }

        return (folder, parts[^1]);
    }

    private sealed class MemoryFolder
    {
        public SortedDictionary<string, MemoryFolder> Folders { get; } = new(StringComparer.Ordinal);

        public SortedDictionary<string, MemoryFileContent> Files { get; } = new(StringComparer.Ordinal);

        public DateTimeOffset Modified { get; set; }
    }

    private sealed class HeldLock(MemoryFileSystem owner, MemoryFileContent content) : IDisposable
    {
        public void Dispose()
        {
            lock (owner.gate)
                owner.locked.Remove(content);
        }
    }
}
