using Microsoft.Win32.SafeHandles;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;

namespace Moldau.Storage.Tests.Directories;

/// <summary>Tests a disk that hangs within a write: the thread that writes cannot be freed, and all others must go on.</summary>
public sealed class DiskWatchTests
{
    private static readonly AppendContext Client = new((LeaderEpoch)0);

    [Fact(Timeout = 60_000)]
    public async Task While_a_write_hangs_no_other_call_waits_for_it()
    {
        CancellationToken timeout = TestContext.Current.CancellationToken;
        using var disk = new HangingWrites(new SimulatedDisk(1));
        await using TestStore store = await TestStore.Open(disk, "/data");
        using HangingWrites released = disk;
        PartitionLog log = store.Create("t"),
            other = store.Create("u2");
        Assert.Equal(ErrorCode.None, log.AppendAsLeader(TestBatch.Of(5, "a"), Client).Error);

        disk.Hang("/data/t-0/");
        AppendResult caught = default;
        var writer = new Thread(() => caught = log.AppendAsLeader(TestBatch.Of(5, "b"), Client));
        writer.Start();
        disk.WaitUntilHanging();
        Until(store, () => log.IsBlocked, timeout);
        Assert.Equal(ErrorCode.KafkaStorageError, log.AppendAsLeader(TestBatch.Of(5, "c"), Client).Error);
        Assert.Equal(ErrorCode.KafkaStorageError, other.AppendAsLeader(TestBatch.Of(5, "c"), Client).Error);
        Assert.False(log.SetHighWatermark((Offset)1));
        Assert.False(log.TryBeginEpoch((LeaderEpoch)1, out _));
        log.Config = log.Config with { RetentionMs = 77 };
        Assert.Equal(77, log.Config.RetentionMs);
        Until(store, () => !log.CanStoreRecords, timeout);

        disk.Continue();
        writer.Join();
        Assert.Equal((ErrorCode.None, 1L), (caught.Error, caught.BaseOffset.Value));
        Until(store, () => !log.IsBlocked, timeout);
        Assert.Equal(2, log.AppendAsLeader(TestBatch.Of(5, "d"), Client).BaseOffset.Value);
        Assert.True(log.SetHighWatermark((Offset)3));
        Assert.True(log.TryBeginEpoch((LeaderEpoch)1, out Offset end));
        Assert.Equal(3, end.Value);
        Until(store, () => log.CanStoreRecords, timeout);
        Assert.Empty(store.Failures);
    }

    [Fact(Timeout = 60_000)]
    public async Task A_lock_that_is_held_outside_the_file_system_says_nothing_about_the_disk()
    {
        CancellationToken timeout = TestContext.Current.CancellationToken;
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog busy = store.Create("t"),
            other = store.Create("u2");
        using var taken = new ManualResetEventSlim();
        using var over = new ManualResetEventSlim();
        var holder = new Thread(() =>
        {
            lock (busy.State.Gate)
            {
                taken.Set();
                over.Wait(CancellationToken.None);
            }
        });
        holder.Start();
        try
        {
            taken.Wait(timeout);
            for (int i = 0; i < 3; i++)
            {
                LookDuringShortCall(store, other, timeout);
                store.Time.Advance(TimeSpan.FromSeconds(10));
            }

            Assert.Equal((false, false), (other.IsBlocked, other.Directory.IsHanging));
            Assert.Equal(ErrorCode.None, other.AppendAsLeader(TestBatch.Of(5, "b"), Client).Error);
        }
        finally
        {
            over.Set();
            holder.Join();
        }
    }

    // A look clears what the watch has noted of a log whose lock is free.
    private static void LookDuringShortCall(TestStore store, PartitionLog free, CancellationToken timeout)
    {
        free.Directory.Watch.Changing();
        free.State.HeldAt = (free.State.End, 0, 0);
        using IDisposable call = store.Logs.FileCalls.Enter(free.Directory.Path);
        Until(store, () => SpinWait.SpinUntil(() => free.State.HeldAt is null, 200), timeout);
    }

    // The watch runs on other threads as time passes.
    private static void Until(TestStore store, Func<bool> condition, CancellationToken timeout)
    {
        while (!condition())
        {
            timeout.ThrowIfCancellationRequested();
            store.Time.Advance(TimeSpan.FromMilliseconds(500));
            Thread.Yield();
        }
    }

    /// <summary>A disk on which writes to some files block the calling thread.</summary>
    private sealed class HangingWrites(SimulatedDisk disk) : IFileSystem, IDisposable
    {
        private readonly ManualResetEventSlim caught = new(),
            over = new(initialState: true);
        private volatile string? hangs;

        public void Hang(string pathContains)
        {
            over.Reset();
            hangs = pathContains;
        }

        public void WaitUntilHanging() => caught.Wait(TestContext.Current.CancellationToken);

        public void Continue()
        {
            hangs = null;
            over.Set();
        }

        public IFile Open(string path, FileOpen mode) => new HangingFile(this, disk.Open(path, mode), path);

        public bool FileExists(string path) => disk.FileExists(path);

        public bool DirectoryExists(string path) => disk.DirectoryExists(path);

        public IReadOnlyList<string> ListFiles(string directory) => disk.ListFiles(directory);

        public IReadOnlyList<string> ListDirectories(string directory) => disk.ListDirectories(directory);

        public void CreateDirectory(string path) => disk.CreateDirectory(path);

        public void DeleteFile(string path) => disk.DeleteFile(path);

        public void DeleteDirectory(string path) => disk.DeleteDirectory(path);

        public void Rename(string from, string to) => disk.Rename(from, to);

        public long FileLength(string path) => disk.FileLength(path);

        public DateTimeOffset LastModified(string path) => disk.LastModified(path);

        public void SetLastModified(string path, DateTimeOffset time) => disk.SetLastModified(path, time);

        public long FreeBytes(string directory) => disk.FreeBytes(directory);

        public long TotalBytes(string directory) => disk.TotalBytes(directory);

        public void FlushDirectory(string directory) => disk.FlushDirectory(directory);

        public IDisposable Lock(string path) => disk.Lock(path);

        public void Dispose() => over.Set();

        private sealed class HangingFile(HangingWrites owner, IFile file, string path) : IFile
        {
            public SafeFileHandle? Handle => file.Handle;

            public long Length => file.Length;

            public int Read(long position, Span<byte> target) => file.Read(position, target);

            public void Write(long position, ReadOnlySpan<byte> source)
            {
                if (owner.hangs is { } hung && path.Contains(hung, StringComparison.Ordinal))
                {
                    owner.caught.Set();
                    owner.over.Wait();
                }

                file.Write(position, source);
            }

            public void SetLength(long length) => file.SetLength(length);

            public void Flush() => file.Flush();

            public void Dispose() => file.Dispose();
        }
    }
}
