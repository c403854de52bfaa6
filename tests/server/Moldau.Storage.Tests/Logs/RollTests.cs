using Moldau.Protocol;
using Moldau.Simulation.Disk;
using Moldau.Storage.Logs;

namespace Moldau.Storage.Tests.Logs;

public sealed class RollTests
{
    private static readonly AppendContext Client = new((LeaderEpoch)0);

    [Fact]
    public async Task A_batch_larger_than_a_segment_is_refused()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = store.Create("t", new LogConfig { SegmentBytes = 500 });
        Assert.Equal(ErrorCode.RecordListTooLarge, log.AppendAsLeader(TestBatch.Sized(600), Client).Error);
    }

    [Fact]
    public async Task A_segment_is_rolled_before_it_exceeds_its_size()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = store.Create("t", new LogConfig { SegmentBytes = 1000 });
        for (int i = 0; i < 10; i++)
            log.AppendAsLeader(TestBatch.Sized(400), Client);
        Assert.Equal(5, log.SegmentCount);
        Assert.All(log.State.Segments, static segment => Assert.True(segment.Size <= 1000));
    }

    /// <summary>One commit of the file system then covers them all.</summary>
    [Fact]
    public async Task The_small_files_of_a_rolled_segment_are_on_their_way_before_it_is_flushed()
    {
        var disk = new SimulatedDisk(1) { Volume = new SimulatedVolume() };
        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store.Create("t", new LogConfig { SegmentBytes = 1000, IndexIntervalBytes = 100 });
        log.AppendAsLeader(TestBatch.Sized(400), Client);
        log.AppendAsLeader(TestBatch.Sized(400), Client);
        List<DiskOperation> operations = [];
        disk.BeforeOperation += operations.Add;

        log.AppendAsLeader(TestBatch.Sized(400), Client);
        LogFlush.Run(log.State, FlushScope.All);

        IEnumerable<string> before = operations
            .Where(static each => each.Kind == DiskOperationKind.Flush)
            .Select(static each => Path.GetExtension(each.Path))
            .TakeWhile(static extension => extension != ".log");
        Assert.Superset(new HashSet<string> { ".index", ".timeindex", ".snapshot" }, before.ToHashSet());
    }

    [Fact]
    public async Task A_segment_is_rolled_when_timestamps_span_segment_ms()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = store.Create("t", new LogConfig { SegmentMs = 1000 });
        log.AppendAsLeader(TestBatch.Of(10_000, "a"), Client);
        log.AppendAsLeader(TestBatch.Of(11_000, "b"), Client);
        Assert.Equal(1, log.SegmentCount);
        log.AppendAsLeader(TestBatch.Of(11_001, "c"), Client);
        Assert.Equal(2, log.SegmentCount);
    }

    [Theory]
    [InlineData(true, 1000, 5000, 1001, 2)]
    [InlineData(true, 1000, 5000, 1000, 1)]
    [InlineData(true, 5000, 1000, 1001, 2)]
    [InlineData(false, 1000, 5000, 5000, 1)]
    [InlineData(false, 1000, 5000, 5001, 2)]
    public async Task A_compacted_log_is_rolled_by_the_smaller_of_its_largest_compaction_lag_and_segment_ms(
        bool compact,
        long lagMs,
        long segmentMs,
        long spanMs,
        int segments
    )
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = store.Create(
            "t",
            new LogConfig
            {
                Compact = compact,
                MaxCompactionLagMs = lagMs,
                SegmentMs = segmentMs,
            }
        );
        log.AppendAsLeader(TestBatch.Keyed(10_000, ("a", "1")), Client);
        log.AppendAsLeader(TestBatch.Keyed(10_000 + spanMs, ("a", "2")), Client);
        Assert.Equal(segments, log.SegmentCount);
    }

    [Fact]
    public async Task Records_without_timestamps_roll_by_the_clock()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = store.Create("t", new LogConfig { SegmentMs = 1000 });
        log.AppendAsFollower(TestBatch.At(0, 0, -1, "a"));
        store.Time.Advance(TimeSpan.FromMilliseconds(1001));
        log.AppendAsFollower(TestBatch.At(1, 0, -1, "b"));
        Assert.Equal(2, log.SegmentCount);
    }

    [Fact]
    public async Task A_full_index_rolls_the_segment()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = store.Create("t", new LogConfig { IndexIntervalBytes = 0, SegmentIndexBytes = 5 * 12 });
        for (int i = 0; i < 12; i++)
            log.AppendAsLeader(TestBatch.Of(1000 + i, "x"), Client);
        Assert.True(log.SegmentCount >= 3);
        Assert.All(log.State.Segments, static segment => Assert.True(segment.Times.All().Length <= 5 && segment.Offsets.All().Length <= 7));
    }

    [Fact]
    public async Task An_offset_too_far_from_the_segments_first_rolls_it()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = store.Create("t");
        log.AppendAsFollower(TestBatch.At(0, 0, 5, "a"));
        log.AppendAsFollower(TestBatch.At(int.MaxValue, 0, 5, "b"));
        Assert.Equal(1, log.SegmentCount);
        log.AppendAsFollower(TestBatch.At(int.MaxValue + 1L, 0, 5, "c"));
        Assert.Equal([0L, int.MaxValue + 1L], log.State.Segments.Select(static segment => segment.BaseOffset));
        Assert.Equal(
            [0L, int.MaxValue, int.MaxValue + 1L],
            LogReading.Consume(log, log.LogEndOffset).Select(static record => record.Offset.Value)
        );
    }

    [Fact]
    public async Task Roll_jitter_brings_the_roll_forward_by_less_than_the_jitter()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = store.Create("t", new LogConfig { SegmentMs = 1000, SegmentJitterMs = 500 });
        PartitionLog compacted = store.Create(
            "compacted",
            new LogConfig
            {
                Compact = true,
                MaxCompactionLagMs = 100,
                SegmentJitterMs = 500,
            }
        );
        foreach (PartitionLog each in new[] { log, log, compacted, compacted })
            each.AppendAsLeader(TestBatch.Of(1000, "a"), Client);
        Assert.InRange(log.State.Active.RollJitterMs!.Value, 0, 499);
        Assert.InRange(compacted.State.Active.RollJitterMs!.Value, 0, 99);
    }

    [Fact]
    public async Task Roll_jitter_applies_to_segments_that_were_open_when_the_node_stopped()
    {
        var disk = new SimulatedDisk(1);
        string[] topics = [.. Enumerable.Range(0, 20).Select(static i => $"t{i}")];
        await using (TestStore first = await TestStore.Open(disk, "/data"))
        {
            foreach (string topic in topics)
                first.Create(topic).AppendAsLeader(TestBatch.Of(1000, "a"), Client);
            await first.Close();
        }

        await using TestStore store = await TestStore.Open(disk, "/data");
        foreach (string topic in topics)
        {
            store[topic, 0].Config = new LogConfig
            {
                SegmentMs = 1000,
                SegmentJitterMs = 1000,
                RetentionMs = -1,
            };
            store[topic, 0].AppendAsLeader(TestBatch.Of(1500, "b"), Client);
        }

        Assert.InRange(topics.Count(topic => store[topic, 0].SegmentCount == 2), 1, 19);
    }

    [Fact]
    public async Task A_rolled_segment_has_its_indexes_and_the_next_one_a_snapshot_on_disk()
    {
        var disk = new SimulatedDisk(1);
        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store.Create("t", new LogConfig { SegmentBytes = 1000, IndexIntervalBytes = 100 });
        for (int i = 0; i < 4; i++)
            log.AppendAsLeader(TestBatch.Sized(400, timestampMs: 1000 + i), Client);
        disk.PowerCut();
        Assert.Equal(
            [
                "00000000000000000000.index",
                "00000000000000000000.log",
                "00000000000000000000.timeindex",
                "00000000000000000002.log",
                "00000000000000000002.snapshot",
            ],
            disk.ListFiles("/data/t-0").Where(static name => name.StartsWith('0'))
        );
        Assert.Equal(
            (8L, 12L),
            (disk.FileLength("/data/t-0/00000000000000000000.index"), disk.FileLength("/data/t-0/00000000000000000000.timeindex"))
        );
    }
}
