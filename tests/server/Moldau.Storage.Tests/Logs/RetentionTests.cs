using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;

namespace Moldau.Storage.Tests.Logs;

public sealed class RetentionTests
{
    private static readonly AppendContext Client = new((LeaderEpoch)0);
    private static readonly long Now = TestStore.Epoch.ToUnixTimeMilliseconds();

    [Fact]
    public async Task Nothing_above_the_high_watermark_is_removed()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = Filled(store, new LogConfig { SegmentBytes = 300, RetentionMs = 0 }, timestampMs: 1);
        log.SetHighWatermark((Offset)2);
        Assert.Equal(2, log.DeleteOldSegments());
        Assert.Equal(2, log.LogStartOffset.Value);
    }

    [Fact]
    public async Task Old_segments_are_removed_and_offsets_continue()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = Filled(store, new LogConfig { SegmentBytes = 300, RetentionMs = 1 }, timestampMs: Now - 1000);
        Assert.Equal(5, log.DeleteOldSegments());
        Assert.Equal((5L, 5L, 1), (log.LogStartOffset.Value, log.LogEndOffset.Value, log.SegmentCount));
        Assert.Equal(5, log.AppendAsLeader(TestBatch.Of(Now, "on"), Client).BaseOffset.Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Deleting_all_records_frees_the_last_segment_too(bool isVolumeFull)
    {
        var disk = new SimulatedDisk(1);
        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = Filled(store, new LogConfig { SegmentBytes = 300, RetentionMs = -1 }, timestampMs: Now);
        if (isVolumeFull)
            disk.Faults.Opening = static path => path.EndsWith("5.log", StringComparison.Ordinal) ? DiskFailure.Full : null;

        Assert.Equal((ErrorCode.None, ErrorCode.None), (log.DeleteRecords((Offset)5), log.PersistLogStart()));

        // Without room for a new segment, the older ones are removed first, and the next run of retention rolls.
        Assert.Equal((1, isVolumeFull), (log.SegmentCount, log.SizeInBytes > 0));
        disk.Faults.Opening = null;
        log.DeleteOldSegments();
        Assert.Equal((5L, 5L, 0L), (log.LogStartOffset.Value, log.LogEndOffset.Value, log.SizeInBytes));
        Assert.Equal(5, log.AppendAsLeader(TestBatch.Of(Now, "on"), Client).BaseOffset.Value);
    }

    [Fact]
    public async Task Young_segments_are_kept()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = Filled(store, new LogConfig { SegmentBytes = 300, RetentionMs = 2000 }, timestampMs: Now - 1000);
        Assert.Equal(0, log.DeleteOldSegments());
    }

    [Fact]
    public async Task Retention_keeps_at_least_retention_bytes()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = Filled(
            store,
            new LogConfig
            {
                SegmentBytes = 300,
                RetentionBytes = 600,
                RetentionMs = -1,
            },
            timestampMs: Now
        );
        log.DeleteOldSegments();
        Assert.InRange(log.SizeInBytes, 600, 900);
        Assert.Equal(log.Epochs[0].StartOffset, log.LogStartOffset.Value);
    }

    [Fact]
    public async Task Segments_below_the_log_start_are_removed_whatever_the_policy()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = Filled(
            store,
            new LogConfig
            {
                SegmentBytes = 300,
                RetentionMs = -1,
                Delete = false,
                Compact = true,
            },
            timestampMs: Now
        );
        Assert.Equal(ErrorCode.None, log.DeleteRecords((Offset)3));
        Assert.Equal(3, log.DeleteOldSegments());
        Assert.Equal(2, log.SegmentCount);
    }

    [Fact]
    public void Removed_files_keep_a_deleted_suffix_until_the_delay_is_over() =>
        SimulatedStore.Run(async store =>
        {
            store.Logs.Start();
            PartitionLog log = Fill(
                store.Create(
                    "t",
                    new LogConfig
                    {
                        SegmentBytes = 300,
                        RetentionMs = 0,
                        FileDeleteDelayMs = 1000,
                    }
                ),
                timestampMs: 1
            );
            log.DeleteOldSegments();
            Assert.Contains("00000000000000000000.log.deleted", store.Disk.ListFiles("/data/t-0"));
            Assert.Contains("00000000000000000001.snapshot.deleted", store.Disk.ListFiles("/data/t-0"));
            await store.Pass(TimeSpan.FromSeconds(2));
            Assert.DoesNotContain(store.Disk.ListFiles("/data/t-0"), static name => name.EndsWith(".deleted", StringComparison.Ordinal));
        });

    [Fact]
    public void Retention_runs_periodically_after_the_store_is_started() =>
        SimulatedStore.Run(
            async store =>
            {
                PartitionLog log = Fill(store.Create("t", new LogConfig { SegmentBytes = 300, RetentionMs = 0 }), timestampMs: 1);
                await store.Pass(TimeSpan.FromHours(1));
                Assert.Equal(0, log.LogStartOffset.Value);
                store.Logs.Start();
                await store.Pass(TimeSpan.FromMinutes(6));
                Assert.Equal(5, log.LogStartOffset.Value);
            },
            limit: TimeSpan.FromHours(3)
        );

    [Fact]
    public void Retention_and_deletions_continue_when_the_clock_is_set_back() =>
        SimulatedStore.Run(
            async store =>
            {
                PartitionLog log = Fill(store.Create("t", new LogConfig { SegmentBytes = 300, RetentionMs = 0 }), timestampMs: 1);
                store.Logs.Start();
                store.MoveClock(TimeSpan.FromDays(-1));
                await store.Pass(TimeSpan.FromMinutes(6));
                Assert.Equal(5, log.LogStartOffset.Value);
                store.MoveClock(TimeSpan.FromDays(-1));
                await store.Pass(TimeSpan.FromMinutes(2));
                Assert.DoesNotContain(store.Disk.ListFiles("/data/t-0"), static name =>
                    name.EndsWith(".deleted", StringComparison.Ordinal)
                );
            },
            limit: TimeSpan.FromHours(3)
        );

    private static PartitionLog Filled(TestStore store, LogConfig config, long timestampMs) => Fill(store.Create("t", config), timestampMs);

    private static PartitionLog Fill(PartitionLog log, long timestampMs)
    {
        for (int i = 0; i < 5; i++)
            log.AppendAsLeader(TestBatch.Sized(250, timestampMs), Client);
        log.SetHighWatermark(log.LogEndOffset);
        Assert.Equal(5, log.SegmentCount);
        return log;
    }
}
