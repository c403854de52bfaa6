using Moldau.Protocol;

namespace Moldau.Replication.Tests;

/// <summary>When the fetch session of a follower stands in for its fetches of a partition.</summary>
public sealed class IdleFollowerTests
{
    private readonly Session session = new();

    [Fact]
    public void A_follower_is_not_idle_while_records_are_uncommitted()
    {
        var leader = new Leader(fsync: false, 1, 2, 3);
        leader.Append(10);
        leader.Fetch(Leader.Two, 10);
        Assert.False(TryBeginIdle(leader, 10));

        leader.Fetch(Leader.Three, 10);
        Assert.True(TryBeginIdle(leader, 10));
    }

    [Fact]
    public void A_follower_outside_the_ISR_is_idle_only_if_it_may_not_join()
    {
        var leader = new Leader(fsync: false, 1, 3);
        Assert.NotNull(leader.Fetch(Leader.Two, 0));
        Assert.False(TryBeginIdle(leader, 0));

        leader.State.SetExcluded([Leader.Two], leader.NowMs);
        Assert.True(TryBeginIdle(leader, 0));
    }

    [Fact]
    public void A_fetch_that_the_leader_has_not_recorded_in_its_epoch_is_not_repeated()
    {
        var leader = new Leader(fsync: false, 1, 2);
        leader.Fetch(Leader.Two, 0);

        leader.Control(1, 1, 2);

        Assert.False(TryBeginIdle(leader, 0));
    }

    [Fact]
    public void An_idle_follower_is_caught_up_until_the_last_request_before_the_log_grows()
    {
        Leader leader = WithIdleFollower();
        leader.NowMs += 50 * Leader.LagMs;
        session.RepeatedAtMs = leader.NowMs;
        Assert.True(leader.State.KeepsUp(Leader.Two, leader.NowMs, withinMs: 0));

        leader.Append(20);
        leader.NowMs += Leader.LagMs;
        session.RepeatedAtMs = leader.NowMs;

        Assert.Null(leader.State.RemoveLagging(leader.NowMs));
        Assert.Equal([Leader.Two], leader.State.RemoveLagging(leader.NowMs + 1)!.Removed);
    }

    [Fact]
    public void A_follower_whose_session_has_stopped_leaves_the_ISR_when_the_log_grows()
    {
        Leader leader = WithIdleFollower();
        leader.NowMs += 2 * Leader.LagMs;

        leader.Append(20);

        Assert.Equal([Leader.Two], leader.State.RemoveLagging(leader.NowMs)!.Removed);
    }

    [Fact]
    public void A_late_fetch_from_another_offset_ends_the_idle_time()
    {
        Leader leader = WithIdleFollower();

        Assert.False(leader.FetchResult(Leader.Two, 10).HasEndedIdle);
        Assert.True(leader.FetchResult(Leader.Two, 5).HasEndedIdle);

        session.RepeatedAtMs = leader.NowMs + 1;
        Assert.False(leader.State.KeepsUp(Leader.Two, leader.NowMs + 1, withinMs: 0));
    }

    [Fact]
    public void A_session_that_replaces_another_one_is_told_so()
    {
        Leader leader = WithIdleFollower();

        Assert.True(leader.State.TryBeginIdle(FetchAt(10), session, out bool replacesItself));
        Assert.True(leader.State.TryBeginIdle(FetchAt(10), new Session(), out bool replacesOther));

        Assert.Equal((false, true), (replacesItself, replacesOther));
    }

    private Leader WithIdleFollower()
    {
        var leader = new Leader(fsync: false, 1, 2);
        leader.Append(10);
        leader.Fetch(Leader.Two, 10);
        session.RepeatedAtMs = leader.NowMs;
        Assert.True(TryBeginIdle(leader, 10));
        return leader;
    }

    private bool TryBeginIdle(Leader leader, long offset) => leader.State.TryBeginIdle(FetchAt(offset), session, out _);

    private static FollowerFetch FetchAt(long offset) => new(Leader.Two, (Offset)offset, Offset.Zero, (Offset)offset, Brokers.Epoch);

    private sealed class Session : IIdleFetch
    {
        public long RepeatedAtMs { get; set; }
    }
}
