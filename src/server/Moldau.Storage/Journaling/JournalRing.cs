using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Represents the files of a journal as a queue: full ones, the current one, and free ones. Their generations are consecutive in that
/// order. Thread-safe. The <see cref="Journal"/> serialises frames and the beginning of releases.
/// </summary>
internal sealed class JournalRing(LogDirectory directory, long configuredBytes)
{
    // Never held while the disk is used.
    private readonly Lock gate = new();

    // Held while headers are written, which happens in the order of their generations.
    private readonly Lock headersGate = new();
    private readonly Queue<JournalFile> free = new(),
        unlabelled = new();
    private readonly List<JournalFile> full = [];
    private volatile JournalFile[] files = [];
    private volatile JournalFile? current;
    private Memory<byte> header;
    private long id,
        generations,
        frames,
        capacity,
        fullBytes,
        freeBytes,
        firstLive;
    private int releasing,
        labelled;

    /// <summary>Gets the id of the journal.</summary>
    public long Id
    {
        get
        {
            lock (gate)
                return id != 0 ? id : id = JournalMark.IdMin + (long)(directory.Unique() % (JournalMark.IdMin - 1));
        }
    }

    /// <summary>Gets whether the directory may have a ring.</summary>
    public bool IsConfigured => configuredBytes > 0;

    /// <summary>Gets whether the ring takes frames.</summary>
    public bool Exists => current is not null;

    /// <summary>Gets the size up to which the ring grows. Blocking the first time.</summary>
    public long Capacity =>
        capacity > 0
            ? capacity
            : capacity = Math.Max(Limits.JournalBytesMin, Math.Min(configuredBytes, directory.TotalBytes / Limits.JournalShare));

    /// <summary>Gets the files in the order of their numbers. The array is never modified.</summary>
    public JournalFile[] Files => files;

    /// <summary>Gets the room that is used, and that no release is about to free.</summary>
    public long FreshBytes => FullBytes + (current?.UsedBytes ?? 0);

    /// <summary>Gets the part of <see cref="FreshBytes"/> in full files.</summary>
    public long FullBytes => Volatile.Read(ref fullBytes);

    /// <summary>Gets the oldest generation whose frames are not void.</summary>
    public long FirstLive => Volatile.Read(ref firstLive);

    /// <summary>Gets the generation of the current file.</summary>
    public long Generation => current?.Generation!.Value.Number ?? FirstLive;

    /// <summary>Gets the size of the free files.</summary>
    public long FreeBytes => Volatile.Read(ref freeBytes);

    /// <summary>Gets when the oldest frame of <see cref="FreshBytes"/> was written; null if there is none.</summary>
    public long? FreshSinceMs
    {
        get
        {
            lock (gate)
                return full.Count > releasing ? full[releasing].BegunMs
                    : current is { UsedBytes: > 0 } file ? file.BegunMs
                    : null;
        }
    }

    /// <summary>Gets the size of the largest frame that needs no file to be extended, and whether a free file is left.</summary>
    public (int Bytes, bool HasFree) Room
    {
        get
        {
            lock (gate)
                return free.TryPeek(out JournalFile? next)
                    ? (Math.Max(current!.RoomBytes, next.RoomBytes), true)
                    : (current!.RoomBytes, false);
        }
    }

    /// <summary>Writes a frame durably: to the current file, or to the next if that has no room. Blocking.</summary>
    public void Append(JournalFrame frame)
    {
        lock (gate)
        {
            if (frame.Length > current!.RoomBytes && free.Count > 0)
                Advance(directory.UptimeMs);
        }

        current.Append(frame, frames, directory.UptimeMs);
        frames++;
    }

    /// <summary>Returns the files that a release is going to free; none if no file is full.</summary>
    /// <param name="includesCurrent">Whether the current file counts as full, if a free one can replace it.</param>
    public JournalFile[] BeginRelease(bool includesCurrent)
    {
        lock (gate)
        {
            if (includesCurrent && current is { UsedBytes: > 0 } && free.Count > 0)
                Advance(directory.UptimeMs);
            releasing = full.Count;
            Volatile.Write(ref fullBytes, 0);
            return [.. full];
        }
    }

    /// <summary>Frees the files of the release, whose logs are flushed in place. Blocking. Can be repeated after a shortage.</summary>
    public void EndRelease()
    {
        lock (headersGate)
        {
            lock (gate)
            {
                full[..releasing].ForEach(unlabelled.Enqueue);
                full.RemoveRange(0, releasing);
                releasing = 0;
            }

            Label();
        }
    }

    /// <summary>Takes a file whose zeros and name are durable, and makes it a free one. Blocking.</summary>
    public void Add(JournalFile file)
    {
        lock (headersGate)
        {
            files = [.. files, file];
            unlabelled.Enqueue(file);
            Label();
        }
    }

    /// <summary>Closes the files. They stay for the next start.</summary>
    public void Close() => Array.ForEach(files, static file => file.Close());

    /// <summary>Deletes the ring, whose entries are no longer needed. Blocking.</summary>
    public void Delete()
    {
        lock (headersGate)
        {
            string[] oldestFirst = [.. files.OrderBy(static file => file.Generation?.Number).Select(static file => file.Path)];
            Close();
            lock (gate)
            {
                free.Clear();
                full.Clear();
                unlabelled.Clear();
                (files, current, releasing, labelled) = ([], null, 0, 0);
                (fullBytes, freeBytes, firstLive) = (0, 0, generations);
            }

            JournalNames.Delete(directory.Files, directory.Path, oldestFirst);
        }
    }

    // Gives the next generations to the files that were released or added. Called with headersGate held. Can be repeated after a shortage.
    private void Label()
    {
        for (; unlabelled.TryPeek(out JournalFile? file); unlabelled.Dequeue())
        {
            WriteHeaders(file, new JournalGeneration(Id, generations));
            generations++;
            lock (gate)
            {
                free.Enqueue(file);
                freeBytes += file.Size;
            }

            Volatile.Write(ref firstLive, generations - labelled);
        }

        if (Exists || labelled < Limits.JournalFilesMin)
            return;
        MarkerFile.ReplayRequired.Write(directory.Files, directory.Path);
        directory.Files.FlushDirectory(directory.Path);
        lock (gate)
            TakeFree();
    }

    private void Advance(long nowMs)
    {
        current!.Leave(nowMs);
        full.Add(current);
        Volatile.Write(ref fullBytes, fullBytes + current.Size);
        TakeFree();
    }

    private void TakeFree()
    {
        current = free.Dequeue();
        freeBytes -= current.Size;
    }

    // A file is counted only when its header is durable, and gets frames only when it is counted. So a replay notices a missing one.
    private void WriteHeaders(JournalFile file, JournalGeneration generation)
    {
        if (header.IsEmpty)
            header = DirectFile.Allocate(Limits.BlockBytes);
        file.WriteHeader(header.Span, generation, Math.Max(labelled, Limits.JournalFilesMin));
        if (Array.IndexOf(files, file) < labelled)
            return;
        if (labelled >= Limits.JournalFilesMin)
            files[0].WriteHeader(header.Span, files[0].Generation!.Value, labelled + 1);
        labelled++;
    }
}
