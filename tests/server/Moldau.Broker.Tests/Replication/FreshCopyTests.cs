using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Replication;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Partitions;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Replication;

/// <summary>Tests when a follower with old records drops its log at a gap, and when it keeps it. Node 1 follows node 2.</summary>
public sealed class FreshCopyTests
{
    private const long FarAhead = 100;

    [Theory]
    [InlineData(2, 1, 6)]
    [InlineData(2, 2, 6)]
    [InlineData(2, 3, 0)]
    [InlineData(3, 2, 0)]
    public async Task A_copy_continues_with_another_fetcher_unless_another_node_may_have_led(int leader, int epoch, long expectedEnd)
    {
        await using LedPartition log = await BeginCopyAsync();
        log.Control(leader, epoch, 2, 3);
        await ApplyAsync(log, Follow(log), At(5), FarAhead);
        Assert.Equal(expectedEnd, log.Partition.Log.LogEndOffset.Value);
    }

    [Fact]
    public async Task A_copy_ends_when_the_replica_joins_the_ISR_of_an_idle_partition()
    {
        await using LedPartition log = await BeginCopyAsync();
        FollowedPartition followed = Follow(log);
        await ApplyAsync(log, followed, At(5), highWatermark: 6);
        Assert.Equal(6, log.Partition.Log.LogEndOffset.Value);
        LeaveIsrAfterJoining(log);
        await ApplyAsync(log, followed, At(9), FarAhead);
        Assert.Equal(0, log.Partition.Log.LogEndOffset.Value);
    }

    [Fact]
    public async Task A_replica_that_has_all_committed_records_keeps_its_log()
    {
        await using LedPartition log = await BeginCopyAsync();
        log.Control(2, 1, 1, 2, 3);
        await ApplyAsync(log, Follow(log), At(5), highWatermark: 1);
        Assert.Equal(6, log.Partition.Log.LogEndOffset.Value);
    }

    /// <summary>The leader has epoch 2. Its records have a later one if the epochs have started over.</summary>
    [Theory]
    [InlineData(2, 2, 7)]
    [InlineData(1, 2, 0)]
    [InlineData(2, 3, 0)]
    public async Task A_replica_that_lacks_records_of_another_leader_does_not_trust_the_high_watermark(
        int first,
        int second,
        long expectedEnd
    )
    {
        await using LedPartition log = await BeginCopyAsync();
        log.Control(3, 2, 2, 3);
        await ApplyAsync(log, Follow(log), [.. At(5, first), .. At(6, second)], highWatermark: 1);
        Assert.Equal(expectedEnd, log.Partition.Log.LogEndOffset.Value);
    }

    [Fact]
    public async Task A_damaged_batch_is_not_taken_for_a_compacted_one()
    {
        await using LedPartition log = await BeginCopyAsync();
        LeaveIsrAfterJoining(log);
        byte[] damaged = At(1);
        damaged[RecordBatchLayout.LastOffsetDelta + 3] ^= 4;
        Assert.Equal(FetchOutcome.Failed, await ApplyAsync(log, Follow(log), damaged, FarAhead));
        Assert.Equal(1, log.Partition.Log.LogEndOffset.Value);
    }

    [Fact]
    public async Task A_fetcher_that_was_replaced_does_not_drop_the_log()
    {
        await using LedPartition log = await BeginCopyAsync();
        LeaveIsrAfterJoining(log);
        FollowedPartition replaced = Follow(log);
        replaced.IsRemoved = true;
        await ApplyAsync(log, replaced, At(5), FarAhead);
        Assert.Equal(1, log.Partition.Log.LogEndOffset.Value);
    }

    // The log has one record, which is older than delete.retention.ms.
    private static async Task<LedPartition> BeginCopyAsync()
    {
        LedPartition log = await LedPartition.CreateAsync(1);
        log.Scheduler.Advance(log.Partition.Log.Config.DeleteRetentionMs);
        log.Control(2, 1, 2, 3);
        await ApplyAsync(log, Follow(log), At(0), FarAhead);
        return log;
    }

    private static void LeaveIsrAfterJoining(LedPartition log)
    {
        log.Control(2, 1, 1, 2, 3);
        log.Control(2, 1, 2, 3);
    }

    private static FollowedPartition Follow(LedPartition log) =>
        new(log.Partition, log.Partition.Leadership.Leader, log.Partition.Leadership.Epoch) { Fetcher = null! };

    private static byte[] At(long offset, int epoch = 1)
    {
        byte[] batch = Batches.Of(1000, "a");
        RecordBatch.SetBaseOffset(batch, new Offset(offset));
        RecordBatch.SetLeaderEpoch(batch, new LeaderEpoch(epoch));
        return batch;
    }

    private static async Task<FetchOutcome> ApplyAsync(LedPartition log, FollowedPartition followed, byte[] batch, long highWatermark)
    {
        var data = new FetchResponse.PartitionData
        {
            HighWatermark = highWatermark,
            LogStartOffset = 0,
            Records = new RecordBytes(batch),
        };
        FetchedDataApplier applier = ReplicaHost.NewApplier(log.Scheduler, NullLogger.Instance);
        long doubted = followed.DoubtedOffset;
        FetchOutcome outcome = await applier.ApplyAsync(followed, data);
        // A lone batch after a gap is believed when it comes a second time.
        return followed.DoubtedOffset == doubted ? outcome : await applier.ApplyAsync(followed, data);
    }
}
