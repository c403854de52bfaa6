using Moldau.Protocol;

namespace Moldau.Replication.Tests;

/// <summary>The high watermark of a leader with followers.</summary>
public sealed class HighWatermarkTests
{
    [Fact]
    public void With_several_replicas_in_sync_the_high_watermark_is_their_minimum_position()
    {
        var leader = new Leader(fsync: false, 1, 2, 3);
        leader.Append(10);
        leader.Fetch(Leader.Two, 8);
        Assert.Equal(0, leader.HighWatermark);
        leader.Fetch(Leader.Three, 5);
        Assert.Equal(5, leader.HighWatermark);
        leader.Control(0, 1, 2);
        leader.NowMs += Leader.LagMs + 1;
        leader.Append(11);
        Assert.Equal(8, leader.HighWatermark);
    }

    /// <summary>If all nodes lose power at once, a record is lost unless it is flushed on every node that has confirmed it.</summary>
    [Fact]
    public void With_fsync_the_leader_counts_with_its_flushed_offset_even_if_others_are_in_sync()
    {
        var leader = new Leader(fsync: true, 1, 2);
        leader.Append(10, flush: false);
        leader.Fetch(Leader.Two, 10);
        Assert.Equal(0, leader.HighWatermark);
        Assert.Equal(10, leader.State.HighWatermarkAfterFlush(leader.NowMs).Value);
        Assert.True(leader.State.FlushedTo(new Offset(7), leader.NowMs));
        Assert.Equal(7, leader.HighWatermark);
    }

    /// <summary>
    /// Otherwise consumers read a record that is lost with the leader, although the other replicas of the last full ISR may be elected.
    /// </summary>
    [Theory]
    [InlineData(2, 0)]
    [InlineData(1, 10)]
    public void The_high_watermark_does_not_advance_while_too_few_replicas_are_in_sync(int minimum, long expected)
    {
        var leader = new Leader(fsync: false, 1, 2, 3);
        leader.State.Require(minimum, leader.NowMs);
        leader.Control(0, 1);
        leader.NowMs += Leader.LagMs + 1;
        leader.Append(10);
        Assert.Equal(expected, leader.HighWatermark);
        Assert.Equal(expected, leader.State.HighWatermarkAfterFlush(leader.NowMs).Value);
        leader.State.Require(1, leader.NowMs);
        Assert.Equal(10, leader.HighWatermark);
    }

    [Fact]
    public void A_replica_that_is_about_to_join_counts_before_the_controller_has_answered()
    {
        var leader = new Leader(fsync: false, 1);
        leader.NowMs += Leader.LagMs + 1;
        leader.Append(10);
        Assert.Equal(10, leader.HighWatermark);
        Assert.NotNull(leader.Fetch(Leader.Two, 10));
        leader.NowMs += Leader.LagMs + 1;
        leader.Append(20);
        Assert.Equal(10, leader.HighWatermark);
    }

    /// <summary>
    /// The answer of the controller can overtake a change of min.insync.replicas, with which the controller takes the replica for eligible
    /// (KIP-966).
    /// </summary>
    [Fact]
    public void A_replica_that_is_about_to_leave_counts_until_the_metadata_log_has_the_change()
    {
        var leader = new Leader(fsync: false, 1, 2);
        leader.Fetch(Leader.Two, 0);
        leader.Append(10);
        leader.NowMs += Leader.LagMs + 1;
        IsrChange? change = leader.State.RemoveLagging(leader.NowMs);
        leader.Append(11);
        Assert.Equal(0, leader.HighWatermark);
        leader.Accept(change!);
        Assert.Equal(0, leader.HighWatermark);
        leader.Control(0, 1);
        Assert.Equal(11, leader.HighWatermark);
    }

    [Fact]
    public void The_high_watermark_waits_for_a_replica_that_has_just_caught_up_but_not_for_one_that_may_not_join()
    {
        var leader = new Leader(fsync: false, 1);
        leader.Brokers.Set(Leader.Two, new BrokerStatus(Brokers.Epoch, IsAlive: true, IsShuttingDown: true));
        leader.Append(10);
        Assert.Null(leader.Fetch(Leader.Two, 10));
        leader.Append(11);
        Assert.Equal(11, leader.HighWatermark);
        leader.Brokers.Set(Leader.Two, new BrokerStatus(Brokers.Epoch, IsAlive: true, IsShuttingDown: false));
        leader.Append(12);
        Assert.Equal(11, leader.HighWatermark);
        leader.NowMs += Leader.LagMs + 1;
        leader.Append(13);
        Assert.Equal(13, leader.HighWatermark);
    }

    /// <summary>As when one of its log directories has failed: the broker is alive, but does not fetch.</summary>
    [Fact]
    public void The_high_watermark_does_not_wait_for_a_replica_that_the_controller_has_removed_until_it_fetches_again()
    {
        var leader = new Leader(fsync: false, 1, 2);
        leader.Append(10);
        leader.Fetch(Leader.Two, 10);
        leader.Append(11);
        leader.Control(0, 1);
        Assert.Equal(11, leader.HighWatermark);
        Assert.NotNull(leader.Fetch(Leader.Two, 11));
        leader.Append(12);
        Assert.Equal(11, leader.HighWatermark);
    }

    [Fact]
    public void Knows_whether_another_replica_is_on_an_Apache_Kafka_broker()
    {
        var leader = new Leader(fsync: false, 1, 2);
        Assert.False(leader.State.HasKafkaReplica);
        leader.Brokers.Kafka.Add(Leader.Three);
        leader.State.FollowersReviewed(leader.NowMs);
        Assert.True(leader.State.HasKafkaReplica);
    }

    [Fact]
    public void The_high_watermark_does_not_decrease_when_a_slow_replica_joins()
    {
        var leader = new Leader(fsync: false, 1);
        leader.NowMs += Leader.LagMs + 1;
        leader.Append(10);
        leader.Control(0, 1, 2);
        leader.Fetch(Leader.Two, 3);
        Assert.Equal(10, leader.HighWatermark);
    }

    [Fact]
    public void A_new_epoch_discards_the_positions_of_followers()
    {
        var leader = new Leader(fsync: false, 1, 2);
        leader.Append(10);
        leader.Fetch(Leader.Two, 4);
        leader.Control(1, 1, 2);
        leader.Append(20);
        Assert.Equal(4, leader.HighWatermark);
        leader.Fetch(Leader.Two, 20);
        Assert.Equal(20, leader.HighWatermark);
    }

    [Fact]
    public void A_fetch_from_another_epoch_or_by_a_node_without_a_replica_is_refused()
    {
        var leader = new Leader(fsync: false, 1, 2);
        leader.Append(10);
        var fetch = new FollowerFetch(Leader.Two, new Offset(10), Offset.Zero, new Offset(10), Brokers.Epoch);
        leader.Control(1, 1, 2);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, leader.State.FollowerFetched(fetch, new LeaderEpoch(0), leader.NowMs).Error);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, leader.FetchResult(new BrokerId(4), 10).Error);
        Assert.Equal(0, leader.HighWatermark);
    }

    /// <summary>
    /// A follower that has restarted may have lost records. A fetch that it sent before must not count any more (KIP-903).
    /// </summary>
    [Fact]
    public void A_fetch_from_before_a_restart_of_the_follower_is_refused()
    {
        var leader = new Leader(fsync: false, 1, 2);
        leader.Append(10);
        leader.Brokers.Set(Leader.Two, new BrokerStatus(7, IsAlive: true, IsShuttingDown: false));
        Assert.Equal(ErrorCode.NotLeaderOrFollower, leader.FetchResult(Leader.Two, 10, brokerEpoch: 6).Error);
        Assert.Equal(0, leader.HighWatermark);
        Assert.Equal(ErrorCode.None, leader.FetchResult(Leader.Two, 10, brokerEpoch: 7).Error);
        Assert.Equal(10, leader.HighWatermark);
    }

    [Fact]
    public void The_lowest_log_start_is_that_of_the_live_replicas()
    {
        var leader = new Leader(fsync: false, 1, 2, 3);
        leader.Append(10);
        Assert.Equal(-1, leader.State.LowestLogStart(new Offset(5)).Value);
        leader.Fetch(Leader.Two, 10, logStart: 5);
        leader.Fetch(Leader.Three, 10, logStart: 2);
        Assert.Equal(2, leader.State.LowestLogStart(new Offset(5)).Value);
        leader.Brokers.Set(Leader.Three, default);
        Assert.Equal(5, leader.State.LowestLogStart(new Offset(5)).Value);
    }
}
