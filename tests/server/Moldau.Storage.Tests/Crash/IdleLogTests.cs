using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;

namespace Moldau.Storage.Tests.Crash;

/// <summary>A start after a crash defers the flush of logs that end at their recovery point.</summary>
public sealed class IdleLogTests
{
    private const int Batches = 12,
        Kept = 3;
    private const long RetentionTimeMs = 1_000_000;
    private const string Segment = "/data/t-0/00000000000000000000.log";

    private readonly SimulatedDisk disk = new(1);

    [Theory]
    [InlineData(FlushPolicy.Fsync)]
    [InlineData(FlushPolicy.PageCache)]
    public async Task A_start_flushes_only_the_directory_however_many_idle_logs_it_has(FlushPolicy policy)
    {
        string[] topics = [.. Enumerable.Range(0, 20).Select(static i => $"t{i}")];
        await WriteAsync(topics);
        disk.Kill();
        List<string> flushed = RecordFlushes();
        await using TestStore store = await TestStore.Open(disk, "/data", policy: policy);
        Assert.Equal(["/data"], flushed);
        Assert.All(topics, topic =>
            Assert.Equal((Batches, Batches), (Values(store[topic, 0]).Length, store[topic, 0].FlushedOffset.Value))
        );
    }

    [Fact]
    public async Task Only_the_first_append_waits_for_the_flush_and_says_so()
    {
        await WriteAsync("t");
        disk.Kill();
        await using TestStore store = await TestStore.Open(disk, "/data", policy: FlushPolicy.PageCache);
        PartitionLog log = store["t", 0];
        Assert.True(log.IsFirstAppendSlow);
        log.PrepareFirstAppend();
        Assert.False(log.IsFirstAppendSlow);
        List<string> flushed = RecordFlushes();
        Assert.Equal(ErrorCode.None, log.AppendAsFollower(Batch(Batches, 'l')).Error);
        Assert.Empty(flushed);
    }

    [Fact]
    public async Task Records_after_the_checkpoint_are_flushed_by_the_start()
    {
        TestStore before = await WriteAsync("t");
        before["t", 0].AppendAsFollower(Batch(Batches, 'r'));
        disk.Kill();
        await using TestStore store = await TestStore.Open(disk, "/data");
        Assert.Equal(Batches + 1, store["t", 0].FlushedOffset.Value);
        await AfterPowerCutsAsync(static log => Assert.Equal(Batches + 1, log.LogEndOffset.Value));
    }

    [Fact]
    public async Task No_append_of_a_coordinator_has_to_wait()
    {
        await WriteAsync("__consumer_offsets");
        disk.Kill();
        await using TestStore store = await TestStore.Open(disk, "/data");
        Assert.False(store["__consumer_offsets", 0].IsFirstAppendSlow);
    }

    [Theory]
    [InlineData(FlushPolicy.Fsync, false, true)]
    [InlineData(FlushPolicy.PageCache, false, false)]
    [InlineData(FlushPolicy.PageCache, true, true)]
    public async Task A_start_writes_again_only_the_records_after_the_checkpoint(FlushPolicy policy, bool hasFailed, bool writes)
    {
        TestStore before = await WriteAsync("idle", "t");
        long durable = disk.FileLength(Segment);
        before["t", 0].AppendAsFollower(Batch(Batches, 'r'));
        if (hasFailed)
            MarkerFile.FailedFlush.Write(disk, "/data");
        disk.Kill();
        List<(string, long, long)> written = [];
        disk.BeforeOperation += operation =>
        {
            if (operation.Kind == DiskOperationKind.Write && operation.Path.EndsWith(".log", StringComparison.Ordinal))
                written.Add((operation.Path, operation.Position, operation.Position + operation.Length));
        };
        await using TestStore store = await TestStore.Open(disk, "/data", policy: policy);
        Assert.Equal(writes ? [(Segment, durable, disk.FileLength(Segment))] : [], written);
    }

    [Fact]
    public async Task Records_that_a_killed_process_has_removed_are_not_among_later_ones()
    {
        await using TestStore store = await StartAfterUnflushedCutAsync();
        for (int i = Kept; i < Batches; i++)
        {
            store["t", 0].AppendAsFollower(Batch(i, 'l'));
            await AfterPowerCutsAsync(static log => Assert.DoesNotContain('r', Values(log)[Kept..]));
        }
    }

    [Fact]
    public async Task Records_that_a_killed_process_has_removed_do_not_overlap_the_next_segment()
    {
        await using TestStore store = await StartAfterUnflushedCutAsync();
        store["t", 0].Roll();
        await AfterPowerCutsAsync(static log => Assert.Equal(Kept, Values(log).Length));
    }

    [Fact]
    public async Task A_clean_stop_runs_the_flush()
    {
        TestStore store = await StartAfterUnflushedCutAsync();
        await store.Close();
        await AfterPowerCutsAsync(static log => Assert.Equal(Kept, Values(log).Length));
    }

    [Fact]
    public async Task Deleted_records_stay_deleted_while_the_removal_of_their_segment_is_not_flushed()
    {
        var config = new LogConfig { FileDeleteDelayMs = 0 };
        TestStore before = await TestStore.Open(disk, "/data", config);
        PartitionLog log = before.Create("t", config);
        log.AppendAsFollower(Batch(0, 'r'));
        log.Roll();
        log.AppendAsFollower(Batch(1, 'l'));
        log.SetHighWatermark((Offset)2);
        log.DeleteRecords((Offset)1);
        log.RequestFlush();
        log.AppendAsFollower(Batch(2, 'l'));
        log.PersistLogStart();
        log.Directory.ReclaimSpace();
        log.Directory.Checkpoints.WriteAll();
        disk.Kill();
        await using TestStore store = await TestStore.Open(disk, "/data", config);
        Assert.True(store["t", 0].IsFirstAppendSlow);
        store.Logs.Directories[0].Checkpoints.WriteAll();
        await AfterPowerCutsAsync(static each => Assert.Equal(1, each.LogStartOffset.Value));
    }

    [Fact]
    public async Task A_failure_of_the_flush_takes_the_directory_offline_before_anything_is_appended()
    {
        await WriteAsync("t");
        disk.Kill();
        await using TestStore store = await TestStore.Open(disk, "/data");
        disk.Faults.FailFlush(pathContains: Segment);
        Assert.Equal(ErrorCode.KafkaStorageError, store["t", 0].AppendAsFollower(Batch(Batches, 'l')).Error);
        Assert.Equal((1, Batches), (store.Failures.Count, store["t", 0].LogEndOffset.Value));
    }

    [Theory]
    [InlineData(1000, -1)]
    [InlineData(-1, 0)]
    public async Task Retention_runs_the_flush_before_it_takes_the_lock_for_a_roll(long retentionMs, long retentionBytes)
    {
        await WriteAsync("t");
        await AssertRetentionFlushesWithoutLockAsync(new LogConfig { RetentionMs = retentionMs, RetentionBytes = retentionBytes });
    }

    [Fact]
    public async Task Retention_runs_the_flush_first_if_a_recent_segment_is_removed_for_the_size_and_the_active_one_for_its_age()
    {
        TestStore before = await TestStore.Open(disk, "/data", policy: FlushPolicy.PageCache);
        PartitionLog log = before.Create("t");
        log.AppendAsFollower(TestBatch.At(0, 4, RetentionTimeMs, "recent"));
        log.Roll();
        for (int i = 1; i < Batches; i++)
            log.AppendAsFollower(Batch(i, 'r'));
        log.RequestFlush();
        log.Directory.Checkpoints.WriteAll();
        await AssertRetentionFlushesWithoutLockAsync(new LogConfig { RetentionMs = 1000, RetentionBytes = 1 });
    }

    [Fact]
    public async Task Retention_flushes_no_log_that_it_does_not_roll()
    {
        await WriteAsync("t");
        disk.Kill();
        await using TestStore store = await TestStore.Open(disk, "/data", new LogConfig { RetentionMs = -1, RetentionBytes = 1 });
        PartitionLog log = store["t", 0];
        log.SetHighWatermark(log.LogEndOffset);
        Housekeeping.Retain(log, store.Logs.Logger, RetentionTimeMs);
        Assert.Equal((0, true), (log.LogStartOffset.Value, log.IsFirstAppendSlow));
    }

    // Only the fetchers of a blocked directory are replaced, and one that waits here may also serve other directories.
    [Fact(Timeout = 60_000)]
    public async Task A_disk_that_hangs_in_the_flush_is_noticed_and_blocks_its_directory()
    {
        CancellationToken timeout = TestContext.Current.CancellationToken;
        await WriteAsync("t");
        disk.Kill();
        await using TestStore store = await TestStore.Open(disk, "/data", policy: FlushPolicy.PageCache);
        PartitionLog log = store["t", 0];
        disk.BeforeOperation += operation =>
        {
            if (operation.Kind == DiskOperationKind.Flush)
                HangUntil(store, () => log.IsBlocked && log.Directory.IsHanging, timeout);
        };
        log.PrepareFirstAppend();
        Assert.True(log.Directory.IsHanging);
    }

    [Fact(Timeout = 60_000)]
    public async Task The_flush_does_not_hide_that_the_group_commit_hangs_in_the_same_log()
    {
        CancellationToken timeout = TestContext.Current.CancellationToken;
        await WriteAsync("t");
        disk.Kill();
        await using TestStore store = await TestStore.Open(disk, "/data", policy: FlushPolicy.PageCache);
        PartitionLog log = store["t", 0];
        bool hasBegun = false;
        disk.BeforeOperation += operation =>
        {
            if (hasBegun || operation.Kind != DiskOperationKind.Flush)
                return;
            hasBegun = true;
            // As an append that gets the lock of the flush before the group commit does.
            log.PrepareFirstAppend();
            HangUntil(store, () => log.Directory.IsHanging, timeout);
        };
        log.RequestFlush();
        Assert.True(log.Directory.IsHanging);
    }

    // The watch runs on other threads as time passes.
    private static void HangUntil(TestStore store, Func<bool> condition, CancellationToken timeout)
    {
        while (!condition())
        {
            timeout.ThrowIfCancellationRequested();
            store.Time.Advance(TimeSpan.FromMilliseconds(500));
            Thread.Yield();
        }
    }

    private static byte[] Batch(int offset, char value) => TestBatch.At(offset, 4, 5, new string(value, 200));

    private static string Values(PartitionLog log) =>
        string.Concat(LogReading.Consume(log, log.LogEndOffset).Select(static record => (char)record.Value![0]));

    // Leaves logs that end at their recovery points. Later appends are not flushed.
    private async Task<TestStore> WriteAsync(params string[] topics)
    {
        TestStore store = await TestStore.Open(disk, "/data", policy: FlushPolicy.PageCache);
        foreach (PartitionLog log in topics.Select(topic => store.Create(topic)))
        {
            for (int i = 0; i < Batches; i++)
                log.AppendAsFollower(Batch(i, 'r'));
            log.RequestFlush();
        }

        store.Logs.Directories[0].Checkpoints.WriteAll();
        return store;
    }

    // As a process leaves it that is killed within a truncation, which lowers the recovery point first.
    private async Task<TestStore> StartAfterUnflushedCutAsync()
    {
        await WriteAsync("t");
        disk.Kill();
        OffsetCheckpointFile.Write(disk, "/data", OffsetCheckpointFile.RecoveryPoint, [new(new TopicPartition("t", 0), Kept)]);
        using (IFile file = disk.Open(Segment, FileOpen.ReadWrite))
            file.SetLength(Kept * Batch(0, 'r').Length);
        TestStore store = await TestStore.Open(disk, "/data", policy: FlushPolicy.PageCache);
        Assert.True(store["t", 0].IsFirstAppendSlow);
        return store;
    }

    private async Task AssertRetentionFlushesWithoutLockAsync(LogConfig config)
    {
        disk.Kill();
        await using TestStore store = await TestStore.Open(disk, "/data", config);
        PartitionLog log = store["t", 0];
        Assert.True(log.IsFirstAppendSlow);
        log.SetHighWatermark(log.LogEndOffset);
        bool isFlushedWithLock = false;
        disk.BeforeOperation += operation =>
            isFlushedWithLock |= operation.Kind == DiskOperationKind.Flush && log.State.Gate.IsHeldByCurrentThread;
        Housekeeping.Retain(log, store.Logs.Logger, RetentionTimeMs);
        Assert.Equal((Batches, false), (log.LogStartOffset.Value, isFlushedWithLock));
    }

    private List<string> RecordFlushes()
    {
        List<string> flushed = [];
        disk.BeforeOperation += operation =>
        {
            if (operation.Kind is DiskOperationKind.Flush or DiskOperationKind.FlushDirectory)
                flushed.Add(operation.Path);
        };
        return flushed;
    }

    private async Task AfterPowerCutsAsync(Action<PartitionLog> check)
    {
        for (ulong fate = 1; fate <= 20; fate++)
        {
            SimulatedDisk image = disk.Clone(fate);
            image.PowerCut();
            await using TestStore store = await TestStore.Open(image, "/data");
            check(store["t", 0]);
        }
    }
}
