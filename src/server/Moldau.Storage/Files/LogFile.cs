using Microsoft.Win32.SafeHandles;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Integrity;
using Moldau.Storage.Scheduling;

namespace Moldau.Storage.Files;

/// <summary>
/// Represents the log file of a segment. It is opened at its first use and stays open while the <see cref="FileHandleCache"/> keeps it.
/// Thread-safe.
/// </summary>
internal sealed class LogFile(FileHandleCache cache, LogFolder folder, string name)
{
    private readonly Lock gate = new();
    private string name = name;
    private OpenFile? open;
    private bool retired;

    // A later descriptor would know nothing of it, and its flush would succeed.
    private volatile DiskException? failedFlush;
    private volatile DamagedRange[] damage = [];

    /// <summary>Gets or sets the damaged ranges, in order. The array is never modified.</summary>
    public DamagedRange[] Damage
    {
        get => damage;
        set => damage = value;
    }

    /// <summary>Gets the bytes that need no validation before they are sent.</summary>
    public VerifiedBytes Verified { get; } = new();

    // The writes that no flush has begun with, and those of flushes that have not succeeded.
    private UnflushedWrites written,
        flushing;

    // The position below which unflushed writes were without a descriptor for some time.
    private volatile int unwatchedEnd;

    // The appended bytes that neither a flush nor a write-back has begun with. Changed with the lock held.
    private volatile int dirtyBytes;

    /// <summary>Gets the bytes that a flush would have to write, unless the system has written them. Takes no lock.</summary>
    public int DirtyBytes => dirtyBytes;

    /// <summary>Gets or sets the end of the last append; 0 if the file is not being appended to.</summary>
    public int AppendedEnd { get; set; }

    /// <summary>Gets whether the file is open. Takes no lock.</summary>
    public bool IsOpen => Volatile.Read(ref open) is not null;

    /// <summary>Gets the current name.</summary>
    public string Name
    {
        get
        {
            lock (gate)
                return name;
        }
    }

    /// <summary>Gets the current path.</summary>
    public string Path => folder.PathOf(Name);

    /// <summary>Returns whether a failed write-back may have gone unnoticed for the unflushed bytes from a position on.</summary>
    public bool MayHaveLost(int position) => position < unwatchedEnd;

    /// <summary>Returns whether the file is open, and an append at a position needs no page from the disk. Never waits for the disk.</summary>
    public bool HasCachedEnd(int position)
    {
        OpenFile? file;
        lock (gate)
            (file = open)?.Hold();
        using (file)
            return file is not null && (position % Limits.BlockBytes == 0 || file.ReadCached(position - 1, stackalloc byte[1]) >= 0);
    }

    /// <summary>Creates the file, empty. Replaces an existing one.</summary>
    public void Create()
    {
        OpenFile opened;
        lock (gate)
        {
            Invariant.That(open is null && !retired);
            open = opened = new OpenFile(gate, this, cache, cache.Files.Open(Path, FileOpen.CreateEmpty));
        }

        cache.Admit(opened);
    }

    /// <summary>Returns the open file with a reference that <see cref="OpenFile.Release"/> gives back.</summary>
    /// <exception cref="FileNotFoundException">Retention or the deletion of the topic has removed the file.</exception>
    public OpenFile Acquire()
    {
        OpenFile opened;
        lock (gate)
        {
            if (open is { } already)
            {
                already.Hold();
                return already;
            }

            if (retired)
                throw new FileNotFoundException("the segment has been deleted", Path);
            open = opened = new OpenFile(gate, this, cache, cache.Files.Open(Path, FileOpen.ReadWrite));
            opened.Hold();
        }

        cache.Admit(opened);
        return opened;
    }

    /// <summary>Flushes the file, at least up to the start of a batch. Blocking.</summary>
    /// <exception cref="FileNotFoundException">Retention or the deletion of the topic has removed the file.</exception>
    /// <exception cref="DiskException">The flush failed, or writes were lost while the file was closed.</exception>
    public void Flush(int end = int.MaxValue)
    {
        using OpenFile file = Acquire();
        UnflushedWrites covered,
            later;
        int unwatched;
        lock (gate)
        {
            // Only a flush of the whole file settles the writes that were without a descriptor.
            later = unwatchedEnd == 0 ? written.After(end, file.File) : default;
            covered = flushing = flushing.And(later.IsEmpty ? written : written.Before(later.From));
            (written, unwatched, dirtyBytes) = (later, unwatchedEnd, Math.Clamp(later.To - later.From, 0, dirtyBytes));
        }

        if (failedFlush is { } earlier)
            throw new DiskException(DiskFailure.Flush, Path, earlier.Message, earlier);
        try
        {
            if (later.IsEmpty)
                file.File.Flush();
            else
                file.File.FlushTo(later.From);
            if (!covered.Before(unwatched).AreIn(file.File))
                throw new DiskException(DiskFailure.Flush, Path, $"{Path}: the disk has lost writes while the file was closed");
        }
        catch (DiskException failure) when (failure.Failure == DiskFailure.Flush)
        {
            failedFlush = failure;
            throw;
        }

        lock (gate)
        {
            unwatchedEnd = 0;
            if (flushing == covered)
                flushing = default;
        }
    }

    /// <summary>Begins to write the oldest dirty bytes to the device. Returns them; none if the system cannot do that. Blocking.</summary>
    /// <exception cref="FileNotFoundException">Retention or the deletion of the topic has removed the file.</exception>
    /// <exception cref="DiskException">A write failed. Later flushes fail too.</exception>
    public (int From, int Bytes) BeginWriteBack(int bytesMax)
    {
        int from,
            bytes;
        lock (gate)
            (from, bytes) = (Math.Max(0, written.To - dirtyBytes), Math.Min(dirtyBytes, bytesMax));
        if (bytes == 0 || !TryWriteBack(from, bytes, waits: false))
            return default;
        lock (gate)
            dirtyBytes = Math.Clamp(written.To - from - bytes, 0, dirtyBytes);
        return (from, bytes);
    }

    /// <summary>Waits for the writes of <see cref="BeginWriteBack"/>, with its exceptions, and reports their progress. Blocking.</summary>
    public void EndWriteBack((int From, int Bytes) begun, IoScheduler io)
    {
        for (long done = 0; done < begun.Bytes; done += Limits.ProgressBytes)
        {
            TryWriteBack(begun.From + done, (int)Math.Min(Limits.ProgressBytes, begun.Bytes - done), waits: true);
            io.Progressed();
        }
    }

    /// <summary>Gives the file another name. References stay valid.</summary>
    public void Rename(string to)
    {
        lock (gate)
        {
            cache.Files.Rename(Path, folder.PathOf(to));
            name = to;
        }
    }

    /// <summary>Closes the file with its last reference. Its next use opens it again, so it must have no unflushed writes.</summary>
    public void Close()
    {
        lock (gate)
        {
            open?.CloseWhenFree();
            open = null;
        }
    }

    /// <summary>Closes the file with its last reference. It is not opened again.</summary>
    public void Retire()
    {
        lock (gate)
        {
            retired = true;
            Close();
        }
    }

    /// <summary>Called by the open file, under the lock, when the cache closes it.</summary>
    internal void Closed()
    {
        open = null;
        if (cache.ChecksClosedFiles && flushing.And(written) is { IsEmpty: false } unflushed)
            unwatchedEnd = unflushed.To;
    }

    /// <summary>Called by the open file after a write.</summary>
    internal void Wrote(in UnflushedWrites batches)
    {
        lock (gate)
            (written, dirtyBytes) = (written.And(batches), dirtyBytes + batches.To - batches.From);
    }

    /// <summary>Called by the open file after its length was set.</summary>
    internal void Resized(int length)
    {
        lock (gate)
        {
            (written, flushing) = (written.Before(length), flushing.Before(length));
            unwatchedEnd = Math.Min(unwatchedEnd, length);
            dirtyBytes = Math.Clamp(written.To - written.From, 0, dirtyBytes);
        }
    }

    private bool TryWriteBack(long position, int bytes, bool waits)
    {
        using OpenFile file = Acquire();
        try
        {
            return file.File.TryWriteBack(position, bytes, waits);
        }
        catch (DiskException failure) when (failure.Failure == DiskFailure.Flush)
        {
            failedFlush = failure;
            throw;
        }
    }
}

/// <summary>Represents an open log file with a reference count. Fetch responses send regions of it.</summary>
internal sealed class OpenFile(Lock gate, LogFile owner, FileHandleCache cache, IFile file) : IRegionFile, IDisposable
{
    private int holds;
    private bool used = true;
    private bool closing;

    // Counts the beginnings and the ends of appends, so it is odd during one. The lock of the log serialises them.
    private volatile int appendSteps;

    /// <summary>Gets the file. Valid while a reference is held.</summary>
    public IFile File => file;

    /// <summary>Gets the damaged ranges.</summary>
    public DamagedRange[] Damage => owner.Damage;

    /// <summary>Gets whether the file is closed, or closes with its last reference.</summary>
    public bool IsClosing => Volatile.Read(ref closing);

    /// <inheritdoc/>
    public SafeFileHandle? Handle => file.Handle;

    /// <summary>Writes complete batches after the last one.</summary>
    public void Append(int position, ReadOnlySpan<byte> batches)
    {
        appendSteps++;
        try
        {
            file.Write(position, batches);
        }
        finally
        {
            appendSteps++;
        }

        owner.Wrote(UnflushedWrites.Of(position, batches));
        owner.AppendedEnd = position + batches.Length;
    }

    /// <summary>Truncates the file at the start of a batch, or extends it.</summary>
    public void SetLength(int length)
    {
        file.SetLength(length);
        owner.Resized(length);
    }

    /// <inheritdoc/>
    public int Read(long position, Span<byte> target) =>
        ReadCached(position, target) is >= 0 and var count ? count : file.Read(position, target);

    /// <inheritdoc/>
    /// <remarks>
    /// After a cache miss, the kernel reads these pages and the following ones from the disk. They are marked as unverified, because a later
    /// fetch would find them cached and send them unchecked.
    /// </remarks>
    public int ReadCached(long position, Span<byte> target)
    {
        int steps = appendSteps,
            count = file.ReadCached(position, target);
        if (count >= 0)
            return count;
        long end = owner.AppendedEnd > 0 ? owner.AppendedEnd : file.Length;
        // XFS reports a miss whenever the file is being written.
        if ((steps % 2 != 0 || steps != appendSteps) && end - position <= Limits.RecentBytes)
            return file.Read(position, target);
        owner.Verified.Forget((int)Math.Min(end, position + target.Length + Limits.ReadAheadBytes));
        return count;
    }

    /// <inheritdoc/>
    public Task? RunRead(Action read) => cache.RunRead(owner.Path, read);

    /// <inheritdoc/>
    public void ReadFailed(IOException failure) => cache.ReadFailed(owner.Path, failure);

    /// <inheritdoc/>
    public void Release()
    {
        lock (gate)
        {
            Invariant.That(holds > 0);
            if (--holds == 0 && closing)
                file.Dispose();
        }
    }

    /// <summary>Gives the reference back, as <see cref="Release"/> does.</summary>
    void IDisposable.Dispose() => Release();

    /// <summary>Adds a reference. The caller holds the lock.</summary>
    internal void Hold()
    {
        holds++;
        used = true;
    }

    /// <summary>Closes the file now or with its last reference. The caller holds the lock.</summary>
    internal void CloseWhenFree()
    {
        closing = true;
        if (holds == 0)
            file.Dispose();
    }

    /// <summary>
    /// Closes the file if it is idle and was not used since the last call, unless another thread holds its lock. Returns whether the cache
    /// can forget it, also because its owner has closed it.
    /// </summary>
    internal bool TryEvict()
    {
        if (!gate.TryEnter())
            return false;
        try
        {
            if (closing)
                return true;
            if (used || holds > 0)
            {
                used = false;
                return false;
            }

            owner.Closed();
            CloseWhenFree();
            return true;
        }
        finally
        {
            gate.Exit();
        }
    }
}
