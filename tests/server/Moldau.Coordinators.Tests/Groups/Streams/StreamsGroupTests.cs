using Moldau.Coordinators.Groups.Streams;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using static Moldau.Coordinators.Tests.Groups.Streams.StreamsShards;

namespace Moldau.Coordinators.Tests.Groups.Streams;

/// <summary>Tests who is a member of a streams group: joins, epochs, sessions and static members.</summary>
public sealed class StreamsGroupTests
{
    private readonly ShardDriver driver = NewShard();
    private readonly GroupClient group;
    private readonly StreamsClient a,
        b;

    public StreamsGroupTests()
    {
        group = new GroupClient(driver, "g");
        (a, b) = (new StreamsClient(driver, "a"), new StreamsClient(driver, "b"));
    }

    [Fact]
    public void Unknown_groups_and_members_are_refused()
    {
        a.Epoch = 3;
        Assert.Equal(ErrorCode.GroupIdNotFound, a.Beat());
        Assert.Equal(ErrorCode.GroupIdNotFound, a.Leave());
        a.Beat();
        b.Epoch = 3;
        Assert.Equal(ErrorCode.UnknownMemberId, b.Beat());
        Assert.Equal(ErrorCode.UnknownMemberId, b.Leave());
    }

    [Fact]
    public void A_group_has_one_protocol_as_long_as_it_has_members()
    {
        group.Join();
        Assert.Equal(ErrorCode.None, a.Beat());
        Assert.Equal(ErrorCode.InconsistentGroupProtocol, (ErrorCode)group.Joined(group.Join()).ErrorCode);
        var consumer = new Consumer.ConsumerClient(driver, "c");
        Assert.Equal(ErrorCode.GroupIdNotFound, consumer.Beat());

        // The other way round.
        new Consumer.ConsumerClient(driver, "c", groupId: "other").Beat();
        Assert.Equal(ErrorCode.GroupIdNotFound, new StreamsClient(driver, "d", groupId: "other").Beat());
    }

    [Fact]
    public void A_member_in_another_epoch_is_fenced()
    {
        a.Beat();
        a.Epoch++;
        Assert.Equal(ErrorCode.FencedMemberEpoch, a.Beat());
        Assert.Equal(ErrorCode.None, a.Beat());
        Assert.Equal("0_0,0_1,0_2,0_3", a.Active);
    }

    [Fact]
    public void A_member_that_has_lost_the_last_response_continues()
    {
        a.Beat();
        (int epoch, HashSet<TaskInRole> owned) = (a.Epoch, a.Owned);
        driver.Advance(5_000);
        StreamsClient.Settle(a, b);
        Assert.Equal("0_0,0_1", a.Active);
        driver.Advance(5_000);
        b.Leave();
        a.Beat();
        Assert.True(a.Epoch > epoch);
        Assert.Equal(owned, a.Owned);
        (a.Epoch, a.Owned) = (a.Epoch - 1, [new TaskInRole(new TaskId("0", 0), TaskRole.Active)]);
        Assert.Equal(ErrorCode.None, a.Beat(isComplete: true));
        Assert.Equal(owned, a.Owned);
    }

    [Fact]
    public void A_silent_member_loses_its_session()
    {
        StreamsClient.Settle(a, b);
        for (int i = 0; i < 10; i++)
        {
            driver.Advance(5_000);
            a.Beat();
        }

        Assert.Equal("0_0,0_1,0_2,0_3", a.Active);
        driver.Advance(45_000);
        Assert.Equal("g:streams:Empty", Listed(driver));
        Assert.Equal(driver.Durable(), driver.Reload().Durable());
    }

    [Fact]
    public void Sessions_begin_again_after_a_load()
    {
        a.Beat();
        driver.Advance(40_000);
        ShardDriver loaded = driver.Reload();
        loaded.Advance(40_000);
        a.Driver = loaded;
        Assert.Equal(ErrorCode.None, a.Beat());
        loaded.Advance(45_000);
        Assert.Equal(ErrorCode.UnknownMemberId, a.Beat());
    }

    [Fact]
    public void A_static_member_keeps_its_tasks_while_it_is_away()
    {
        var one = new StreamsClient(driver, "one", "i");
        StreamsClient.Settle(one, b);
        string tasks = one.Active;
        var two = new StreamsClient(driver, "two", "i") { ProcessId = one.ProcessId };
        Assert.Equal(ErrorCode.UnreleasedInstanceId, two.Beat());
        Assert.Equal(ErrorCode.None, one.Leave(-2));
        StreamsClient.Settle(b);
        Assert.Equal(2, b.Owned.Count);
        Assert.Equal(ErrorCode.None, two.Beat());
        Assert.Equal(tasks, two.Active);
        one.Epoch = 3;
        Assert.Equal(ErrorCode.FencedInstanceId, one.Beat());
        Assert.Equal(driver.Durable(), driver.Reload().Durable());
    }

    [Fact]
    public void A_static_member_that_leaves_during_the_computation_releases_its_instance_id()
    {
        a.Beat();
        driver.Advance(5_000);
        driver.ComputesAtOnce = false;
        var one = new StreamsClient(driver, "one", "i");
        ReplyToken token = one.Send();
        Assert.Equal(ErrorCode.None, one.Leave(-2));
        Assert.Equal(ErrorCode.FencedMemberEpoch, (ErrorCode)driver.Answer<StreamsHeartbeatAnswer>(token).Response.ErrorCode);
        driver.Compute();
        driver.ComputesAtOnce = true;
        var two = new StreamsClient(driver, "two", "i") { ProcessId = one.ProcessId };
        Assert.Equal(ErrorCode.None, two.Beat());
        StreamsClient.Settle(a, two);
        Assert.Equal((2, 2), (a.Owned.Count, two.Owned.Count));
    }

    [Fact]
    public void A_full_group_refuses_new_members_only()
    {
        ShardDriver full = NewShard(maxSize: 1);
        (a.Driver, b.Driver) = (full, full);
        Assert.Equal(ErrorCode.None, a.Beat());
        Assert.Equal(ErrorCode.GroupMaxSizeReached, b.Beat());
        (a.Epoch, a.Owned) = (0, []);
        Assert.Equal(ErrorCode.None, a.Beat());
    }

    [Fact]
    public void Waiting_heartbeats_are_answered_when_the_shard_is_unloaded()
    {
        driver.ComputesAtOnce = false;
        ReplyToken first = a.Send(),
            second = a.Send();
        Assert.True(driver.IsAnswered(first));
        driver.Run(static (shard, now) => shard.OnUnloaded(now));
        Assert.Equal(ErrorCode.NotCoordinator, (ErrorCode)driver.Answer<StreamsHeartbeatAnswer>(second).Response.ErrorCode);
    }
}
