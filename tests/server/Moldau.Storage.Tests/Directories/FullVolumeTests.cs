using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;

namespace Moldau.Storage.Tests.Directories;

/// <summary>Tests a full volume: producers are refused, nothing is lost, and appends succeed again once there is space.</summary>
public sealed class FullVolumeTests
{
    private const long Capacity = 4 * 1024 * 1024;
    private static readonly AppendContext Client = new((LeaderEpoch)0);
    private static readonly AppendContext Coordinator = new((LeaderEpoch)0, AppendOrigin.Coordinator);
    private static readonly LogConfig Small = new() { SegmentBytes = 64 * 1024, RetentionMs = -1 };

    [Fact]
    public async Task A_write_without_space_appends_nothing_and_later_ones_succeed()
    {
        var disk = new SimulatedDisk(1);
        await using (TestStore store = await TestStore.Open(disk, "/data"))
        {
            PartitionLog log = store.Create("t");
            log.AppendAsLeader(TestBatch.Of(5, "first"), Client);
            disk.Faults.FailWrite(failure: DiskFailure.Full, pathContains: ".log");
            Assert.Equal(ErrorCode.KafkaStorageError, log.AppendAsLeader(TestBatch.Of(5, new string('x', 900)), Client).Error);
            Assert.Equal(1, log.AppendAsLeader(TestBatch.Of(5, "second"), Client).BaseOffset.Value);
            Assert.Equal(2, log.FlushedOffset.Value);
            Assert.Empty(store.Failures);
        }

        disk.Kill();
        await using TestStore again = await TestStore.Open(disk, "/data");
        Assert.Equal(
            ["first", "second"],
            LogReading.Consume(again["t", 0], (Offset)2).Select(static record => System.Text.Encoding.UTF8.GetString(record.Value!))
        );
    }

    [Fact]
    public async Task A_truncation_that_is_repeated_lowers_the_recovery_point_on_the_disk()
    {
        var disk = new SimulatedDisk(1);
        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store.Create("t");
        for (int i = 0; i < 10; i++)
            log.AppendAsLeader(TestBatch.Of(5, "a"), Client);
        log.Directory.Checkpoints.WriteRecoveryPointFile();
        Assert.Equal(10, RecoveryPoint());
        disk.Faults.FailWrite(failure: DiskFailure.Full, pathContains: OffsetCheckpointFile.RecoveryPoint);
        Assert.Throws<LogUnavailableException>(() => log.TruncateTo((Offset)5));
        Assert.Equal(10, RecoveryPoint());
        Assert.Equal(ErrorCode.None, log.TruncateTo((Offset)5));
        Assert.Equal(5, RecoveryPoint());
        Assert.Empty(store.Failures);

        long RecoveryPoint() => OffsetCheckpointFile.Read(disk, "/data", OffsetCheckpointFile.RecoveryPoint)[log.Partition];
    }

    [Fact]
    public async Task A_write_that_is_repeated_leaves_the_leader_epochs_of_the_records()
    {
        var disk = new SimulatedDisk(1);
        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store.Create("t");
        log.AppendAsFollower(TestBatch.At(0, 4, 5, "a"));
        log.AppendAsFollower(TestBatch.At(1, 5, 5, "b"));
        byte[] next = [.. TestBatch.At(2, 5, 5, "c"), .. TestBatch.At(3, 6, 5, "d")];
        disk.Faults.FailWrite(failure: DiskFailure.Full, pathContains: ".log");
        Assert.Equal(ErrorCode.KafkaStorageError, log.AppendAsFollower(next).Error);
        Assert.Equal([(4, 0L), (5, 1L)], Epochs());
        Assert.Equal(ErrorCode.None, log.AppendAsFollower(next).Error);
        Assert.Equal([(4, 0L), (5, 1L), (6, 3L)], Epochs());

        IEnumerable<(int, long)> Epochs() => log.Epochs.Select(static epoch => (epoch.Epoch.Value, epoch.StartOffset));
    }

    [Fact]
    public async Task Segments_whose_removal_is_refused_are_removed_later()
    {
        var disk = new SimulatedDisk(1);
        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store.Create(
            "t",
            new LogConfig
            {
                SegmentBytes = 300,
                RetentionMs = -1,
                RetentionBytes = 0,
            }
        );
        for (int i = 0; i < 5; i++)
            log.AppendAsLeader(TestBatch.Sized(250, 5), Client);
        log.SetHighWatermark(log.LogEndOffset);
        disk.Faults.Rule = static operation =>
            operation.Kind == DiskOperationKind.Rename && operation.Path.EndsWith("2.log", StringComparison.Ordinal)
                ? DiskFailure.Full
                : null;
        Assert.Throws<LogUnavailableException>(() => log.DeleteOldSegments());
        Assert.Equal(5, log.LogStartOffset.Value);
        disk.Faults.Clear();
        Assert.Equal(3, log.DeleteOldSegments());
        Assert.Equal(
            "00000000000000000005.log",
            Assert.Single(disk.ListFiles("/data/t-0"), static name => name.EndsWith(".log", StringComparison.Ordinal))
        );
        Assert.Empty(store.Failures);
    }

    [Theory]
    [InlineData(2, 0)]
    [InlineData(1, 1000)]
    public async Task A_truncation_whose_removals_are_refused_is_repeated(int segments, long newEnd)
    {
        var disk = new SimulatedDisk(1);
        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store.Create("t", new LogConfig { SegmentBytes = 300 });
        for (int i = 0; i < segments; i++)
            log.AppendAsLeader(TestBatch.Sized(250, 5), Client);
        disk.Faults.Rule = static operation =>
            operation.Kind == DiskOperationKind.Rename && operation.Path.EndsWith(".log", StringComparison.Ordinal)
                ? DiskFailure.Full
                : null;
        Assert.Throws<LogUnavailableException>(() => Truncate());
        disk.Faults.Clear();
        Assert.Equal(ErrorCode.None, Truncate());
        Assert.Equal(newEnd, log.LogEndOffset.Value);
        Assert.Empty(store.Failures);

        ErrorCode Truncate() => newEnd == 0 ? log.TruncateTo(Offset.Zero) : log.TruncateFullyAndStartAt((Offset)newEnd);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(50)]
    public void Producers_continue_on_a_full_volume_where_retention_can_free_space(int batchesAtOnce) =>
        SimulatedStore.Run(
            async store =>
            {
                store.Logs.Start();
                PartitionLog log = store.Create("t", Small with { RetentionBytes = 128 * 1024 });
                long appended = 0;
                for (int turn = 0; turn < 3000 && appended < 2 * Capacity; turn++)
                {
                    for (
                        int i = 0;
                        i < batchesAtOnce && log.AppendAsLeader(TestBatch.Sized(10_000, 5), Client).Error == ErrorCode.None;
                        i++
                    )
                        appended += 10_000;
                    await store.Pass(TimeSpan.FromMilliseconds(100));
                    log.SetHighWatermark(log.FlushedOffset);
                }

                Assert.True(appended >= 2 * Capacity, $"{appended} bytes");
                Assert.False(log.Directory.IsOffline);
            },
            on: static disk => disk.CapacityBytes = Capacity
        );

    [Fact]
    public void Deleting_a_topic_frees_space_at_once() =>
        SimulatedStore.Run(
            async store =>
            {
                store.Logs.Start();
                PartitionLog large = store.Create("large", Small),
                    other = store.Create("other", Small);
                while (large.AppendAsLeader(TestBatch.Sized(10_000, 5), Client).Error == ErrorCode.None)
                    await store.Pass(TimeSpan.FromMilliseconds(1));
                Assert.Equal(ErrorCode.KafkaStorageError, other.AppendAsLeader(TestBatch.Sized(10_000, 5), Client).Error);
                await store.Pass(TimeSpan.FromMinutes(1));
                Assert.Equal(ErrorCode.KafkaStorageError, other.AppendAsLeader(TestBatch.Sized(10_000, 5), Client).Error);
                store.Logs.Delete(large.Partition);
                await store.Pass(TimeSpan.FromSeconds(1));
                Assert.Equal(ErrorCode.None, other.AppendAsLeader(TestBatch.Sized(10_000, 5), Client).Error);
            },
            on: static disk => disk.CapacityBytes = Capacity
        );

    [Fact]
    public async Task A_refused_write_succeeds_after_removed_segments_are_deleted()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1) { CapacityBytes = Capacity }, "/data");
        PartitionLog large = store.Create("large", Small with { RetentionBytes = 0 }),
            other = store.Create("other", Small);
        while (large.AppendAsLeader(TestBatch.Sized(10_000, 5), Coordinator).Error == ErrorCode.None) { }

        large.SetHighWatermark(large.LogEndOffset);
        Assert.True(large.DeleteOldSegments() > 5);
        for (int i = 0; i < 50; i++)
            Assert.Equal(ErrorCode.None, other.AppendAsLeader(TestBatch.Sized(10_000, 5), Coordinator).Error);
    }

    [Fact]
    public void A_log_without_space_for_a_segment_does_not_stop_retention_in_others() =>
        SimulatedStore.Run(
            async store =>
            {
                PartitionLog needy = store.Create("a", Small with { RetentionMs = 1000 }),
                    large = store.Create("large", Small with { RetentionBytes = 0 });
                needy.AppendAsLeader(TestBatch.Sized(1000, store.NowMs), Client);
                for (int i = 0; i < 50; i++)
                    large.AppendAsLeader(TestBatch.Sized(10_000, store.NowMs), Client);
                await store.Pass(TimeSpan.FromSeconds(2));
                foreach (PartitionLog log in new[] { needy, large })
                    log.SetHighWatermark(log.FlushedOffset);
                int refused = 0;
                store.Disk.Faults.Rule = operation =>
                    operation.Kind is DiskOperationKind.Create or DiskOperationKind.Write
                    && operation.Path.StartsWith("/data/a-0/", StringComparison.Ordinal)
                    && ++refused > 0
                        ? DiskFailure.Full
                        : null;
                store.Logs.Start();
                await store.Pass(TimeSpan.FromSeconds(30));
                Assert.Equal(1, large.SegmentCount);
                Assert.Equal(1, needy.LogEndOffset - needy.LogStartOffset);
                Assert.InRange(refused, 1, 200);
                Assert.False(needy.Directory.IsOffline);
            },
            with: static options => options with { InitialTaskDelayMs = 1000, RetentionCheckIntervalMs = 5000 }
        );

    [Fact]
    public void Offsets_are_committed_when_producers_have_filled_the_volume() =>
        SimulatedStore.Run(
            async store =>
            {
                store.Logs.Start();
                PartitionLog log = store.Create("t", Small),
                    offsets = store.Create("__consumer_offsets", Small);
                while (log.AppendAsLeader(TestBatch.Sized(10_000, 5), Client).Error == ErrorCode.None)
                    await store.Pass(TimeSpan.FromMilliseconds(1));
                for (int i = 0; i < 10; i++)
                    Assert.Equal(ErrorCode.None, offsets.AppendAsLeader(TestBatch.Sized(200, 5), Coordinator).Error);
                await store.Pass(TimeSpan.FromSeconds(1));
                Assert.Equal(10, offsets.FlushedOffset.Value);
            },
            on: static disk => disk.CapacityBytes = Capacity
        );

    [Fact]
    public async Task A_start_on_a_full_volume_deletes_removed_files_at_once()
    {
        var disk = new SimulatedDisk(1) { CapacityBytes = Capacity };
        await using (TestStore store = await TestStore.Open(disk, "/data", Small))
        {
            PartitionLog kept = store.Create("kept", Small with { RetentionBytes = 0 });
            store.Create("gone", Small).AppendAsLeader(TestBatch.Sized(60_000, 5), Client);
            while (kept.AppendAsLeader(TestBatch.Sized(10_000, 5), Client).Error == ErrorCode.None) { }

            kept.SetHighWatermark(kept.LogEndOffset);
            Assert.True(kept.DeleteOldSegments() > 5);
            store.Logs.Delete(new TopicPartition("gone", 0));
        }

        disk.Kill();
        await using TestStore again = await TestStore.Open(disk, "/data", Small);
        Assert.True(disk.FreeBytes("/data") > Capacity / 2, $"{disk.FreeBytes("/data")} bytes are free");
        Assert.Equal(["kept-0"], disk.ListDirectories("/data"));
        Assert.Equal(ErrorCode.None, again["kept", 0].AppendAsLeader(TestBatch.Sized(10_000, 5), Client).Error);
    }
}
