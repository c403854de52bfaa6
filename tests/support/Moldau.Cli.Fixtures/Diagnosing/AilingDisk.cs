using Microsoft.Win32.SafeHandles;
using Moldau.Runtime.Files;

namespace Moldau.Cli.Fixtures.Diagnosing;

/// <summary>Represents real files on a volume whose free space and speed the test sets. Nothing is really flushed.</summary>
internal sealed class AilingDisk : IFileSystem
{
    public const long Size = 100L * 1024 * 1024 * 1024;

    private readonly PhysicalFileSystem files = new();

    public long Free { get; set; } = Size / 2;

    public TimeSpan FlushTime { get; set; }

    public IFile Open(string path, FileOpen mode) => new AilingFile(this, files.Open(path, mode));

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

    public long FreeBytes(string directory) => Free;

    public long TotalBytes(string directory) => Size;

    public void FlushDirectory(string directory) { }

    public IDisposable Lock(string path) => files.Lock(path);

    private sealed class AilingFile(AilingDisk disk, IFile file) : IFile
    {
        public SafeFileHandle? Handle => file.Handle;

        public long Length => file.Length;

        public int Read(long position, Span<byte> target) => file.Read(position, target);

        public void Write(long position, ReadOnlySpan<byte> source) => file.Write(position, source);

        public void SetLength(long length) => file.SetLength(length);

        public void Flush() => Thread.Sleep(disk.FlushTime);

        public void Dispose() => file.Dispose();
    }
}
