using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Simulation.Disk;
using Moldau.Storage.Epochs;

namespace Moldau.Storage.Tests.Logs;

public sealed class OffsetSearchTests
{
    private static readonly AppendContext Client = new((LeaderEpoch)2);

    [Fact]
    public async Task An_empty_log_has_no_record_at_any_time()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = store.Create("t");
        Assert.Null(log.OffsetForTimestamp(0));
        Assert.Null(log.OffsetOfMaxTimestamp());
        Assert.Equal(new TimestampedOffset(-1, Offset.Zero, LeaderEpoch.None), log.EarliestOffset);
    }

    [Fact]
    public async Task The_first_record_at_or_after_a_time_is_found_across_segments_and_codecs()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = store.Create("t", new LogConfig { SegmentBytes = 400, IndexIntervalBytes = 100 });
        for (int i = 0; i < 20; i++)
            log.AppendAsLeader(TestBatch.Compressed((CompressionType)(i % 5), 1000 + 10 * i, "a", "b"), Client);
        Assert.True(log.SegmentCount > 3);
        for (int i = 0; i < 20; i++)
        {
            Assert.Equal(new TimestampedOffset(1000 + 10 * i, (Offset)(2 * i), (LeaderEpoch)2), log.OffsetForTimestamp(1000 + 10 * i));
            Assert.Equal(new TimestampedOffset(1000 + 10 * i, (Offset)(2 * i), (LeaderEpoch)2), log.OffsetForTimestamp(1000 + 10 * i - 5));
        }

        Assert.Null(log.OffsetForTimestamp(1191));
    }

    [Fact]
    public async Task Timestamps_out_of_order_are_found()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = store.Create("t", new LogConfig { SegmentBytes = 400, IndexIntervalBytes = 0 });
        foreach (long time in new long[] { 50, 10, 90, 20, 70, 95, 5 })
            log.AppendAsLeader(TestBatch.Of(time, new string('x', 30)), Client);
        Assert.Equal(0, log.OffsetForTimestamp(40)!.Value.Offset.Value);
        Assert.Equal(2, log.OffsetForTimestamp(60)!.Value.Offset.Value);
        Assert.Equal(5, log.OffsetForTimestamp(91)!.Value.Offset.Value);
        Assert.Equal(new TimestampedOffset(95, (Offset)5, (LeaderEpoch)2), log.OffsetOfMaxTimestamp());
    }

    [Fact]
    public async Task Records_below_the_log_start_are_not_found()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = store.Create("t");
        log.AppendAsLeader(TestBatch.Of(10, "a", "b", "c"), Client);
        log.SetHighWatermark((Offset)3);
        log.DeleteRecords((Offset)2);
        Assert.Equal(2, log.OffsetForTimestamp(10)!.Value.Offset.Value);
        Assert.Equal(new TimestampedOffset(-1, (Offset)2, (LeaderEpoch)2), log.EarliestOffset);
    }

    [Theory]
    [InlineData(0, 1, 90)]
    [InlineData(2, 2, 40)]
    [InlineData(3, 4, 50)]
    [InlineData(5, 5, 30)]
    public async Task The_largest_timestamp_ignores_records_below_the_log_start(long start, long offset, long timestampMs)
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = store.Create("t");
        using (var builder = new RecordBatchBuilder(new RecordBatchOptions()))
        {
            foreach (long time in new long[] { 10, 90, 40, 20 })
                builder.Append(time, NullableBytes.Null, "x"u8.ToArray());
            log.AppendAsLeader(builder.BuildArray(), Client);
        }

        log.AppendAsLeader(TestBatch.Of(50, "x"), Client);
        log.AppendAsLeader(TestBatch.Of(30, "x"), Client);
        if (start == 2)
            log.TruncateTo((Offset)4);
        log.SetHighWatermark(log.LogEndOffset);
        log.DeleteRecords((Offset)start);
        Assert.Equal(new TimestampedOffset(timestampMs, (Offset)offset, (LeaderEpoch)2), log.OffsetOfMaxTimestamp());
    }

    [Fact]
    public async Task The_largest_timestamp_is_found_while_many_segments_below_the_log_start_exist()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = store.Create("t");
        for (int i = 0; i < 10; i++)
        {
            log.AppendAsLeader(TestBatch.Of(100 - i, "x"), Client);
            log.Roll();
        }

        log.SetHighWatermark(log.LogEndOffset);
        log.DeleteRecords((Offset)8);
        Assert.Equal(11, log.SegmentCount);
        Assert.Equal(new TimestampedOffset(92, (Offset)8, (LeaderEpoch)2), log.OffsetOfMaxTimestamp());
    }

    [Fact]
    public async Task The_next_record_is_found_behind_control_batches_and_deleted_records()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = store.Create("t");
        void AppendMarker() => log.AppendAsLeader(TestBatch.Marker(1, 0, commit: true), Client with { Origin = AppendOrigin.Coordinator });
        long? Next(long offset, long end)
        {
            long? found = log.TimestampAt((Offset)offset, (Offset)end, out ErrorCode error);
            Assert.Equal(ErrorCode.None, error);
            return found;
        }

        log.AppendAsLeader(TestBatch.Of(10, "a"), Client);
        AppendMarker();
        AppendMarker();
        log.Roll();
        log.AppendAsLeader(TestBatch.Of(40, "b"), Client);
        AppendMarker();
        Assert.Equal([10, null, 40, null], [Next(0, 5), Next(1, 3), Next(1, 5), Next(4, 5)]);
        log.SetHighWatermark(log.LogEndOffset);
        log.DeleteRecords((Offset)1);
        Assert.Equal(40, Next(0, 5));
    }

    [Fact]
    public async Task Epochs_have_start_and_end_offsets()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = store.Create("t");
        Assert.Null(log.EndOffsetForEpoch((LeaderEpoch)0));
        foreach (int epoch in new[] { 1, 1, 4, 7 })
            log.AppendAsLeader(TestBatch.Of(5, "x"), Client with { LeaderEpoch = (LeaderEpoch)epoch });
        Assert.Equal(new EpochStart((LeaderEpoch)0, 0), log.EndOffsetForEpoch((LeaderEpoch)0));
        Assert.Equal(new EpochStart((LeaderEpoch)1, 2), log.EndOffsetForEpoch((LeaderEpoch)1));
        Assert.Equal(new EpochStart((LeaderEpoch)1, 2), log.EndOffsetForEpoch((LeaderEpoch)3));
        Assert.Equal(new EpochStart((LeaderEpoch)4, 3), log.EndOffsetForEpoch((LeaderEpoch)5));
        Assert.Equal(new EpochStart((LeaderEpoch)7, 4), log.EndOffsetForEpoch((LeaderEpoch)7));
        Assert.Null(log.EndOffsetForEpoch((LeaderEpoch)8));
        Assert.Null(log.EndOffsetForEpoch(LeaderEpoch.None));
        Assert.Equal(
            (1, 4, 7),
            (log.EpochForOffset((Offset)1).Value, log.EpochForOffset((Offset)2).Value, log.EpochForOffset((Offset)9).Value)
        );
    }
}
