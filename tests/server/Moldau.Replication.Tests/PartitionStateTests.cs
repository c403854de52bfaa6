using Moldau.Protocol;

namespace Moldau.Replication.Tests;

public sealed class PartitionStateTests
{
    private static readonly BrokerId Me = new(1),
        Two = new(2),
        Three = new(3);

    [Fact]
    public void An_older_partition_epoch_is_ignored()
    {
        PartitionState state = Leader(fsync: false);
        Assert.False(state.Apply(Two, new LeaderEpoch(5), 0, [Two], [Two], 0));
        Assert.Equal((Me, 0), (state.Leader, state.LeaderEpoch.Value));
    }

    [Fact]
    public void A_follower_that_starts_in_the_isr_answers_for_its_epoch_once_it_has_caught_up()
    {
        var state = new PartitionState(Me, countsFlushedOnly: true, new Brokers(), lagMs: 1000);
        state.Apply(Two, new LeaderEpoch(4), 1, [Me, Two], [Me, Two], 0);
        state.LeaderHighWatermark(new Offset(9));
        Assert.Equal(5, state.InSyncSince);

        state.Appended(new Offset(9), 0);
        state.LeaderHighWatermark(new Offset(9));
        state.Apply(Me, new LeaderEpoch(5), 2, [Me, Two], [Me], 0);

        Assert.Equal(4, state.InSyncSince);
    }

    [Fact]
    public void A_replica_that_has_left_the_isr_answers_for_no_epoch_before_its_return()
    {
        PartitionState state = Leader(fsync: true);
        Assert.Equal(0, state.InSyncSince);
        state.Apply(Two, new LeaderEpoch(1), 2, [Me, Two], [Two], 0);
        Assert.Equal(int.MaxValue, state.InSyncSince);

        state.Apply(Me, new LeaderEpoch(2), 3, [Me, Two], [Me], 0);

        Assert.Equal(2, state.InSyncSince);
    }

    [Theory]
    [InlineData(false, 4)]
    [InlineData(true, 5)]
    public void A_replica_that_joins_the_isr_as_its_leader_answers_for_the_last_epoch_unless_the_election_is_unclean(
        bool isUnclean,
        int since
    )
    {
        var state = new PartitionState(Me, countsFlushedOnly: true, new Brokers(), lagMs: 1000);
        state.Apply(Two, new LeaderEpoch(4), 1, [Me, Two, Three], [Two, Three], 0);
        state.LeaderHighWatermark(Offset.Zero);

        state.Apply(Me, new LeaderEpoch(5), 2, [Me, Three], [Me, Three], 0);
        if (isUnclean)
            state.ElectedUnclean();

        Assert.Equal(since, state.InSyncSince);
    }

    [Fact]
    public void A_decreasing_leader_epoch_breaks_an_invariant()
    {
        PartitionState state = Leader(fsync: false);
        state.Apply(Me, new LeaderEpoch(4), 2, [Me], [Me], 0);
        Assert.Throws<InvariantViolationException>(() => state.Apply(Me, new LeaderEpoch(3), 3, [Me], [Me], 0));
    }

    [Fact]
    public void A_flush_beyond_the_log_breaks_an_invariant() =>
        Assert.Throws<InvariantViolationException>(() => Leader(fsync: true).FlushedTo(new Offset(1), 0));

    [Fact]
    public void An_append_does_not_advance_the_high_watermark_of_a_follower()
    {
        PartitionState state = Leader(fsync: false);
        state.Apply(Two, new LeaderEpoch(1), 2, [Me, Two], [Me, Two], 0);
        Assert.False(state.Appended(new Offset(9), 0));
        Assert.Equal(0, state.HighWatermark.Value);
        Assert.True(state.LeaderHighWatermark(new Offset(20)));
        Assert.Equal(9, state.HighWatermark.Value);
    }

    [Fact]
    public void With_fsync_the_high_watermark_of_a_single_replica_is_the_flushed_offset()
    {
        PartitionState state = Leader(fsync: true);
        Assert.False(state.Appended(new Offset(10), 0));
        Assert.True(state.FlushedTo(new Offset(6), 0));
        Assert.Equal(6, state.HighWatermark.Value);
        Assert.False(state.FlushedTo(new Offset(6), 0));
        Assert.True(state.FlushedTo(new Offset(10), 0));
        Assert.Equal(10, state.HighWatermark.Value);
    }

    [Fact]
    public void With_pagecache_the_high_watermark_of_a_single_replica_is_the_log_end()
    {
        PartitionState state = Leader(fsync: false);
        Assert.True(state.Appended(new Offset(10), 0));
        Assert.Equal(10, state.HighWatermark.Value);
    }

    [Fact]
    public void A_truncation_lowers_the_high_watermark()
    {
        PartitionState state = Leader(fsync: false);
        state.Appended(new Offset(10), 0);
        state.Apply(Two, new LeaderEpoch(1), 2, [Me, Two], [Me, Two], 0);
        state.Truncated(new Offset(7));
        Assert.Equal((7, 7), (state.HighWatermark.Value, state.LogEnd.Value));
    }

    [Fact]
    public void The_checkpointed_high_watermark_is_limited_to_the_log()
    {
        var state = new PartitionState(Me, false, new Brokers(), 1000);
        state.LogOpened(new Offset(3), new Offset(8), new Offset(8), new Offset(99));
        Assert.Equal(8, state.HighWatermark.Value);
        state.LogOpened(new Offset(3), new Offset(8), new Offset(8), new Offset(0));
        Assert.Equal(3, state.HighWatermark.Value);
    }

    [Theory]
    [InlineData(-1, ErrorCode.None)]
    [InlineData(-2, ErrorCode.FencedLeaderEpoch)]
    [InlineData(2, ErrorCode.FencedLeaderEpoch)]
    [InlineData(3, ErrorCode.None)]
    [InlineData(4, ErrorCode.UnknownLeaderEpoch)]
    public void A_clients_epoch_is_compared_with_the_leaders(int epoch, ErrorCode expected)
    {
        var state = new PartitionState(Me, false, new Brokers(), 1000);
        state.Apply(Me, new LeaderEpoch(3), 1, [Me], [Me], 0);
        Assert.Equal(expected, state.CheckLeader(epoch));
    }

    [Fact]
    public void Only_the_leader_answers_but_fencing_comes_first()
    {
        var state = new PartitionState(Me, false, new Brokers(), 1000);
        state.Apply(Two, new LeaderEpoch(3), 1, [Me, Two], [Me, Two], 0);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, state.CheckLeader(3));
        Assert.Equal(ErrorCode.None, state.CheckLeader(3, leaderOnly: false));
        Assert.Equal(ErrorCode.FencedLeaderEpoch, state.CheckLeader(2));
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, true)]
    [InlineData(3, false)]
    public void The_number_of_in_sync_replicas_is_compared_with_the_minimum_of_the_topic(int minimum, bool expected)
    {
        var state = new PartitionState(Me, false, new Brokers(), 1000);
        state.Apply(Me, new LeaderEpoch(0), 1, [Me, Two, Three], [Me, Two], 0);
        state.Require(minimum, 0);
        Assert.Equal(expected, state.HasEnoughInSync);
    }

    [Fact]
    public void The_minimum_is_limited_to_the_number_of_replicas()
    {
        PartitionState state = Leader(fsync: true);
        state.Require(3, 0);
        Assert.True(state.HasEnoughInSync);
    }

    private static PartitionState Leader(bool fsync)
    {
        var state = new PartitionState(Me, fsync, new Brokers(), 1000);
        state.Apply(Me, new LeaderEpoch(0), 1, [Me], [Me], 0);
        return state;
    }
}
