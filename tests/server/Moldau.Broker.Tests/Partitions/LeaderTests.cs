using Moldau.Broker.Handlers;
using Moldau.Broker.Partitions;
using Moldau.Broker.Scheduling;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Partitions;

/// <summary>A leader with followers: what a fetch of a follower changes, and how writes end when the leader or the ISR changes.</summary>
public sealed class LeaderTests
{
    /// <summary>A follower that has other records than the leader does not have those below its fetch offset, whatever it claims.</summary>
    [Theory]
    [InlineData(3, 0, -1, 3)]
    [InlineData(3, 5, 0, 0)]
    [InlineData(9, -1, -1, 0)]
    public async Task Only_a_fetch_that_was_read_advances_the_high_watermark(long offset, int lastEpoch, long divergesAt, long committed)
    {
        await using LedPartition led = await LedPartition.CreateAsync(1, 2);
        led.Append("a", "b", "c");
        led.Control(1, 6, 1, 2);
        FetchTarget target = Read(led, offset, lastEpoch, out ErrorCode error);
        Assert.Equal(offset == 9 ? ErrorCode.OffsetOutOfRange : ErrorCode.None, error);
        Assert.Equal(divergesAt, target.Result.DivergingEndOffset >= 0 ? 0 : -1);
        Assert.Equal(committed, led.Partition.HighWatermark);
        // The response contains the high watermark to which the fetch has led.
        if (error == ErrorCode.None && divergesAt < 0)
            Assert.Equal(committed, target.Result.HighWatermark);
    }

    [Fact]
    public async Task A_fetch_below_the_log_start_is_out_of_range_even_if_the_follower_has_diverged()
    {
        await using LedPartition led = await LedPartition.CreateAsync(1);
        led.Append("a", "b", "c");
        led.Control(1, 6, 1);
        led.Append("d");
        Assert.Equal(ErrorCode.None, led.Partition.Writer.DeleteRecords(2));
        Read(led, 1, 5, out ErrorCode error);
        Assert.Equal(ErrorCode.OffsetOutOfRange, error);
    }

    [Fact]
    public async Task A_fetch_that_has_waited_is_not_recorded_again()
    {
        await using LedPartition led = await LedPartition.CreateAsync(1, 2);
        led.Append("a", "b", "c");
        Read(led, 3, 0, out _, isRepeated: true);
        Assert.Equal(0, led.Partition.HighWatermark);
    }

    [Theory]
    [InlineData(0, ErrorCode.UnknownLeaderEpoch)]
    [InlineData(-1, ErrorCode.NotLeaderOrFollower)]
    public async Task A_node_without_a_replica_may_retry_its_fetch(int currentEpoch, ErrorCode expected)
    {
        await using LedPartition led = await LedPartition.CreateAsync(1);
        Read(led, 0, -1, out ErrorCode error, follower: 4, currentEpoch: currentEpoch);
        Assert.Equal(expected, error);
    }

    [Fact]
    public async Task A_follower_that_has_caught_up_joins_the_ISR()
    {
        await using LedPartition led = await LedPartition.CreateAsync(1);
        led.Fetch(2, 0);
        Assert.Equal([1, 2], Assert.Single(led.Changes).Isr.Select(member => member.Broker.Value));
        led.Partition.Replicas.IsrAccepted(led.Changes[0], new LeaderEpoch(0), 1, [new BrokerId(1), new BrokerId(2)]);
        led.Partition.Replicas.MinInSyncReplicas = 2;
        Assert.True(led.Partition.Replicas.HasEnoughInSync());
    }

    [Fact]
    public async Task A_follower_that_is_behind_for_too_long_leaves_the_ISR()
    {
        await using LedPartition led = await LedPartition.CreateAsync(1, 2);
        led.Append("a");
        led.Partition.Replicas.ReviewFollowers();
        Assert.Empty(led.Changes);
        led.Scheduler.Advance(LedPartition.LagMs + 1);
        led.Partition.Replicas.ReviewFollowers();
        Assert.Equal([1], Assert.Single(led.Changes).Isr.Select(member => member.Broker.Value));
    }

    /// <summary>The followers have what is committed, and the controller elects one of them when it learns of the failure.</summary>
    [Fact]
    public async Task A_leader_whose_log_directory_has_failed_keeps_its_followers_in_the_ISR()
    {
        await using LedPartition led = await LedPartition.CreateAsync(1, 2);
        led.Append("a");
        led.Disk.Faults.FailWrite();
        Assert.Equal(ErrorCode.KafkaStorageError, led.Append("b").Error);
        led.Scheduler.Advance(LedPartition.LagMs + 1);
        led.Partition.Replicas.ReviewFollowers();
        Assert.Empty(led.Changes);
    }

    /// <summary>
    /// After another leader the high watermark may pass other records at the same offsets. While the same node leads, its records stay: an
    /// error would make producers write them again.
    /// </summary>
    [Theory]
    [InlineData(1, ErrorCode.None)]
    [InlineData(2, ErrorCode.NotLeaderOrFollower)]
    public async Task A_write_is_confirmed_in_a_later_leader_epoch_only_if_no_other_node_has_led(int between, ErrorCode expected)
    {
        await using LedPartition led = await LedPartition.CreateAsync(1, 2);
        using var purgatory = new Purgatory(led.Scheduler.Time);
        LeaderEpoch epoch = led.Append("a").LeaderEpoch;
        ValueTask<ErrorCode> wait = led.Partition.WaitForCommitAsync(1, epoch, purgatory, long.MaxValue, default);
        Assert.False(wait.IsCompleted);
        led.Control(between, 1, 1, 2);
        led.Control(1, 2, 1, 2);
        led.Fetch(2, 1);
        Assert.Equal(1, led.Partition.HighWatermark);
        Assert.Equal(expected, await wait);
    }

    /// <summary>The partition may have no other event.</summary>
    [Fact]
    public async Task A_write_that_waits_for_a_follower_outside_the_ISR_is_confirmed_when_that_follower_is_fenced()
    {
        await using LedPartition led = await LedPartition.CreateAsync(1);
        using var purgatory = new Purgatory(led.Scheduler.Time);
        led.Fetch(2, 0);
        led.Partition.Replicas.IsrRefused(Assert.Single(led.Changes), ErrorCode.IneligibleReplica);
        ValueTask<ErrorCode> wait = led.Partition.WaitForCommitAsync(1, led.Append("a").LeaderEpoch, purgatory, long.MaxValue, default);
        Assert.Equal(0, led.Partition.HighWatermark);
        led.Metadata.BrokersChanged += led.Partition.Replicas.ReviewFollowers;
        led.Fence(2);
        Assert.Equal(1, led.Partition.HighWatermark);
        Assert.Equal(ErrorCode.None, await wait);
    }

    [Fact]
    public async Task A_follower_whose_shutdown_is_applied_but_not_yet_published_is_not_proposed_for_the_ISR()
    {
        await using LedPartition led = await LedPartition.CreateAsync(1);
        var cluster = led.Metadata.Image.Cluster;
        led.Metadata.Upcoming = cluster with
        {
            Brokers = cluster.Brokers.SetItem(2, cluster.Broker(2)! with { InControlledShutdown = true }),
        };
        led.Fetch(2, 0);
        Assert.Empty(led.Changes);

        led.Metadata.Upcoming = null;
        led.Fetch(2, 0);
        Assert.Single(led.Changes);
    }

    [Fact]
    public async Task An_append_for_another_leader_epoch_is_refused()
    {
        await using LedPartition led = await LedPartition.CreateAsync(1);
        led.Control(1, 1, 1);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, Append(led, 0));
        Assert.Equal(ErrorCode.None, Append(led, 1));
        led.Control(2, 2, 2);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, Append(led, 1));
        Assert.Equal(ErrorCode.NotLeaderOrFollower, led.Append("a").Error);
        Assert.Equal(1, led.Partition.Log.LogEndOffset.Value);
    }

    /// <summary>
    /// The truncation may be complete in the log when the next epoch begins, but not known to the state of the partition.
    /// </summary>
    [Fact]
    public async Task An_epoch_starts_at_the_end_of_a_log_that_was_truncated_before()
    {
        await using LedPartition led = await LedPartition.CreateAsync(1);
        led.Append("a");
        led.Append("b");
        led.Control(2, 1, 2);
        led.Partition.Log.TruncateTo((Offset)1, 1);
        led.Control(1, 2, 1);
        Assert.Equal(1, led.Partition.HighWatermark);
        Assert.Equal(ErrorCode.FencedLeaderEpoch, led.Partition.Follower.TruncateAsFollower((Offset)0, new LeaderEpoch(1)));
        Assert.Equal(1, led.Append("c").BaseOffset.Value);
        Assert.Equal(2, led.Partition.HighWatermark);
    }

    private static ErrorCode Append(LedPartition led, int epoch) =>
        led
            .Partition.Writer.Append(
                Batches.Of(led.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds(), "a"),
                new AppendContext(new LeaderEpoch(epoch), AppendOrigin.Coordinator, 9)
            )
            .Error;

    private static FetchTarget Read(
        LedPartition led,
        long offset,
        int lastEpoch,
        out ErrorCode error,
        int follower = 2,
        int currentEpoch = -1,
        bool isRepeated = false
    )
    {
        var reader = new FetchReader(new PartitionFinder(led.Partitions, led.Metadata, 1));
        var target = new FetchTarget { Topic = "t" };
        target.Update(offset, currentEpoch, lastEpoch, 0, 1000);
        var origin = new FetchOrigin(follower, FetchIsolation.LogEnd, IsRepeated: isRepeated);
        Task read = reader.ReadAsync(target, 1000, atLeastOneBatch: true, origin).AsTask();
        Assert.True(read.IsCompletedSuccessfully);
        error = target.Result.Error;
        target.DropRecords();
        return target;
    }
}
