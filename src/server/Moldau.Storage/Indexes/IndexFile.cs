using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Files;

namespace Moldau.Storage.Indexes;

/// <summary>
/// Stores entries of a fixed size in a file, for offset and time indexes. New entries are kept in memory and written when the segment is
/// rolled, flushed for a checkpoint or closed, or when there are too many. The file is opened only for searches that
/// <see cref="IndexPageCache"/> cannot answer. Changed under the lock of the log. Read without it, through an immutable view of the entries
/// in the file and in memory.
/// </summary>
internal sealed class IndexFile(IFileSystem files, IndexPageCache cache, LogFolder folder, string name, int entryBytes)
{
    private readonly int number = cache.NextFile();
    private readonly int entryBytes = entryBytes;
    private volatile View view = View.Unknown;

    /// <summary>Gets the number of entries. The file size is read once.</summary>
    public int Count => Current.Count;

    /// <summary>Gets whether entries are missing in the file.</summary>
    public bool HasPending => view.Pending > 0 || !view.Exists;

    public string Name { get; private set; } = name;

    public string Path => folder.PathOf(Name);

    /// <summary>Gets the current view.</summary>
    public View Current
    {
        get
        {
            View now = view;
            if (now != View.Unknown)
                return now;
            bool exists = files.FileExists(Path);
            now = new View(exists ? checked((int)(files.FileLength(Path) / entryBytes)) : 0, exists, generation: 0);
            // A reader must not replace the view of an append that came first.
            Interlocked.CompareExchange(ref view, now, View.Unknown);
            return view;
        }
    }

    /// <summary>Gets the current view; null if that would have to look at the file.</summary>
    public View? Known => view is var now && now != View.Unknown ? now : null;

    /// <summary>Returns whether some entries can be added without using the file.</summary>
    public bool HasRoomInMemory(int entries) => Known?.Pending + entries <= Limits.PendingIndexEntriesMax;

    /// <summary>Records that the folder has no such file, so that nobody has to look for it. Before the index is in use.</summary>
    public void MarkAbsent() => view = View.Absent;

    /// <summary>Gets whether the file exists and contains complete entries only.</summary>
    public bool IsConsistent => files.FileExists(Path) && files.FileLength(Path) % entryBytes == 0;

    /// <summary>Removes the part of an entry with which a crash or damage has left the file. Before the index is in use.</summary>
    public void DropPartialEntry()
    {
        if (!Current.Exists || IsConsistent)
            return;
        using IFile file = files.Open(Path, FileOpen.ReadWrite);
        file.SetLength(file.Length / entryBytes * entryBytes);
    }

    /// <summary>Adds an entry.</summary>
    public void Append(ReadOnlySpan<byte> entry)
    {
        Invariant.That(entry.Length == entryBytes);
        View now = Current;
        if (now.Pending > 0 && now.Pending % Limits.PendingIndexEntriesMax == 0)
        {
            TryPersist();
            now = view;
        }

        view = now.Add(entry);
    }

    // The batch is in the log already. Without space or descriptors its entry stays in memory until the next attempt.
    private void TryPersist()
    {
        try
        {
            Persist();
        }
        catch (DiskException missing)
            when (missing.Failure is DiskFailure.Full or DiskFailure.Exhausted && view.Pending < Limits.PendingIndexEntriesKept) { }
    }

    /// <summary>Writes the entries in memory to the file. Creates it if it is absent. Does not flush.</summary>
    public void Persist()
    {
        View now = Current;
        if (now.Pending == 0 && now.Exists)
            return;
        using (IFile file = files.Open(Path, FileOpen.OpenOrCreate))
        {
            long end = (long)now.InFile * entryBytes;
            if (file.Length > end)
                file.SetLength(end);
            if (now.Pending > 0)
                file.Write(end, now.PendingBytes(entryBytes));
        }

        view = new View(now.Count, exists: true, now.Generation);
    }

    /// <summary>Flushes the file. Blocking.</summary>
    public void Flush() => files.FlushIfPresent(Path);

    /// <summary>Removes all but the first entries, also from the file. Returns whether the file has changed.</summary>
    public bool Truncate(int count)
    {
        View now = Current;
        Invariant.That(count <= now.Count);
        if (count >= now.InFile)
        {
            view = now.Keep(count - now.InFile);
            return false;
        }

        using (IFile file = files.Open(Path, FileOpen.OpenOrCreate))
            file.SetLength((long)count * entryBytes);
        view = new View(count, exists: true, now.Generation + 1);
        return true;
    }

    /// <summary>Replaces the file by that of another index, which has no entries in memory.</summary>
    public void Replace(IndexFile by)
    {
        Invariant.That(!by.HasPending);
        View before = Current;
        files.Rename(by.Path, Path);
        view = new View(by.Count, exists: true, before.Generation + 1);
    }

    /// <summary>Gives the file another name, also if it does not exist yet.</summary>
    public void Rename(string to)
    {
        if (files.FileExists(Path))
            files.Rename(Path, folder.PathOf(to));
        Name = to;
    }

    /// <summary>
    /// Returns a reader of the current view. If it may not wait for the disk, it can throw a <see cref="ColdReadException"/>.
    /// </summary>
    public Reader Read(bool mayWait = true) => new(this, Current, mayWait);

    private ReadOnlySpan<byte> ReadPage(View now, int page, bool mayWait)
    {
        var key = new IndexPageKey(number, now.Generation, page);
        int entries = IndexPageCache.PageBytes / entryBytes,
            first = page * entries;
        int bytes = Math.Min(entries, now.InFile - first) * entryBytes;
        ReadOnlySpan<byte> known = cache.Find(key);
        // The last page may have grown since it was cached.
        if (known.Length >= bytes)
            return known;
        byte[] read = new byte[bytes];
        using (IFile file = files.Open(Path, FileOpen.Read))
        {
            int count = mayWait ? file.Read((long)first * entryBytes, read) : file.ReadCached((long)first * entryBytes, read);
            if (count < 0)
                throw new ColdReadException();
            if (count != bytes)
                throw new IndexException(Path, $"entry {first + (count / entryBytes)} is missing in the file");
        }

        cache.Keep(key, read);
        return read;
    }

    /// <summary>Represents the entries in the file and those in memory. Entries are added only after those that a view contains.</summary>
    internal sealed class View(int inFile, bool exists, int generation, byte[]? pending = null, int count = 0)
    {
        public static readonly View Unknown = new(0, exists: false, generation: 0),
            Absent = new(0, exists: false, generation: 0);

        private readonly byte[] pending = pending ?? [];

        public int InFile => inFile;

        public bool Exists => exists;

        /// <summary>Gets the number of truncations of the file.</summary>
        public int Generation => generation;

        public int Pending => count;

        public int Count => InFile + Pending;

        public ReadOnlySpan<byte> PendingBytes(int entryBytes) => pending.AsSpan(0, Pending * entryBytes);

        public View Add(ReadOnlySpan<byte> entry)
        {
            byte[] target = pending;
            int at = Pending * entry.Length;
            if (at + entry.Length > target.Length)
            {
                target = new byte[Math.Max(entry.Length * 4, target.Length * 2)];
                pending.AsSpan(0, at).CopyTo(target);
            }

            entry.CopyTo(target.AsSpan(at));
            return new View(InFile, Exists, Generation, target, Pending + 1);
        }

        // Copied, since later entries overwrite the removed ones, which an older view may still read.
        public View Keep(int entries) => new(InFile, Exists, Generation, pending.ToArray(), entries);
    }

    /// <summary>Reads the entries of a view.</summary>
    internal readonly ref struct Reader(IndexFile index, View view, bool mayWait)
    {
        public int Count => view.Count;

        /// <summary>Returns the bytes of an entry. Valid until the next call.</summary>
        public ReadOnlySpan<byte> Entry(int number)
        {
            Invariant.That(number >= 0 && number < view.Count);
            int bytes = index.entryBytes;
            if (number >= view.InFile)
                return view.PendingBytes(bytes).Slice((number - view.InFile) * bytes, bytes);
            (int page, int at) = Math.DivRem(number, IndexPageCache.PageBytes / bytes);
            return index.ReadPage(view, page, mayWait).Slice(at * bytes, bytes);
        }
    }
}

/// <summary>The exception for an index that does not match its log file. It is rebuilt.</summary>
internal sealed class IndexException(string path, string reason) : IOException($"{path}: {reason}");
