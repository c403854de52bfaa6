using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Moldau.Runtime.Files;

/// <summary>Represents an open file of the operating system.</summary>
internal sealed class PhysicalFile(string path, SafeFileHandle handle) : IFile
{
    private readonly Lock flushGate = new();
    private bool flushFailed;
    private bool? tellsCached;

    public SafeFileHandle Handle => handle;

    public long Length => DiskErrors.Translate(path, () => RandomAccess.GetLength(handle));

    public bool TellsCached => tellsCached ??= DiskReads.TellsCached(handle);

    public int Read(long position, Span<byte> target)
    {
        try
        {
            return RandomAccess.Read(handle, target, position);
        }
        catch (Exception failure) when (DiskErrors.IsUntranslated(failure))
        {
            throw DiskErrors.From(failure, path);
        }
    }

    public void Write(long position, ReadOnlySpan<byte> source)
    {
        try
        {
            RandomAccess.Write(handle, source, position);
        }
        catch (Exception failure) when (DiskErrors.IsUntranslated(failure))
        {
            throw DiskErrors.From(failure, path);
        }
    }

    public void SetLength(long length) => DiskErrors.Translate(path, () => RandomAccess.SetLength(handle, length));

    public void Flush() => FlushTo(0);

    // 0 stands for the whole file.
    public void FlushTo(int length)
    {
        // One at a time. Linux marks pages clean when writing them fails, so a second flush would succeed without having written anything.
        lock (flushGate)
        {
            if (flushFailed)
                throw new DiskException(DiskFailure.Flush, path, $"{path}: an earlier flush failed, and what it covered may be lost");
            flushFailed = true;
            try
            {
                if (length == 0 || !UnixFiles.TryFlushTo(handle, length, path))
                    DiskFlush.File(handle, path);
                flushFailed = false;
            }
            catch (IOException failure)
            {
                throw new DiskException(DiskFailure.Flush, path, failure.Message, failure);
            }
        }
    }

    public bool TryWriteBack(long position, int bytes, bool waits)
    {
        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess)
            return false;
        // Linux reports a failed write once to each descriptor. If it does so here, the next flush would succeed.
        lock (flushGate)
        {
            if (UnixFiles.WriteBack(handle, position, bytes, waits) is not { } errno)
                return false;
            if (errno == 0)
                return true;
            flushFailed = true;
            throw new DiskException(DiskFailure.Flush, path, $"{path}: flush: {Marshal.GetPInvokeErrorMessage(errno)}");
        }
    }

    public void Dispose() => handle.Dispose();
}
