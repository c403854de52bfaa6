using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Tests.Facts;

namespace Moldau.Storage.Tests.Logs;

/// <summary>
/// Runs readers, which take no lock, concurrently with appends, flushes, retention and deletion, on real threads and a real disk.
/// </summary>
public sealed class ConcurrencyTests
{
    private static readonly AppendContext Client = new((LeaderEpoch)0);
    private static readonly LogConfig Small = new()
    {
        SegmentBytes = 8000,
        IndexIntervalBytes = 300,
        RetentionBytes = 30_000,
        RetentionMs = -1,
        FileDeleteDelayMs = 0,
    };

    [Fact]
    public async Task Readers_see_complete_batches_in_order_during_concurrent_changes()
    {
        using var folder = new TemporaryFolder();
        LogStore store = await Open(folder);
        PartitionLog log = store.Create(new TopicPartition("t", 0), new Uuid(1, 1), Small);
        var written = new CancellationTokenSource();
        Task<int>[] readers = [.. Enumerable.Range(0, 3).Select(_ => Task.Run(() => ReadAll(log, written.Token)))];
        for (int i = 0; i < 2500; i++)
        {
            Assert.Equal(ErrorCode.None, log.AppendAsLeader(TestBatch.Of(1_000_000 + i, $"{i}", new string('x', i % 200)), Client).Error);
            if (i % 50 != 0)
                continue;
            log.SetHighWatermark(log.LogEndOffset);
            log.DeleteOldSegments();
            Assert.True(log.OffsetForTimestamp(1_000_000 + i) is not null);
        }

        await written.CancelAsync();
        int[] batches = await Task.WhenAll(readers);
        Assert.All(batches, static count => Assert.True(count > 0));
        Assert.False(log.Directory.IsOffline);
        Assert.True(log.LogStartOffset > 0);
        await store.CloseAsync(clean: true);
        store = await Open(folder);
        Assert.Equal(5000, store.Find(new TopicPartition("t", 0))!.LogEndOffset.Value);
        await store.CloseAsync(clean: true);
    }

    [Fact]
    public async Task Deleting_logs_during_appends_and_flushes_is_no_failure()
    {
        using var folder = new TemporaryFolder();
        LogStore store = await Open(folder);
        store.Start();
        await Task.WhenAll(
            Enumerable
                .Range(0, 4)
                .Select(worker =>
                    Task.Run(() =>
                    {
                        for (int i = 0; i < 60; i++)
                        {
                            PartitionLog log = store.Create(new TopicPartition($"t{worker}", i), new Uuid(1, 1), Small);
                            for (int batch = 0; batch < 5; batch++)
                                log.AppendAsLeader(TestBatch.Sized(2500), Client);
                            Assert.True(store.Delete(log.Partition));
                        }
                    })
                )
        );
        Assert.Null(Assert.Single(store.Directories).Failure);
        Assert.Empty(store.Logs);
        await store.CloseAsync(clean: true);
    }

    [Fact]
    public async Task A_read_that_cannot_open_its_file_does_not_block_an_append()
    {
        var disk = new SimulatedDisk(1);
        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store.Create("t");
        log.AppendAsLeader(TestBatch.Of(5, "a"), Client);
        store.Logs.Handles.CloseIdle();
        using ManualResetEventSlim isOpening = new(),
            isAppending = new();
        disk.Faults.Opening = _ =>
        {
            isOpening.Set();
            isAppending.Wait(TimeSpan.FromMinutes(2));
            return DiskFailure.Exhausted;
        };
        Task<LogReadResult> read = Task.Run(() => log.Read((Offset)0, 1000, log.LogEndOffset, atLeastOneBatch: true));
        Task append = Task.Run(() =>
        {
            isOpening.Wait();
            // An append holds the lock of the log while it waits for the file.
            lock (log.State.Gate)
            {
                isAppending.Set();
                return log.State.Active.Log.Path;
            }
        });
        await Task.WhenAll(read, append).WaitAsync(TimeSpan.FromMinutes(5));
        Assert.Equal(ErrorCode.KafkaStorageError, (await read).Error);
        disk.Faults.Clear();
    }

    [Fact]
    public async Task A_read_that_begins_during_a_truncation_detects_it()
    {
        var disk = new SimulatedDisk(1);
        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store.Create("t");
        for (int i = 0; i < 10; i++)
            log.AppendAsLeader(TestBatch.Of(5, "a"), Client);
        List<int> during = [];
        disk.BeforeOperation += operation =>
        {
            if (operation.Kind == DiskOperationKind.SetLength && log.LogEndOffset == 10)
                during.Add(log.State.Truncations);
        };
        log.TruncateTo((Offset)5);
        Assert.NotEmpty(during);
        Assert.DoesNotContain(log.State.Truncations, during);
    }

    private static int ReadAll(PartitionLog log, CancellationToken written)
    {
        int batches = 0;
        Offset at = log.LogStartOffset;
        while (true)
        {
            bool last = written.IsCancellationRequested;
            LogReadResult read = log.Read(at, 3000, log.LogEndOffset, atLeastOneBatch: true);
            if (read.Error == ErrorCode.OffsetOutOfRange)
            {
                at = log.LogStartOffset;
                continue;
            }

            Assert.Equal(ErrorCode.None, read.Error);
            byte[] bytes = LogReading.Bytes(read);
            var walk = new RecordBatchEnumerator(bytes);
            while (walk.MoveNext())
            {
                Assert.True(RecordBatch.IsValid(walk.CurrentBytes));
                Assert.True(walk.Current.LastOffset >= at && (walk.Current.BaseOffset <= at || batches == 0));
                at = (Offset)(walk.Current.LastOffset + 1);
                batches++;
            }

            if (last && bytes.Length == 0)
                return batches;
        }
    }

    private static Task<LogStore> Open(TemporaryFolder folder) =>
        LogStore.OpenAsync(
            new LogStoreOptions { Directories = [folder.Path] },
            new PhysicalFileSystem(),
            new ThreadPoolScheduler(TimeProvider.System, static (name, failure) => Environment.FailFast(name, failure)),
            NullLogger.Instance
        );
}
