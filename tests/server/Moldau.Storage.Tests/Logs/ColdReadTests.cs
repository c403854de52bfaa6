using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Win32.SafeHandles;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage.Tests.Facts;

namespace Moldau.Storage.Tests.Logs;

/// <summary>A socket thread does not wait for the disk, not even for the header of a batch or a page of an index.</summary>
public sealed partial class ColdReadTests
{
    private const int DropPages = 4;
    private static readonly LogConfig Indexed = new() { SegmentBytes = 400_000, IndexIntervalBytes = 1 };

    [Theory]
    [InlineData(".log")]
    [InlineData(".index")]
    public async Task A_nonblocking_read_reports_that_it_needs_the_disk(string kind)
    {
        using var folder = new TemporaryFolder();
        LogStore store = await Open(folder);
        PartitionLog log = store.Create(new TopicPartition("t", 0), new Uuid(1, 1), Indexed);
        for (int i = 0; i < 8000; i++)
            log.AppendAsLeader(TestBatch.Of(i, "value"), new AppendContext((LeaderEpoch)0));

        // The system may keep the pages, or have read them by the time that a preempted thread looks again.
        bool neededDisk = false;
        for (int attempt = 0; attempt < 20 && !neededDisk; attempt++)
        {
            await store.CloseAsync(clean: true);
            store = await Open(folder);
            log = store.Find(new TopicPartition("t", 0))!;
            // Checks the index, which reads a part of it.
            log.Read(Offset.Zero, 1000, log.LogEndOffset, true);
            if (!Drop(folder, kind))
                Assert.Skip("needs Linux");
            neededDisk = Read(mayWait: false).NeedsDisk;
        }

        Assert.True(neededDisk);
        Assert.NotEmpty(LogReading.Bytes(Read(mayWait: true)));
        Assert.NotEmpty(LogReading.Bytes(Read(mayWait: false)));
        await store.CloseAsync(clean: true);

        LogReadResult Read(bool mayWait) => log.Read((Offset)2200, 1000, log.LogEndOffset, true, mayWait);
    }

    private static Task<LogStore> Open(TemporaryFolder folder) =>
        LogStore.OpenAsync(
            new LogStoreOptions { Directories = [folder.Path] },
            new PhysicalFileSystem(),
            new ThreadPoolScheduler(TimeProvider.System, static (_, failure) => throw failure),
            NullLogger.Instance
        );

    private static bool Drop(TemporaryFolder folder, string kind)
    {
        if (!OperatingSystem.IsLinux())
            return false;
        foreach (string path in Directory.EnumerateFiles(folder.Path, "*" + kind, SearchOption.AllDirectories))
        {
            using SafeFileHandle file = File.OpenHandle(path, access: FileAccess.ReadWrite);
            RandomAccess.FlushToDisk(file);
            _ = Advise(file, 0, 0, DropPages);
        }

        return true;
    }

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int Advise(SafeFileHandle file, long position, long count, int advice);
}
