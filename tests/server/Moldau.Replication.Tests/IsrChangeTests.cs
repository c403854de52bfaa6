using Moldau.Protocol;

namespace Moldau.Replication.Tests;

/// <summary>When a leader requests changes of the ISR, and what follows from the answers.</summary>
public sealed class IsrChangeTests
{
    [Fact]
    public void A_follower_joins_when_it_has_reached_the_high_watermark()
    {
        var leader = new Leader(fsync: false, 1, 2);
        leader.Append(10);
        leader.Fetch(Leader.Two, 8);
        Assert.Null(leader.Fetch(Leader.Three, 7));
        IsrChange? change = leader.Fetch(Leader.Three, 8);
        Assert.Equal(
            [new IsrMember(Leader.Me, -1), new IsrMember(Leader.Two, Brokers.Epoch), new IsrMember(Leader.Three, Brokers.Epoch)],
            change!.Isr
        );
        Assert.Equal((0, 1), (change.LeaderEpoch.Value, change.PartitionEpoch));
        Assert.Null(leader.Fetch(Leader.Three, 9));
        leader.Accept(change);
        Assert.Equal([Leader.Me, Leader.Two, Leader.Three], leader.State.Isr);
    }

    /// <summary>
    /// The records between the high watermark and the start of the epoch may be committed although the new leader does not know it yet.
    /// </summary>
    [Fact]
    public void A_follower_joins_only_after_the_start_of_the_leader_epoch()
    {
        var leader = new Leader(fsync: false, 1, 2);
        leader.Append(10);
        leader.Fetch(Leader.Two, 4);
        leader.Control(1, 1, 2);
        Assert.Equal((4, 10), (leader.HighWatermark, leader.State.EpochStart.Value));
        Assert.Null(leader.Fetch(Leader.Three, 9));
        Assert.NotNull(leader.Fetch(Leader.Three, 10));
    }

    [Theory]
    [InlineData(1, true, false, 1, true)]
    [InlineData(1, false, false, 1, false)]
    [InlineData(1, true, true, 1, false)]
    [InlineData(2, true, false, 2, true)]
    [InlineData(1, true, false, 2, false)]
    [InlineData(2, true, false, -1, true)]
    public void Only_a_live_follower_with_the_current_broker_epoch_joins(
        long epoch,
        bool isAlive,
        bool isShuttingDown,
        long fetched,
        bool joins
    )
    {
        var leader = new Leader(fsync: false, 1);
        leader.Brokers.Set(Leader.Two, new BrokerStatus(epoch, isAlive, isShuttingDown));
        Assert.Equal(joins, leader.Fetch(Leader.Two, 0, fetched) is not null);
    }

    [Fact]
    public void A_follower_leaves_when_it_has_not_caught_up_for_too_long()
    {
        var leader = new Leader(fsync: false, 1, 2, 3);
        leader.Append(10);
        leader.NowMs += Leader.LagMs;
        leader.Fetch(Leader.Two, 10);
        leader.Append(20);
        Assert.Null(leader.State.RemoveLagging(leader.NowMs));
        leader.NowMs++;
        IsrChange? change = leader.State.RemoveLagging(leader.NowMs);
        Assert.Equal([Leader.Me, Leader.Two], change!.Isr.Select(member => member.Broker));
        Assert.Equal([Leader.Three], change.Removed);
        Assert.Null(leader.State.RemoveLagging(leader.NowMs));
    }

    [Fact]
    public void A_follower_that_reaches_the_end_of_its_previous_fetch_stays_under_constant_load()
    {
        var leader = new Leader(fsync: false, 1, 2);
        for (int i = 1; i <= 10; i++)
        {
            leader.Append(i * 10);
            leader.Fetch(Leader.Two, (i - 1) * 10);
            leader.NowMs += Leader.LagMs / 2;
            Assert.Null(leader.State.RemoveLagging(leader.NowMs));
        }
    }

    [Fact]
    public void A_follower_with_all_records_stays_however_old_its_last_fetch_is()
    {
        var leader = new Leader(fsync: false, 1, 2);
        leader.Append(10);
        leader.Fetch(Leader.Two, 10);
        leader.NowMs += 100 * Leader.LagMs;
        Assert.Null(leader.State.RemoveLagging(leader.NowMs));
    }

    [Theory]
    [InlineData(ErrorCode.IneligibleReplica, false, true)]
    [InlineData(ErrorCode.OperationNotAttempted, false, true)]
    [InlineData(ErrorCode.InvalidUpdateVersion, false, false)]
    [InlineData(ErrorCode.FencedLeaderEpoch, false, false)]
    [InlineData(ErrorCode.NewLeaderElected, false, false)]
    [InlineData(ErrorCode.UnknownTopicId, false, false)]
    [InlineData(ErrorCode.NotController, true, false)]
    [InlineData(ErrorCode.UnknownServerError, true, false)]
    public void After_an_error_the_change_is_repeated_withdrawn_or_left_to_the_metadata_log(
        ErrorCode error,
        bool isRepeated,
        bool isWithdrawn
    )
    {
        var leader = new Leader(fsync: false, 1);
        IsrChange change = leader.Fetch(Leader.Two, 0)!;
        Assert.Equal(isRepeated, leader.State.IsrRefused(change, error));
        Assert.Equal(isWithdrawn, leader.Fetch(Leader.Two, 0) is not null);
    }

    [Fact]
    public void A_change_by_the_controller_ends_a_pending_one_whose_answer_is_then_ignored()
    {
        var leader = new Leader(fsync: false, 1, 2);
        IsrChange change = leader.Fetch(Leader.Three, 0)!;
        leader.Control(1, 1);
        Assert.False(leader.State.IsrAccepted(change, new LeaderEpoch(1), 9, [Leader.Me, Leader.Three], leader.NowMs));
        Assert.False(leader.State.IsrRefused(change, ErrorCode.UnknownServerError));
        Assert.Equal([Leader.Me], leader.State.Isr);
    }

    /// <summary>
    /// The answer of the controller may arrive before the same change in the metadata log, and the next change may already be pending then.
    /// </summary>
    [Fact]
    public void The_same_partition_epoch_from_the_metadata_log_keeps_a_pending_change()
    {
        var leader = new Leader(fsync: false, 1);
        leader.NowMs += Leader.LagMs + 1;
        leader.Accept(leader.Fetch(Leader.Two, 0)!);
        Assert.NotNull(leader.Fetch(Leader.Three, 0));
        PartitionState state = leader.State;
        state.Apply(Leader.Me, state.LeaderEpoch, state.PartitionEpoch, state.Replicas, state.Isr, leader.NowMs);
        leader.NowMs += Leader.LagMs + 1;
        leader.Append(10);
        leader.Fetch(Leader.Two, 10);
        Assert.Equal(0, leader.HighWatermark);
    }

    [Fact]
    public void A_committed_write_is_confirmed_only_while_the_maximal_ISR_has_the_minimum()
    {
        var leader = new Leader(fsync: false, 1);
        leader.State.Require(2, leader.NowMs);
        Assert.False(leader.State.HasEnoughAfterAppend);
        leader.Fetch(Leader.Two, 0);
        Assert.True(leader.State.HasEnoughAfterAppend);
        Assert.False(leader.State.HasEnoughInSync);
    }
}
