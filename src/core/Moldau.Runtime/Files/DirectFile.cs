using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Moldau.Runtime.Files;

/// <summary>Represents a file that Linux writes past the page cache. See <see cref="IFileSystem.OpenDirect"/>.</summary>
internal sealed class DirectFile(PhysicalFile file, string path, bool writesThrough) : IFile
{
    public SafeFileHandle? Handle => null;

    public long Length => file.Length;

    /// <summary>Returns zeros that begin at a block of memory, and are never moved.</summary>
    public static Memory<byte> Allocate(int bytes)
    {
        byte[] pinned = GC.AllocateArray<byte>(bytes + DiskUnits.BlockBytes, pinned: true);
        return pinned.AsMemory((int)(-Marshal.UnsafeAddrOfPinnedArrayElement(pinned, 0) & (DiskUnits.BlockBytes - 1)), bytes);
    }

    /// <summary>Opens a file. Returns null if the system refuses direct I/O, or the file cannot be opened.</summary>
    public static IFile? TryOpen(string path, bool writesThrough) =>
        OperatingSystem.IsLinux() && UnixFiles.TryOpenDirect(path, writesThrough) is { } handle
            ? new DirectFile(new PhysicalFile(path, handle), path, writesThrough)
            : null;

    public void Write(long position, ReadOnlySpan<byte> source) => UnixFiles.WriteDirect(file.Handle, position, source, path);

    public void Flush()
    {
        if (!writesThrough)
            file.Flush();
    }

    public int Read(long position, Span<byte> target) => throw new NotSupportedException();

    public void SetLength(long length) => throw new NotSupportedException();

    public void Dispose() => file.Dispose();
}
