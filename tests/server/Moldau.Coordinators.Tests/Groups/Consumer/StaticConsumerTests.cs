using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Groups.Consumer;

public sealed class StaticConsumerTests
{
    private readonly ShardDriver driver = new();
    private readonly ConsumerClient a,
        b;

    public StaticConsumerTests()
    {
        driver.Cluster.SetTopic("in", 4);
        (a, b) = (new ConsumerClient(driver, "a", "i1"), new ConsumerClient(driver, "b", "i2"));
    }

    [Fact]
    public void An_instance_id_in_use_is_refused()
    {
        a.Beat();
        var other = new ConsumerClient(driver, "other", "i1");
        Assert.Equal(ErrorCode.UnreleasedInstanceId, other.Beat());
        other.Epoch = a.Epoch;
        Assert.Equal(ErrorCode.FencedInstanceId, other.Beat());
        Assert.Equal(ErrorCode.FencedInstanceId, other.Leave());
        Assert.Equal(ErrorCode.UnknownMemberId, new ConsumerClient(driver, "a", "i9").Leave());
    }

    [Fact]
    public void A_member_whose_first_response_was_lost_joins_again_with_its_id()
    {
        a.Beat();
        a.Epoch = 0;
        a.Owned = [];
        Assert.Equal(ErrorCode.None, a.Beat());
        Assert.Equal(4, a.Owned.Count);
    }

    [Fact]
    public void A_member_that_returns_has_its_partitions_without_a_rebalance()
    {
        ConsumerClient.Settle(a, b);
        (int epoch, int[] partitions) = (a.Epoch, a.Partitions);
        Assert.Equal(ErrorCode.None, a.Leave(-2));
        b.Beat();
        Assert.Equal(2, b.Owned.Count);
        ShardDriver loaded = driver.Reload();
        (a.Driver, b.Driver) = (loaded, loaded);
        a.MemberId = "a2";
        Assert.Equal(ErrorCode.None, a.Beat());
        Assert.Equal(epoch, a.Epoch);
        Assert.Equal(partitions, a.Partitions);
        var group = new GroupClient(loaded, "g");
        Uuid topic = loaded.Cluster.Cluster.Find("in")!.Id;
        Assert.Equal(ErrorCode.UnknownMemberId, group.CommitError(group.Commit(1, "a", epoch, topicId: topic)));
        Assert.Equal(ErrorCode.None, group.CommitError(group.Commit(1, "a2", epoch, topicId: topic)));
        Assert.Equal(loaded.Durable(), loaded.Reload().Durable());
    }

    [Fact]
    public void A_member_that_does_not_return_loses_its_partitions_with_its_session()
    {
        ConsumerClient.Settle(a, b);
        a.Leave(-2);
        for (int i = 0; i < 11; i++)
        {
            driver.Advance(4_000);
            b.Beat();
        }

        ConsumerClient.Settle(b);
        Assert.Equal(4, b.Owned.Count);
    }

    [Fact]
    public void A_member_that_leaves_while_it_gives_up_partitions_returns_without_them()
    {
        a.Beat();
        driver.Advance(5_000);
        b.Beat();
        a.Beat();
        a.Leave(-2);
        b.Beat();
        Assert.Equal(2, b.Owned.Count);
        a.MemberId = "a2";
        ConsumerClient.Settle(a, b);
        Assert.Equal([0, 1, 2, 3], a.Partitions.Concat(b.Partitions).Order());
    }

    [Fact]
    public void A_member_that_returns_during_the_computation_gets_the_target_of_its_former_id()
    {
        a.Beat();
        driver.Advance(5_000);
        driver.ComputesAtOnce = false;
        var token = b.Send();
        a.Leave(-2);
        a.MemberId = "a2";
        a.Beat();
        driver.Compute();
        b.Follow(driver.Answer<ConsumerGroupHeartbeatResponse>(token));
        driver.ComputesAtOnce = true;
        ConsumerClient.Settle(a, b);
        Assert.Equal((2, 2), (a.Owned.Count, b.Owned.Count));
    }

    [Fact]
    public void A_member_that_leaves_during_the_computation_releases_its_instance_id()
    {
        a.Beat();
        driver.Advance(5_000);
        driver.ComputesAtOnce = false;
        var token = b.Send();
        Assert.Equal(ErrorCode.None, b.Leave(-2));
        Assert.Equal(ErrorCode.FencedMemberEpoch, (ErrorCode)driver.Answer<ConsumerGroupHeartbeatResponse>(token).ErrorCode);
        driver.Compute();
        b.MemberId = "b2";
        Assert.Equal(ErrorCode.None, b.Beat());
        driver.ComputesAtOnce = true;
        ConsumerClient.Settle(a, b);
        Assert.Equal((2, 2), (a.Owned.Count, b.Owned.Count));
    }

    [Fact]
    public void Administrators_remove_members_by_instance_id()
    {
        ConsumerClient.Settle(a, b);
        var group = new GroupClient(driver, "g");
        LeaveGroupResponse left = driver.Answer<LeaveGroupResponse>(group.Leave(("", "i1"), ("", "i9"), ("x", "i2")));
        Assert.Equal(
            [ErrorCode.None, ErrorCode.UnknownMemberId, ErrorCode.FencedInstanceId],
            left.Members.Select(static member => (ErrorCode)member.ErrorCode)
        );
        Assert.Equal(ErrorCode.UnknownMemberId, a.Beat());
        driver.Advance(5_000);
        ConsumerClient.Settle(b);
        Assert.Equal(4, b.Owned.Count);
    }
}
