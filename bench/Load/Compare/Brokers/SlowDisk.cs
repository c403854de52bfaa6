using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Win32.SafeHandles;
using Moldau.Runtime.Files;

namespace Moldau.Load.Compare.Brokers;

/// <summary>
/// Real files whose flushes take as long as on an ordinary cloud disk, and flush nothing. An operation takes 2 ms, and 3,000 can begin in a
/// second. A flush needs them one after the other: the data, the size of a file that has grown, and the cache of the device.
/// </summary>
/// <param name="isCapped">False for a disk on which each flush takes 4 ms, however many run at a time.</param>
internal sealed class SlowDisk(bool isCapped = true) : IFileSystem
{
    private const int UncappedFlushMs = 4;

    private static readonly long Latency = Stopwatch.Frequency / 500,
        Spacing = Stopwatch.Frequency / 3000;

    private readonly PhysicalFileSystem files = new();
    private readonly ConcurrentDictionary<string, long> flushedLengths = new(StringComparer.Ordinal);
    private readonly Lock gate = new();
    private long nextBegin,
        flushes;

    /// <summary>Gets or sets whether flushes take any time.</summary>
    public bool IsSlow { get; set; }

    /// <summary>Gets the number of flushes of files and folders.</summary>
    public long Flushes => Interlocked.Read(ref flushes);

    public IFile Open(string path, FileOpen mode) => new SlowFile(this, path, files.Open(path, mode));

    public void FlushDirectory(string directory) => Operate(2);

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

    public IDisposable Lock(string path) => files.Lock(path);

    private void Flush(string path, long length)
    {
        bool hasGrown = flushedLengths.GetValueOrDefault(path) != length;
        flushedLengths[path] = length;
        Operate(hasGrown ? 3 : 2);
    }

    private void Operate(int operations)
    {
        Interlocked.Increment(ref flushes);
        if (IsSlow && !isCapped)
            Thread.Sleep(UncappedFlushMs);
        for (int i = 0; i < operations && IsSlow && isCapped; i++)
        {
            long now = Stopwatch.GetTimestamp(),
                begin;
            lock (gate)
            {
                begin = Math.Max(now, nextBegin);
                nextBegin = begin + Spacing;
            }

            Thread.Sleep((int)Math.Ceiling(Stopwatch.GetElapsedTime(now, begin + Latency).TotalMilliseconds));
        }
    }

    private sealed class SlowFile(SlowDisk disk, string path, IFile file) : IFile
    {
        public SafeFileHandle? Handle => file.Handle;

        public long Length => file.Length;

        public void Flush() => disk.Flush(path, file.Length);

        public int Read(long position, Span<byte> target) => file.Read(position, target);

        public void Write(long position, ReadOnlySpan<byte> source) => file.Write(position, source);

        public void SetLength(long length) => file.SetLength(length);

        public void Dispose() => file.Dispose();
    }
}
