using Microsoft.Win32.SafeHandles;
using Moldau.Runtime.Files;

namespace Moldau.Storage.Tests.Directories;

/// <summary>Represents the real file system without its flushes, for tests with so many files that these would take minutes.</summary>
internal sealed class UnflushedFileSystem : IFileSystem
{
    private readonly PhysicalFileSystem files = new();

    public IFile Open(string path, FileOpen mode) => new UnflushedFile(files.Open(path, mode));

    public bool FileExists(string path) => files.FileExists(path);

    public bool DirectoryExists(string path) => files.DirectoryExists(path);

    public IReadOnlyList<string> ListFiles(string directory) => files.ListFiles(directory);

    public IReadOnlyList<string> ListDirectories(string directory) => files.ListDirectories(directory);

    public void CreateDirectory(string path) => files.CreateDirectory(path);

    public void DeleteFile(string path) => files.DeleteFile(path);

    public void DeleteDirectory(string path) => files.DeleteDirectory(path);

    public void Rename(string from, string to) => files.Rename(from, to);

    public long FileLength(string path) => files.FileLength(path);

    public DateTimeOffset LastModified(string path) => files.LastModified(path);

    public void SetLastModified(string path, DateTimeOffset time) => files.SetLastModified(path, time);

    public long FreeBytes(string directory) => files.FreeBytes(directory);

    public long TotalBytes(string directory) => files.TotalBytes(directory);

    public void FlushDirectory(string directory) { }

    public IDisposable Lock(string path) => files.Lock(path);

    private sealed class UnflushedFile(IFile file) : IFile
    {
        public SafeFileHandle? Handle => file.Handle;

        public long Length => file.Length;

        public int Read(long position, Span<byte> target) => file.Read(position, target);

        public int ReadCached(long position, Span<byte> target) => file.ReadCached(position, target);

        public void Write(long position, ReadOnlySpan<byte> source) => file.Write(position, source);

        public void SetLength(long length) => file.SetLength(length);

        public void Flush() { }

        public void Dispose() => file.Dispose();
    }
}
