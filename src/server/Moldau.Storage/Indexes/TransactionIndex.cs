using System.Buffers.Binary;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Files;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Indexes;

/// <summary>Represents an aborted transaction.</summary>
/// <param name="ProducerId">The producer.</param>
/// <param name="FirstOffset">The offset of its first record in the partition.</param>
/// <param name="LastOffset">The offset of its abort marker.</param>
/// <param name="LastStableOffset">The last stable offset of the partition after the marker.</param>
public readonly record struct AbortedTransaction(ProducerId ProducerId, long FirstOffset, long LastOffset, long LastStableOffset)
{
    /// <summary>The size of an entry in a transaction index.</summary>
    public const int EntryBytes = TransactionIndex.EntryBytes;

    /// <summary>Reads an entry of a transaction index. Returns false if it is damaged or of an unknown version.</summary>
    public static bool TryRead(ReadOnlySpan<byte> entry, out AbortedTransaction aborted)
    {
        aborted = Read(entry);
        return BinaryPrimitives.ReadInt16BigEndian(entry) == 0 && aborted.FirstOffset < aborted.LastOffset;
    }

    internal static AbortedTransaction Read(ReadOnlySpan<byte> entry) =>
        new(
            (ProducerId)BinaryPrimitives.ReadInt64BigEndian(entry[2..]),
            BinaryPrimitives.ReadInt64BigEndian(entry[10..]),
            BinaryPrimitives.ReadInt64BigEndian(entry[18..]),
            BinaryPrimitives.ReadInt64BigEndian(entry[26..])
        );
}

/// <summary>
/// Represents a segment's <c>.txnindex</c>: the aborted transactions whose marker is in the segment, ordered by marker. New entries stay
/// in memory until the segment is flushed, rolled or closed, and the file is created with the first of them. The recovery point never
/// passes an entry that is not durable, and recovery rebuilds those above it. Changed under the lock of the log, read and flushed without
/// it.
/// </summary>
internal sealed class TransactionIndex(IFileSystem files, LogFolder folder, string name)
{
    public const int EntryBytes = 34;

    private const int EntriesPerRead = 1024;

    private readonly Lock fileGate = new();
    private volatile Content? content;
    private int entriesInFile;
    private bool hasRest;
    private bool isAbandoned;
    private volatile bool isDirty;

    public string Name { get; private set; } = name;

    public string Path => folder.PathOf(Name);

    /// <summary>Gets whether there are unflushed changes.</summary>
    public bool Dirty => isDirty;

    /// <summary>Gets or sets whether the file may be new, so that its folder has to be flushed before the entries are durable.</summary>
    public bool NameUnflushed { get; set; }

    /// <summary>Gets whether the entries have been read from the file.</summary>
    public bool IsLoaded => content is not null;

    /// <summary>Gets whether the file has zeros or a part of an entry after its entries.</summary>
    public bool HasRest => hasRest;

    /// <summary>Gets the entries. They are read from the file once.</summary>
    /// <exception cref="IndexException">The file is damaged.</exception>
    public ArraySegment<AbortedTransaction> Entries => (content ?? LoadOnce()).Entries;

    /// <summary>Returns the entries whose marker is at or above an offset.</summary>
    /// <exception cref="IndexException">The file is damaged.</exception>
    public ArraySegment<AbortedTransaction> EntriesFrom(long offset)
    {
        ArraySegment<AbortedTransaction> all = Entries;
        int low = 0;
        for (int high = all.Count; low < high; )
        {
            int middle = (low + high) / 2;
            (low, high) = all[middle].LastOffset < offset ? (middle + 1, high) : (low, middle);
        }

        return all[low..];
    }

    /// <summary>Reads the entries unless they are known. Returns false if the file is damaged.</summary>
    public bool TryLoad()
    {
        try
        {
            _ = Entries;
            return true;
        }
        catch (IndexException)
        {
            return false;
        }
    }

    /// <summary>Records that the folder has no such file, so that nobody has to look for it. Before the index is in use.</summary>
    public void MarkAbsent() => content = new Content([], 0);

    /// <summary>Adds an entry in memory.</summary>
    public void Append(in AbortedTransaction aborted)
    {
        ArraySegment<AbortedTransaction> before = Entries;
        Invariant.That(before.Count == 0 || before[^1].LastOffset < aborted.LastOffset);
        AbortedTransaction[] room = before.Array!;
        if (before.Count == room.Length)
            Array.Resize(ref room, Math.Max(4, 2 * room.Length));
        room[before.Count] = aborted;
        content = new Content(room, before.Count + 1);
        isDirty = true;
    }

    /// <summary>
    /// Writes the new entries without a flush. Without space or descriptors they stay in memory, and the next flush writes them or fails.
    /// </summary>
    public void WriteIfPossible()
    {
        if (!isDirty)
            return;
        try
        {
            Persist();
        }
        catch (DiskException missing) when (missing.Failure is DiskFailure.Full or DiskFailure.Exhausted) { }
    }

    /// <summary>Removes entries whose marker is at or above an offset.</summary>
    public void TruncateTo(long offset)
    {
        ArraySegment<AbortedTransaction> before = Entries;
        int keep = before.Count - EntriesFrom(offset).Count;
        if (keep == before.Count && !hasRest)
            return;
        lock (fileGate)
        {
            if (hasRest || keep < entriesInFile)
            {
                using IFile file = files.Open(Path, FileOpen.ReadWrite);
                file.SetLength((long)keep * EntryBytes);
            }

            entriesInFile = Math.Min(entriesInFile, keep);
            // A copy, since the next append must not change what readers still have.
            content = new Content(before[..keep].ToArray(), keep);
            hasRest = false;
            isDirty = true;
        }
    }

    /// <summary>Replaces the file. Its content is flushed, but not its name. Blocking.</summary>
    public void Replace(AbortedTransaction[] all)
    {
        string temporary = Path + SegmentNames.Temporary;
        using (IFile file = files.Open(temporary, FileOpen.CreateEmpty))
        {
            file.Write(0, Encode(all));
            file.Flush();
        }

        files.Rename(temporary, Path);
        NameUnflushed = true;
        content = new Content(all, all.Length);
        entriesInFile = all.Length;
        hasRest = false;
    }

    /// <summary>Returns whether the device has the entries that were written. Blocking.</summary>
    public bool IsStored()
    {
        Content? before;
        int written;
        lock (fileGate)
            (before, written) = (content, entriesInFile);
        byte[]? bytes = Integrity.FileHealing.ReadStored(files, Path, Limits.AbortedTransactionsPerSegmentMax * EntryBytes);
        return before is null || bytes.AsSpan().StartsWith(Encode(before.Entries.AsSpan(0, written)));
    }

    /// <summary>Writes and flushes all entries. Blocking.</summary>
    public void Flush()
    {
        if (!Dirty)
            return;
        isDirty = false;
        try
        {
            Persist();
            files.FlushIfPresent(Path);
        }
        catch (IOException)
        {
            isDirty = true;
            throw;
        }
    }

    /// <summary>Writes no more entries, since the log is removed: a late flush could write them into a new log of its name.</summary>
    public void Abandon()
    {
        lock (fileGate)
            isAbandoned = true;
    }

    /// <summary>Gives the file another name, also if it does not exist yet.</summary>
    public void Rename(string to)
    {
        // A flush meanwhile would create the file again, under its old name.
        lock (fileGate)
        {
            if (files.FileExists(Path))
                files.Rename(Path, folder.PathOf(to));
            Name = to;
        }
    }

    private void Persist()
    {
        lock (fileGate)
        {
            ArraySegment<AbortedTransaction> all = Entries;
            if (isAbandoned || entriesInFile == all.Count)
                return;
            using IFile file = files.Open(Path, FileOpen.OpenOrCreate);
            if (entriesInFile == 0)
                NameUnflushed = true;
            file.Write((long)entriesInFile * EntryBytes, Encode(all.AsSpan(entriesInFile)));
            entriesInFile = all.Count;
        }
    }

    /// <summary>Returns entries in the format of the file.</summary>
    public static byte[] Encode(ReadOnlySpan<AbortedTransaction> transactions)
    {
        byte[] bytes = new byte[transactions.Length * EntryBytes];
        for (int i = 0; i < transactions.Length; i++)
        {
            // The first two bytes are the entry's version, 0.
            Span<byte> entry = bytes.AsSpan(i * EntryBytes, EntryBytes);
            BinaryPrimitives.WriteInt64BigEndian(entry[2..], transactions[i].ProducerId);
            BinaryPrimitives.WriteInt64BigEndian(entry[10..], transactions[i].FirstOffset);
            BinaryPrimitives.WriteInt64BigEndian(entry[18..], transactions[i].LastOffset);
            BinaryPrimitives.WriteInt64BigEndian(entry[26..], transactions[i].LastStableOffset);
        }

        return bytes;
    }

    // With the lock, so that a reader cannot replace what is appended meanwhile.
    private Content LoadOnce()
    {
        lock (fileGate)
            return content ??= Load();
    }

    private Content Load()
    {
        if (!files.FileExists(Path))
            return new Content([], 0);
        using IFile file = files.Open(Path, FileOpen.Read);
        long count = file.Length / EntryBytes;
        if (count > Limits.AbortedTransactionsPerSegmentMax)
            throw new IndexException(Path, $"{count} entries, more than a segment can have");
        var loaded = new AbortedTransaction[count];
        byte[] window = new byte[Math.Min(loaded.Length, EntriesPerRead) * EntryBytes];
        int valid = 0;
        for (int i = 0; i < loaded.Length; i++)
        {
            int at = i % EntriesPerRead * EntryBytes;
            if (at == 0)
                Fill(file, (long)i * EntryBytes, window.AsSpan(0, Math.Min(loaded.Length - i, EntriesPerRead) * EntryBytes));
            ReadOnlySpan<byte> entry = window.AsSpan(at, EntryBytes);
            // A power cut may have kept the length of the file and lost its content.
            if (!entry.ContainsAnyExcept((byte)0))
                continue;
            bool isNext = AbortedTransaction.TryRead(entry, out AbortedTransaction next) && valid == i;
            if (!isNext || (valid > 0 && next.LastOffset <= loaded[valid - 1].LastOffset))
                throw new IndexException(Path, $"entry {i} is not an aborted transaction");
            loaded[valid++] = next;
        }

        entriesInFile = valid;
        hasRest = (long)valid * EntryBytes < file.Length;
        return new Content(loaded, valid);
    }

    private void Fill(IFile file, long position, Span<byte> window)
    {
        if (file.ReadFully(position, window) is var read && read < window.Length)
            throw new IndexException(Path, $"the file ends at byte {position + read}");
    }

    // Replaced as a whole. Appends use the rest of the array, which earlier readers do not see.
    private sealed record Content(AbortedTransaction[] Room, int Count)
    {
        public ArraySegment<AbortedTransaction> Entries => new(Room, 0, Count);
    }
}
