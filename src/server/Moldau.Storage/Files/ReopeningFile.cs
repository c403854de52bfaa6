using Microsoft.Win32.SafeHandles;
using Moldau.Runtime.Files;

namespace Moldau.Storage.Files;

/// <summary>
/// Represents an open file of a <see cref="ReopeningFileSystem"/>. Its handle is closed for a rename, and opened again by the next call. A
/// flush covers what was written through earlier handles. Thread-safe.
/// </summary>
internal sealed class ReopeningFile(ReopeningFileSystem owner, IFile opened, FileOpen mode, TimeProvider time) : IFile
{
    private readonly object gate = new();
    private readonly RecentWrites recent = new(time);
    private IFile? file = opened;
    private int calls;
    private bool isSuspended;
    private bool isDisposed;
    private volatile DiskException? failedFlush;

    /// <summary>Gets or sets the current path. Set by <see cref="OpenFileTable"/>, while the file is new or suspended.</summary>
    public string Path { get; set; } = "";

    /// <summary>Gets or sets whether the file is deleted when it is closed. Set like <see cref="Path"/>.</summary>
    public bool IsDeleted { get; set; }

    /// <summary>Gets null: the handle changes, and Windows has no sendfile that needs it.</summary>
    public SafeFileHandle? Handle => null;

    public long Length
    {
        get
        {
            using Call call = Begin();
            return call.File.Length;
        }
    }

    public int Read(long position, Span<byte> target)
    {
        using Call call = Begin();
        return call.File.Read(position, target);
    }

    /// <summary>Windows cannot tell what its cache has, so only what was just written counts as cached.</summary>
    public int ReadCached(long position, Span<byte> target) => recent.Contain(position) ? Read(position, target) : -1;

    public void Write(long position, ReadOnlySpan<byte> source)
    {
        using Call call = Begin();
        call.File.Write(position, source);
        recent.Add(position, source.Length);
    }

    public void SetLength(long length)
    {
        using Call call = Begin();
        call.File.SetLength(length);
    }

    public void Flush()
    {
        using Call call = Begin();
        // A new handle does not know of the failure.
        if (failedFlush is { } earlier)
            throw new DiskException(DiskFailure.Flush, Path, $"{Path}: an earlier flush failed, and what it covered may be lost", earlier);
        try
        {
            call.File.Flush();
        }
        catch (DiskException failure)
        {
            failedFlush = failure;
            throw;
        }
    }

    public void Dispose()
    {
        lock (gate)
        {
            if (isDisposed)
                return;
            isDisposed = true;
            CloseHandle();
        }

        owner.Closed(this);
    }

    /// <summary>Waits for the calls in progress and closes the handle. Further calls wait for <see cref="Resume"/>.</summary>
    public void Suspend()
    {
        lock (gate)
        {
            isSuspended = true;
            while (calls > 0)
                Monitor.Wait(gate);
            CloseHandle();
        }
    }

    /// <summary>Lets calls continue.</summary>
    public void Resume()
    {
        lock (gate)
        {
            isSuspended = false;
            Monitor.PulseAll(gate);
        }
    }

    private void CloseHandle()
    {
        file?.Dispose();
        file = null;
    }

    private Call Begin()
    {
        lock (gate)
        {
            while (isSuspended)
                Monitor.Wait(gate);
            ObjectDisposedException.ThrowIf(isDisposed, this);
            file ??= owner.Reopen(Path, mode == FileOpen.Read ? FileOpen.Read : FileOpen.ReadWrite);
            calls++;
            return new Call(this, file);
        }
    }

    private void End()
    {
        lock (gate)
        {
            if (--calls == 0 && isSuspended)
                Monitor.PulseAll(gate);
        }
    }

    private readonly struct Call(ReopeningFile owner, IFile file) : IDisposable
    {
        public IFile File => file;

        public void Dispose() => owner.End();
    }
}
