using Microsoft.Win32.SafeHandles;
using Moldau.Runtime.Files;

namespace Moldau.Testing.Disks;

/// <summary>
/// Represents the disk of a node, which can be full: then files cannot grow and nothing can be created, but everything can be read and
/// deleted. Thread-safe.
/// </summary>
internal sealed class LimitedFileSystem(IFileSystem inner) : IFileSystem
{
    /// <summary>The text in the message of each failure that this disk causes.</summary>
    public const string NoSpace = "no space left on the disk, as the test has set";

    private volatile bool isFull;

    /// <summary>Gets or sets whether there is no space left.</summary>
    public bool IsFull
    {
        get => isFull;
        set => isFull = value;
    }

    public bool ReservesDeviceNames => inner.ReservesDeviceNames;

    public bool PinsOpenFiles => inner.PinsOpenFiles;

    public IFile Open(string path, FileOpen mode)
    {
        if (mode == FileOpen.CreateEmpty || (mode == FileOpen.OpenOrCreate && !inner.FileExists(path)))
            CheckSpace(path);
        return new LimitedFile(this, path, inner.Open(path, mode));
    }

    public bool FileExists(string path) => inner.FileExists(path);

    public bool DirectoryExists(string path) => inner.DirectoryExists(path);

    public IReadOnlyList<string> ListFiles(string directory) => inner.ListFiles(directory);

    public IReadOnlyList<string> ListDirectories(string directory) => inner.ListDirectories(directory);

    public void CreateDirectory(string path)
    {
        if (!inner.DirectoryExists(path))
            CheckSpace(path);
        inner.CreateDirectory(path);
    }

    public void DeleteFile(string path) => inner.DeleteFile(path);

    public void DeleteDirectory(string path) => inner.DeleteDirectory(path);

    public void Rename(string from, string to) => inner.Rename(from, to);

    public long FileLength(string path) => inner.FileLength(path);

    public DateTimeOffset LastModified(string path) => inner.LastModified(path);

    public void SetLastModified(string path, DateTimeOffset time) => inner.SetLastModified(path, time);

    public long FreeBytes(string directory) => isFull ? 0 : inner.FreeBytes(directory);

    public long TotalBytes(string directory) => inner.TotalBytes(directory);

    public void FlushDirectory(string directory) => inner.FlushDirectory(directory);

    public bool TryFlushDirectory(string directory) => inner.TryFlushDirectory(directory);

    public IDisposable Lock(string path) => inner.Lock(path);

    private void CheckSpace(string path)
    {
        if (isFull)
            throw new DiskException(DiskFailure.Full, path, $"{path}: {NoSpace}");
    }

    private sealed class LimitedFile(LimitedFileSystem disk, string path, IFile inner) : IFile
    {
        public SafeFileHandle? Handle => inner.Handle;

        public long Length => inner.Length;

        public int Read(long position, Span<byte> target) => inner.Read(position, target);

        public void Write(long position, ReadOnlySpan<byte> source)
        {
            if (disk.IsFull && position + source.Length > inner.Length)
                disk.CheckSpace(path);
            inner.Write(position, source);
        }

        public void SetLength(long length)
        {
            if (disk.IsFull && length > inner.Length)
                disk.CheckSpace(path);
            inner.SetLength(length);
        }

        public void Flush() => inner.Flush();

        public void Dispose() => inner.Dispose();
    }
}
