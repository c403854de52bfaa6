namespace Moldau.Storage.Files;

/// <summary>
/// Holds the open files of a <see cref="ReopeningFileSystem"/> by their current names, and a lock for the names in each folder. Its own lock
/// is never held during a call of the file system, so a disk that hangs delays no other. Thread-safe.
/// </summary>
internal sealed class OpenFileTable
{
    private readonly object gate = new();
    private readonly Dictionary<string, List<ReopeningFile>> byFolder = new(StringComparer.Ordinal);
    private readonly HashSet<string> held = new(StringComparer.Ordinal);

    /// <summary>Locks the names beside a file.</summary>
    public FolderHold Hold(string path) => Hold([FolderOf(path)]);

    /// <summary>Locks the names that a rename changes: those beside a file or folder, and those in the folder.</summary>
    public FolderHold Hold(string from, string to) => Hold([FolderOf(from), Normalize(from), Normalize(to)]);

    /// <summary>Returns the open files that have a path, or are in the folder of that path.</summary>
    public ReopeningFile[] Find(string path)
    {
        path = Normalize(path);
        lock (gate)
        {
            if (byFolder.TryGetValue(path, out List<ReopeningFile>? inside))
                return [.. inside];
            return byFolder.TryGetValue(FolderOf(path), out List<ReopeningFile>? beside)
                ? [.. beside.Where(file => file.Path == path)]
                : [];
        }
    }

    public void Add(ReopeningFile file, string path)
    {
        lock (gate)
        {
            file.Path = Normalize(path);
            if (!byFolder.TryGetValue(FolderOf(path), out List<ReopeningFile>? beside))
                byFolder[FolderOf(path)] = beside = [];
            beside.Add(file);
        }
    }

    /// <summary>Forgets a closed file. Returns whether its deletion has waited for that.</summary>
    public bool Remove(ReopeningFile file)
    {
        lock (gate)
        {
            string folder = FolderOf(file.Path);
            byFolder[folder].Remove(file);
            if (byFolder[folder].Count == 0)
                byFolder.Remove(folder);
            return file.IsDeleted;
        }
    }

    /// <summary>Records the rename of a file or folder. Returns whether it concerns an open file.</summary>
    public bool Rename(string from, string to, bool isDeleted)
    {
        lock (gate)
        {
            ReopeningFile[] open = Find(from);
            foreach (ReopeningFile file in open)
            {
                Remove(file);
                Add(file, file.Path == Normalize(from) ? to : Path.Join(to, Path.GetFileName(file.Path)));
                file.IsDeleted |= isDeleted;
            }

            return open.Length > 0;
        }
    }

    private static string FolderOf(string path) => Path.GetDirectoryName(path) ?? "";

    // Windows has two separators. GetDirectoryName returns only one of them.
    private static string Normalize(string path) => Path.Join(FolderOf(path), Path.GetFileName(path));

    private FolderHold Hold(string[] folders)
    {
        lock (gate)
        {
            while (held.Overlaps(folders))
                Monitor.Wait(gate);
            held.UnionWith(folders);
        }

        return new FolderHold(this, folders);
    }

    /// <summary>Represents the lock of some folders, until it is disposed.</summary>
    internal readonly struct FolderHold(OpenFileTable table, string[] folders) : IDisposable
    {
        public void Dispose()
        {
            lock (table.gate)
            {
                table.held.ExceptWith(folders);
                Monitor.PulseAll(table.gate);
            }
        }
    }
}
