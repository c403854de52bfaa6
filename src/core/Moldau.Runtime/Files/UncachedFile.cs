using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Moldau.Runtime.Files;

/// <summary>
/// Represents a file that is read past the page cache. The system then requires aligned positions, lengths and memory, and does not read
/// ahead, so reads go through a buffer. The file ends where it ended when it was opened: the device may not have later appends yet.
/// </summary>
internal sealed unsafe class UncachedFile : IFile
{
    private const int Alignment = DiskUnits.BlockBytes,
        PieceBytes = DiskUnits.OperationBytes;
    private const FileOptions NoBuffering = (FileOptions)0x20000000; // FILE_FLAG_NO_BUFFERING

    private readonly PhysicalFile file;
    private readonly int capacity;
    private byte* buffer;
    private long bufferStart;
    private int bufferLength;
    private bool readsAhead = true;

    private UncachedFile(PhysicalFile file, long length)
    {
        (this.file, Length) = (file, length);
        capacity = (int)RoundUp(Math.Clamp(length, 1, DiskUnits.UncachedReadBytes));
        // A virtual disk fills one huge page up to three times as fast as the same bytes in scattered small ones.
        bool isHuge = capacity == DiskUnits.UncachedReadBytes && OperatingSystem.IsLinux();
        buffer = (byte*)NativeMemory.AlignedAlloc((nuint)capacity, (nuint)(isHuge ? capacity : Alignment));
        if (isHuge)
            UnixFiles.PreferHugePages((nint)buffer, (nuint)capacity);
    }

    public long Length { get; }

    public SafeFileHandle? Handle => null;

    /// <summary>Opens a file. Where the file system refuses to bypass the cache, the result is an ordinary file.</summary>
    public static IFile Open(string path)
    {
        FileOptions options = OperatingSystem.IsWindows() ? NoBuffering : FileOptions.None;
        SafeFileHandle handle = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, options);
        var file = new PhysicalFile(path, handle);
        try
        {
            return OperatingSystem.IsWindows() || UnixFiles.TryBypassCache(handle) ? new UncachedFile(file, file.Length) : file;
        }
        catch (IOException)
        {
            file.Dispose();
            throw;
        }
    }

    public int Read(long position, Span<byte> target)
    {
        ObjectDisposedException.ThrowIf(buffer is null, this);
        if (position >= Length)
            return 0;
        if (position < bufferStart || position >= bufferStart + bufferLength)
            Fill(position, target.Length);
        int count = (int)Math.Clamp(bufferStart + bufferLength - position, 0, target.Length);
        new ReadOnlySpan<byte>(buffer + (position - bufferStart), count).CopyTo(target);
        return count;
    }

    public void Write(long position, ReadOnlySpan<byte> source) => throw new NotSupportedException();

    public void SetLength(long length) => throw new NotSupportedException();

    public void Flush() => throw new NotSupportedException();

    public void Dispose()
    {
        NativeMemory.AlignedFree(buffer);
        buffer = null;
        file.Dispose();
    }

    private static long RoundUp(long bytes) => (bytes + Alignment - 1) / Alignment * Alignment;

    private void Fill(long position, int wanted)
    {
        (bufferStart, bufferLength) = (position - position % Alignment, 0);
        int bytes = readsAhead ? capacity : (int)Math.Min(capacity, RoundUp(position - bufferStart + wanted));
        try
        {
            bufferLength = (int)Math.Min(ReadInPieces(bytes), Length - bufferStart);
        }
        catch (DiskException) when (readsAhead)
        {
            // The unreadable block may be none that the caller wants.
            readsAhead = false;
            Fill(position, wanted);
        }
    }

    // A flush of the node may have to wait for the read that the device is working on.
    private int ReadInPieces(int bytes)
    {
        int total = 0;
        for (int read = PieceBytes; read == PieceBytes && total < bytes; total += read)
            read = file.Read(bufferStart + total, new Span<byte>(buffer + total, Math.Min(PieceBytes, bytes - total)));
        return total;
    }
}
