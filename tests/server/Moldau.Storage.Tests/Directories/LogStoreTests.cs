using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Protocol;
using Moldau.Simulation;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;

namespace Moldau.Storage.Tests.Directories;

public sealed class LogStoreTests
{
    private static readonly AppendContext Client = new((LeaderEpoch)0);

    [Fact]
    public void A_deleted_log_is_renamed_at_once_and_removed_after_the_delay() =>
        SimulatedStore.Run(async store =>
        {
            store.Logs.Start();
            PartitionLog log = store.Create("t", new LogConfig { FileDeleteDelayMs = 60_000 });
            log.AppendAsLeader(TestBatch.Of(5, "a"), Client);
            Assert.True(store.Logs.Delete(log.Partition));
            Assert.False(store.Logs.Delete(log.Partition));
            Assert.Null(store.Logs.Find(log.Partition));
            string folder = Assert.Single(store.Disk.ListDirectories("/data"));
            Assert.Matches("^t-0\\.[0-9a-f]{32}-delete$", folder);
            await store.Pass(TimeSpan.FromSeconds(59));
            Assert.Single(store.Disk.ListDirectories("/data"));
            await store.Pass(TimeSpan.FromSeconds(2));
            Assert.Empty(store.Disk.ListDirectories("/data"));
            Assert.Equal(0, store.Create("t").LogEndOffset.Value);
        });

    [Theory]
    [InlineData(0, 1)]
    [InlineData(-1, 1)]
    [InlineData(10_000, 4)]
    public void A_checkpoint_without_an_interval_is_written_once(int intervalMs, int expected) =>
        SimulatedStore.Run(
            async store =>
            {
                int written = 0;
                store.Create("t");
                store.Disk.BeforeOperation += operation =>
                    written +=
                        operation.Kind == DiskOperationKind.Rename
                        && operation.Path.Contains(OffsetCheckpointFile.RecoveryPoint, StringComparison.Ordinal)
                            ? 1
                            : 0;
                store.Logs.Start();
                await store.Pass(TimeSpan.FromSeconds(35));
                Assert.Equal(expected, written);
            },
            with: options => options with { RecoveryCheckpointIntervalMs = intervalMs, InitialTaskDelayMs = 0 }
        );

    [Fact]
    public async Task A_folder_deleted_before_a_restart_is_not_opened()
    {
        var disk = new SimulatedDisk(1);
        await using (TestStore store = await TestStore.Open(disk, "/data"))
        {
            store.Create("t").AppendAsLeader(TestBatch.Of(5, "a"), Client);
            store.Logs.Delete(new TopicPartition("t", 0));
            await store.Close();
        }

        await using TestStore again = await TestStore.Open(disk, "/data");
        Assert.Empty(again.Logs.Logs);
        Assert.Single(disk.ListDirectories("/data"));
    }

    [Fact]
    public async Task The_longest_topic_name_can_be_deleted()
    {
        var disk = new SimulatedDisk(1);
        await using TestStore store = await TestStore.Open(disk, "/data");
        store.Create(new string('n', 249));
        Assert.True(store.Logs.Delete(new TopicPartition(new string('n', 249), 0)));
        Assert.True(Assert.Single(disk.ListDirectories("/data")).Length <= 255);
    }

    [Fact]
    public async Task A_clean_stop_writes_a_marker_that_the_next_start_deletes()
    {
        var disk = new SimulatedDisk(1);
        await using (TestStore store = await TestStore.Open(disk, "/data"))
        {
            Assert.Equal(-1, store.Logs.Runs.PreviousBrokerEpoch);
            await store.Close();
        }

        Assert.True(disk.FileExists("/data/" + CleanShutdownFile.Name));
        await using TestStore again = await TestStore.Open(disk, "/data");
        Assert.Equal(7, again.Logs.Runs.PreviousBrokerEpoch);
        Assert.False(disk.FileExists("/data/" + CleanShutdownFile.Name));
    }

    [Fact]
    public async Task High_watermark_and_log_start_survive_a_power_cut()
    {
        var disk = new SimulatedDisk(1);
        await using (TestStore store = await TestStore.Open(disk, "/data"))
        {
            PartitionLog log = store.Create("t");
            for (int i = 0; i < 5; i++)
                log.AppendAsLeader(TestBatch.Of(5, "x"), Client);
            log.SetHighWatermark((Offset)4);
            log.DeleteRecords((Offset)2);
            OffsetCheckpointsProbe.WriteAll(store);
        }

        disk.PowerCut();
        await using TestStore again = await TestStore.Open(disk, "/data");
        Assert.Equal(
            (2L, 4L, 5L),
            (again["t", 0].LogStartOffset.Value, again["t", 0].HighWatermark.Value, again["t", 0].LogEndOffset.Value)
        );
    }

    [Fact]
    public async Task The_metadata_log_stays_out_of_the_checkpoints()
    {
        var disk = new SimulatedDisk(1);
        await using (TestStore store = await TestStore.Open(disk, "/data"))
        {
            store
                .Logs.Create(new TopicPartition("__cluster_metadata", 0), Uuid.ClusterMetadata, LogConfig.Metadata)
                .AppendAsLeader(TestBatch.Of(5, "x"), Client);
            store.Create("t").AppendAsLeader(TestBatch.Of(5, "x"), Client);
            await store.Close();
        }

        Assert.Equal(
            [KeyValuePair.Create(new TopicPartition("t", 0), 1L)],
            OffsetCheckpointFile.Read(disk, "/data", OffsetCheckpointFile.RecoveryPoint)
        );
        await using TestStore again = await TestStore.Open(disk, "/data");
        Assert.Equal(
            (1L, Uuid.ClusterMetadata),
            (again["__cluster_metadata", 0].LogEndOffset.Value, again["__cluster_metadata", 0].TopicId)
        );
    }

    [Fact]
    public async Task A_topic_id_can_be_given_to_a_folder_without_one()
    {
        var disk = new SimulatedDisk(1);
        await using (TestStore store = await TestStore.Open(disk, "/data"))
            await store.Close();
        disk.CreateDirectory("/data/t-0");
        await using (TestStore store = await TestStore.Open(disk, "/data"))
        {
            Assert.Equal(Uuid.Zero, store["t", 0].TopicId);
            store["t", 0].AssignTopicId(new Uuid(3, 4));
            await store.Close();
        }

        await using TestStore again = await TestStore.Open(disk, "/data");
        Assert.Equal(new Uuid(3, 4), again["t", 0].TopicId);
    }

    [Fact]
    public void Many_appended_bytes_cause_an_early_checkpoint_that_shortens_recovery()
    {
        using var world = new SimulatedWorld(1);
        SimulatedHost host = world.AddHost("node");
        long read = 0;
        world.Run(async () =>
        {
            SimulatedProcess process = host.Start();
            LogStore store = await Open(process);
            store.Start();
            PartitionLog log = store.Create(new TopicPartition("t", 0), new Uuid(1, 1), LogConfig.Default);
            long nowMs = process.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();
            int batches = (int)(Limits.RecoveryScanBytesMax / 900_000) + 2;
            for (int i = 0; i < batches; i++)
                Assert.Equal(ErrorCode.None, log.AppendAsLeader(TestBatch.Sized(900_000, nowMs), Client).Error);
            Assert.Equal(ErrorCode.None, log.AppendAsLeader(TestBatch.Of(nowMs, "last"), Client).Error);

            // Far less than the interval of a minute.
            await process.Scheduler.Delay(TimeSpan.FromSeconds(10));
            Assert.True(
                OffsetCheckpointFile.Read(host.Disk, "/data", OffsetCheckpointFile.RecoveryPoint)[new TopicPartition("t", 0)] > 200
            );
            host.PowerCut();

            process = host.Start();
            host.Disk.BeforeOperation += operation =>
                read +=
                    operation.Kind == DiskOperationKind.Read && operation.Path.EndsWith(".log", StringComparison.Ordinal)
                        ? operation.Length
                        : 0;
            LogStore again = await Open(process);
            Assert.True(again.Find(new TopicPartition("t", 0))!.LogEndOffset > 290);
            await again.CloseAsync(clean: true);
        });
        Assert.InRange(read, 1, 8_000_000);

        static Task<LogStore> Open(SimulatedProcess process) =>
            LogStore.OpenAsync(new LogStoreOptions { Directories = ["/data"] }, process.Files, process.Scheduler, NullLogger.Instance);
    }

    [Fact]
    public async Task A_log_without_appends_is_closed_without_disk_access()
    {
        var disk = new SimulatedDisk(1);
        await using (TestStore store = await TestStore.Open(disk, "/data"))
        {
            store.Create("t").AppendAsLeader(TestBatch.Of(5, "a"), Client);
            await store.Close();
        }

        await using TestStore again = await TestStore.Open(disk, "/data");
        again["t", 0].AssignEpoch((LeaderEpoch)7);
        var touched = new List<string>();
        disk.BeforeOperation += operation =>
        {
            if (operation.Path.Contains("t-0", StringComparison.Ordinal))
                touched.Add($"{operation.Kind} {operation.Path}");
        };
        await again.Close();
        Assert.Empty(touched);
    }

    [Fact]
    public async Task After_a_clean_stop_opening_reads_a_few_kilobytes_of_each_log()
    {
        var disk = new SimulatedDisk(1);
        await using (TestStore store = await TestStore.Open(disk, "/data"))
        {
            PartitionLog log = store.Create("t", new LogConfig { SegmentBytes = 200_000 });
            for (int i = 0; i < 1000; i++)
                log.AppendAsLeader(TestBatch.Sized(1000), Client);
            await store.Close();
        }

        long read = 0;
        disk.BeforeOperation += operation => read += operation.Kind == DiskOperationKind.Read ? operation.Length : 0;
        await using TestStore again = await TestStore.Open(disk, "/data");
        Assert.Equal(1000, again["t", 0].LogEndOffset.Value);
        Assert.True(read < 20_000, $"{read} bytes were read");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-24)]
    public void Records_are_flushed_after_flush_ms(int clockMovedByHours) =>
        SimulatedStore.Run(
            async store =>
            {
                PartitionLog log = store.Create("t", new LogConfig { FlushMs = 2000 });
                store.Logs.Start();
                log.AppendAsLeader(TestBatch.Of(5, "a"), Client);
                await store.Pass(TimeSpan.FromSeconds(1));
                Assert.Equal(0, log.FlushedOffset.Value);
                store.MoveClock(TimeSpan.FromHours(clockMovedByHours));
                await store.Pass(TimeSpan.FromSeconds(2));
                Assert.Equal(1, log.FlushedOffset.Value);
            },
            FlushPolicy.PageCache
        );

    [Fact]
    public void Idle_producers_expire_unless_a_transaction_is_open() =>
        SimulatedStore.Run(
            async store =>
            {
                PartitionLog log = store.Create("t");
                store.Logs.Start();
                log.AppendAsLeader(TestBatch.Idempotent(1, 0, 0, 1, timestampMs: store.NowMs), Client);
                log.AppendAsLeader(TestBatch.Idempotent(2, 0, 0, 1, transactional: true, timestampMs: store.NowMs), Client);
                await store.Pass(TimeSpan.FromHours(23));
                Assert.Equal(2, log.ActiveProducers().Count);
                await store.Pass(TimeSpan.FromHours(2));
                Assert.Equal([2L], log.ActiveProducers().Select(static producer => producer.ProducerId.Value));
            },
            limit: TimeSpan.FromDays(2)
        );

    [Fact]
    public void Checkpoints_are_written_periodically() =>
        SimulatedStore.Run(async store =>
        {
            PartitionLog log = store.Create("t");
            store.Logs.Start();
            log.AppendAsLeader(TestBatch.Of(5, "a", "b"), Client);
            await store.Pass(TimeSpan.FromSeconds(1));
            log.SetHighWatermark((Offset)2);
            log.DeleteRecords((Offset)1);
            await store.Pass(TimeSpan.FromSeconds(5));
            Assert.Equal(2, Checkpoint(store, OffsetCheckpointFile.HighWatermark));
            await store.Pass(TimeSpan.FromSeconds(61));
            Assert.Equal(
                (2L, 1L),
                (Checkpoint(store, OffsetCheckpointFile.RecoveryPoint), Checkpoint(store, OffsetCheckpointFile.LogStart))
            );
        });

    [Fact]
    public void A_growing_metadata_log_does_not_cause_high_watermark_checkpoints() =>
        SimulatedStore.Run(async store =>
        {
            PartitionLog metadata = store.Logs.Create(
                new TopicPartition("__cluster_metadata", 0),
                Uuid.ClusterMetadata,
                LogConfig.Metadata
            );
            store.Logs.Start();
            for (int i = 1; i <= 20; i++)
            {
                metadata.AppendAsLeader(TestBatch.Of(5, "x"), Client);
                metadata.SetHighWatermark((Offset)i);
                await store.Pass(TimeSpan.FromSeconds(1));
            }

            Assert.False(store.Disk.FileExists("/data/" + OffsetCheckpointFile.HighWatermark));
        });

    [Fact]
    public void A_high_watermark_lowered_by_a_truncation_is_written() =>
        SimulatedStore.Run(async store =>
        {
            PartitionLog log = store.Create("t");
            store.Logs.Start();
            log.AppendAsLeader(TestBatch.Of(5, "a"), Client);
            log.AppendAsLeader(TestBatch.Of(5, "b"), Client);
            log.SetHighWatermark((Offset)2);
            await store.Pass(TimeSpan.FromSeconds(6));
            log.TruncateTo((Offset)1);
            await store.Pass(TimeSpan.FromSeconds(6));
            Assert.Equal(1, Checkpoint(store, OffsetCheckpointFile.HighWatermark));
        });

    private static long Checkpoint(SimulatedStore store, string name) =>
        OffsetCheckpointFile.Read(store.Disk, "/data", name)[new TopicPartition("t", 0)];

    [Fact]
    public async Task Thousands_of_logs_keep_few_files_open()
    {
        var disk = new SimulatedDisk(1);
        await using (TestStore store = await TestStore.Open(disk, "/data"))
        {
            for (int i = 0; i < 3000; i++)
                store.Create($"topic-{i}").AppendAsLeader(TestBatch.Of(5, "x"), Client);
            Assert.InRange(store.Logs.Handles.Count, 1, Limits.CachedFilesMax);
            await store.Close();
        }

        await using TestStore again = await TestStore.Open(disk, "/data");
        Assert.Equal(3000, again.Logs.Logs.Count());
        Assert.All(again.Logs.Logs, static log => Assert.Equal(1, log.LogEndOffset.Value));
        Assert.InRange(again.Logs.Handles.Count, 1, Limits.CachedFilesMax);
    }
}
