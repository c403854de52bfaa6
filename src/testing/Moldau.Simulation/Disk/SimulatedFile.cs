using Microsoft.Win32.SafeHandles;
using Moldau.Protocol;
using Moldau.Runtime.Files;

namespace Moldau.Simulation.Disk;

/// <summary>An open file of a simulated disk. It dies with the process that opened it; using it once closed is a bug and says so.</summary>
internal sealed class SimulatedFile : IFile
{
    private readonly SimulatedDisk disk;
    private readonly FileNode node;
    private readonly string path;
    private readonly bool writable;
    private readonly int boot;
    private bool disposed;
    private bool flushFailed;

    public SimulatedFile(SimulatedDisk disk, FileNode node, string path, bool writable)
    {
        (this.disk, this.node, this.path, this.writable) = (disk, node, path, writable);
        boot = disk.Boot;
        disk.Opened(node);
    }

    public SafeFileHandle? Handle => null;

    public long Length
    {
        get
        {
            Check();
            return node.Length;
        }
    }

    /// <summary>Gets whether reads come from the device and leave the page cache as it is.</summary>
    public bool IsUncached { get; init; }

    public bool TellsCached => !disk.HidesPageCache;

    public int Read(long position, Span<byte> target)
    {
        Check();
        disk.Begin(DiskOperationKind.Read, path, position, target.Length, default);
        if (IsUncached || node.Load(position, target.Length))
            disk.Volume?.Transfer(Math.Min(target.Length, node.Length - position));
        return IsUncached ? node.ReadStored(position, target) : node.Read(position, target);
    }

    // As on Linux, the failed attempt has the system read the pages.
    public int ReadCached(long position, Span<byte> target)
    {
        Check();
        if (!TellsCached || !node.Load(position, target.Length))
            return Read(position, target);
        disk.Volume?.Transfer(target.Length);
        return -1;
    }

    public void Write(long position, ReadOnlySpan<byte> source)
    {
        CheckWritable();
        ArgumentOutOfRangeException.ThrowIfNegative(position);
        Invariant.That(position + source.Length <= Limits.FileBytesMax);
        disk.BeginWrite(node, path, position, source);
        node.Write(position, source);
        node.Modified = disk.Now;
    }

    public void SetLength(long length)
    {
        CheckWritable();
        ArgumentOutOfRangeException.ThrowIfNegative(length);
        Invariant.That(length <= Limits.FileBytesMax);
        disk.Begin(DiskOperationKind.SetLength, path, length, 0, default);
        node.SetLength(length);
        node.Modified = disk.Now;
    }

    public void Flush() => Flush(long.MaxValue);

    public void FlushTo(int length) => Flush(length);

    private void Flush(long length)
    {
        Check();
        if (flushFailed)
            throw new DiskException(DiskFailure.Flush, path, $"{path}: an earlier flush failed");
        flushFailed = true;
        disk.Flush(node, path, length);
        flushFailed = false;
    }

    // A disk without a volume stands for the systems that can only flush whole files.
    public bool TryWriteBack(long position, int bytes, bool waits)
    {
        Check();
        if (disk.Volume is null || flushFailed)
            return false;
        flushFailed = true;
        disk.WriteBack(node, path, position, bytes);
        flushFailed = false;
        return true;
    }

    public void Dispose()
    {
        if (disposed)
            return;
        disposed = true;
        if (boot == disk.Boot)
            disk.Closed(node);
    }

    private void CheckWritable()
    {
        Check();
        if (!writable)
            throw new DiskException(DiskFailure.Denied, path, $"{path} is open for reading only");
    }

    private void Check()
    {
        ObjectDisposedException.ThrowIf(disposed, this);
        if (boot != disk.Boot)
            throw new PowerCutException($"{path} was open in a process that is gone");
    }
}
