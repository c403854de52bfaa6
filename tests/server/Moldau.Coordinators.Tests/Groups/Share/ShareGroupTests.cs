using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Groups.Share;
using Moldau.Coordinators.Runtime;
using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Groups.Share;

public sealed class ShareGroupTests
{
    private static readonly Uuid Topic = new(0, 1);

    private readonly ShardDriver driver = new(new GroupConfig { Shares = new ShareGroupConfig { MaxSize = 3 } });
    private readonly ShareClient group;

    public ShareGroupTests()
    {
        group = new ShareClient(driver);
        driver.Cluster.SetTopic("t", 4);
    }

    [Fact]
    public void Members_that_the_group_does_not_know_are_refused()
    {
        Assert.Equal(ErrorCode.GroupIdNotFound, group.Error("a", 1));
        Assert.Equal("Share group g not found.", group.Heartbeat("a", 1).ErrorMessage);
        Assert.Equal(ErrorCode.GroupIdNotFound, group.Error("a", -1));
        group.Settle("a", "t");
        Assert.Equal(ErrorCode.UnknownMemberId, group.Error("b", 1));
        Assert.Equal(ErrorCode.UnknownMemberId, group.Error("b", -1));
        group.Settle("b", "t");
        group.Heartbeat("a", group.Group.Members["a"].Epoch);
        int epoch = group.Group.Members["a"].Epoch;
        Assert.Equal(ErrorCode.FencedMemberEpoch, group.Error("a", epoch + 1));
        Assert.StartsWith($"Member a is in epoch {epoch}, not {epoch + 1}.", group.Heartbeat("a", epoch + 1).ErrorMessage);
        Assert.Equal(ErrorCode.FencedMemberEpoch, group.Error("a", epoch - 2));
        // The last response may have been lost.
        Assert.Equal(ErrorCode.None, group.Error("a", epoch - 1));
    }

    [Theory]
    [InlineData(ErrorCode.RequestTimedOut, ErrorCode.None, 1)]
    [InlineData(ErrorCode.NotLeaderOrFollower, ErrorCode.NotCoordinator, 0)]
    public void A_group_is_described_although_earlier_writes_are_not_committed_in_time(ErrorCode failure, ErrorCode expected, int members)
    {
        group.Settle("a", "t");
        driver.CommitsAtOnce = false;
        ReplyToken asked = driver.Ask(static (shard, now, token) => shard.Share.Describe(now, [ShareClient.GroupId], token));
        driver.FailCommits(failure);
        ShareGroupDescribeResponse.DescribedGroup described = Assert.Single(
            driver.Answer<List<ShareGroupDescribeResponse.DescribedGroup>>(asked)
        );
        Assert.Equal((expected, members), ((ErrorCode)described.ErrorCode, described.Members.Count));
    }

    [Fact]
    public void A_group_of_another_type_is_refused()
    {
        new GroupClient(driver, ShareClient.GroupId).Join();
        Assert.Equal(ErrorCode.GroupIdNotFound, group.Error("a", 0, "t"));
        Assert.Equal(ErrorCode.GroupIdNotFound, group.ChangeOffsets().Error);
        Assert.Equal(ErrorCode.GroupIdNotFound, group.DeleteStates(null).Error);
    }

    [Fact]
    public void A_full_group_accepts_only_its_members()
    {
        foreach (string member in (string[])["a", "b", "c"])
            group.Settle(member, "t");
        Assert.Equal(ErrorCode.GroupMaxSizeReached, group.Error("d", 0, "t"));
        Assert.Equal(ErrorCode.None, group.Error("a", 0, "t"));
    }

    [Fact]
    public void A_member_whose_leave_cannot_be_written_is_removed_when_its_session_ends()
    {
        group.Settle("a", "t");
        driver.NextAppend = ErrorCode.CoordinatorNotAvailable;
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, group.Error("a", -1));
        Assert.False(group.Group.IsEmpty);
        driver.Advance(ShareGroupIntervals.Default.SessionTimeoutMs);
        Assert.True(group.Group.IsEmpty);
    }

    [Fact]
    public void An_empty_group_does_not_expire()
    {
        group.Settle("a", "t");
        Assert.Equal(ErrorCode.None, group.Error("a", -1));
        string before = driver.Durable();
        driver.Advance(30L * 24 * 3600 * 1000);
        Assert.Equal(before, driver.Durable());
    }

    [Fact]
    public void Partitions_are_assigned_once_their_state_exists()
    {
        ShareGroupHeartbeatResponse joined = group.Heartbeat("a", 0, "t");
        Assert.Equal((2, ""), (joined.MemberEpoch, ShareClient.Text(joined)));
        Assert.Equal([0, 1, 2, 3], group.Begun.Select(static state => state.Key.Partition));
        Assert.All(group.Begun, static state => Assert.Equal((2, ShareState.NotBegun), (state.StateEpoch, state.StartOffset)));
        ShareGroupHeartbeatResponse next = group.Heartbeat("a", 2);
        Assert.Equal((3, "0 1 2 3"), (next.MemberEpoch, ShareClient.Text(next)));
        Assert.Equal("unchanged", ShareClient.Text(group.Heartbeat("a", 3)));
        // A new member has the same partitions as others if there are too few.
        Assert.Equal("2 3", group.Settle("b", "t"));
        Assert.Equal("0 1", group.Settle("a", "t"));
    }

    [Fact]
    public void Assignments_follow_each_other_at_the_configured_interval()
    {
        var driver = new ShardDriver(Paces.Config(Paces.SecondBetweenAssignments));
        driver.Cluster.SetTopic("t", 4);
        driver.Cluster.SetTopic("u", 1);
        var group = new ShareClient(driver);
        group.Heartbeat("a", 0, "t");
        Assert.Equal((2, "unchanged"), Next());
        driver.Advance(999);
        Assert.Equal((2, "unchanged"), Next());
        driver.Advance(1);
        Assert.Equal((3, "0 1 2 3"), Next());
        // Nobody keeps partitions of a topic that it does not subscribe to any more.
        Assert.Equal("", ShareClient.Text(group.Heartbeat("a", 3, "u")));
        // The next member of an empty group does not wait.
        group.Heartbeat("a", -1);
        Assert.Equal("0 1 2 3", ShareClient.Text(group.Heartbeat("b", 0, "t")));

        (int, string) Next()
        {
            ShareGroupHeartbeatResponse response = group.Heartbeat("a", 2);
            return (response.MemberEpoch, ShareClient.Text(response));
        }
    }

    [Fact]
    public void Partitions_that_are_ready_before_a_due_assignment_need_no_further_epoch()
    {
        var driver = new ShardDriver(Paces.Config(Paces.SecondBetweenAssignments));
        var group = new ShareClient(driver);
        group.Heartbeat("a", 0, "t");
        driver.Change(driver.Cluster.SetTopic("t", 4));
        Assert.Equal("unchanged", ShareClient.Text(group.Heartbeat("a", 2)));
        driver.Advance(1_000);
        ShareGroupHeartbeatResponse assigned = group.Heartbeat("a", 2);
        Assert.Equal((3, 3, "0 1 2 3"), (group.Group.Epoch, assigned.MemberEpoch, ShareClient.Text(assigned)));
    }

    [Fact]
    public void States_that_could_not_begin_are_repeated_with_the_next_heartbeat()
    {
        driver.Cluster.SetTopic("u", 1);
        group.Answer = static key => key is { Partition: 1 } ? ErrorCode.CoordinatorNotAvailable : ErrorCode.None;
        // A topic is read with all its partitions or not at all: the missing ones would later begin at their first record.
        Assert.Equal("0", group.Settle("a", "t", "u"));
        group.Answer = static _ => ErrorCode.None;
        Assert.Equal("0 1 2 3 | 0", group.Settle("a", "t", "u"));
        Assert.Equal(
            [0, 1, 2, 3],
            group.Begun.Select(static state => state.Key).Where(IsOfTopic).Select(static key => key.Partition).Distinct().Order()
        );
        Assert.All(group.Begun, static state => Assert.Equal(ShareState.NotBegun, state.StartOffset));
    }

    [Fact]
    public void A_state_that_a_former_group_has_left_gets_a_higher_epoch()
    {
        group.Answer = _ => group.Group.Epoch < 5 ? ErrorCode.FencedStateEpoch : ErrorCode.None;
        int epoch = 0;
        for (int i = 0; i < 6; i++)
            epoch = group.Heartbeat("a", epoch, "t").MemberEpoch;
        Assert.Equal("0 1 2 3", group.Settle("a", "t"));
    }

    [Fact]
    public void A_write_that_fails_begins_no_state()
    {
        driver.NextAppend = ErrorCode.NotEnoughReplicas;
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, group.Error("a", 0, "t"));
        Assert.Empty(group.Begun);
        Assert.Equal("0 1 2 3", group.Settle("a", "t"));
    }

    [Fact]
    public void Partitions_that_are_added_begin_at_their_first_record()
    {
        group.Settle("a", "t");
        driver.Change(driver.Cluster.SetTopic("t", 5));
        Assert.Equal("0 1 2 3 4", group.Settle("a", "t"));
        Assert.Equal((4, 0), (group.Begun[^1].Key.Partition, group.Begun[^1].StartOffset));
    }

    [Fact]
    public void A_deleted_topic_is_no_longer_assigned()
    {
        driver.Cluster.SetTopic("u", 1);
        Assert.Equal("0 1 2 3 | 0", group.Settle("a", "t", "u"));
        driver.Change(driver.Cluster.DeleteTopic("t"));
        Assert.Equal("0", group.Settle("a", "t", "u"));
        Assert.Equal("u", Assert.Single(group.Group.Topics).Value.Name);
    }

    [Fact]
    public void The_partitions_of_a_member_that_leaves_or_falls_silent_go_to_others()
    {
        group.Settle("a", "t");
        group.Settle("b", "t");
        Assert.Equal(-1, group.Heartbeat("b", -1).MemberEpoch);
        Assert.Equal("0 1 2 3", group.Settle("a", "t"));
        group.Settle("b", "t");
        driver.Advance(40_000);
        group.Settle("a", "t");
        driver.NextAppend = ErrorCode.NotEnoughReplicas;
        driver.Advance(10_000);
        Assert.Equal(2, group.Group.Members.Count);
        group.Settle("a", "t");
        driver.Advance(44_000);
        Assert.Equal("a", Assert.Single(group.Group.Members).Key);
        Assert.Equal("0 1 2 3", group.Settle("a", "t"));
        driver.Advance(45_000);
        Assert.True(group.Group.IsEmpty);
    }

    [Fact]
    public void A_group_continues_after_its_coordinator_was_replaced()
    {
        group.Settle("a", "t");
        int epoch = group.Group.Epoch;
        ShardDriver next = driver.Reload();
        Assert.Equal(driver.Durable(), next.Durable());
        group.Driver = next;
        Assert.Equal(epoch, group.Heartbeat("a", epoch).MemberEpoch);
        next.Advance(44_000);
        Assert.Equal(epoch, group.Heartbeat("a", epoch).MemberEpoch);
        next.Advance(45_000);
        Assert.True(group.Group.IsEmpty);
    }

    [Fact]
    public void Partitions_that_kafka_did_not_come_to_assign_are_assigned_after_a_load()
    {
        group.Answer = static _ => ErrorCode.CoordinatorNotAvailable;
        group.Heartbeat("a", 0, "t");
        driver.Run(
            (_, now) =>
            {
                var result = new CoordinatorResult(now);
                result.Append(ShareInitialization.Completed(group.Group, [Key(0), Key(1)]));
                return result;
            }
        );
        Assert.Equal("unchanged", ShareClient.Text(group.Heartbeat("a", 2)));
        group.Driver = driver.Reload();
        Assert.Equal("0 1", ShareClient.Text(group.Heartbeat("a", 2)));
    }

    [Fact]
    public void Offsets_of_a_group_with_members_are_not_changed()
    {
        group.Settle("a", "t");
        Assert.Equal(ErrorCode.NonEmptyGroup, group.ChangeOffsets(Key(0)).Error);
        Assert.Equal(ErrorCode.NonEmptyGroup, group.DeleteStates(null).Error);
        Assert.Equal(ErrorCode.NonEmptyGroup, new GroupClient(driver, ShareClient.GroupId).Delete());
    }

    [Fact]
    public void Setting_offsets_creates_the_group()
    {
        SharePartitionSelection states = group.ChangeOffsets(Key(0), Key(2));
        Assert.Equal((ErrorCode.None, 2), (states.Error, states.StateEpoch));
        Assert.Equal(ErrorCode.None, group.OffsetsChanged(Key(0), Key(2)));
        Assert.Equal(3, group.ChangeOffsets(Key(0)).StateEpoch);
        Assert.Equal([0, 2], group.Group.Topics[Topic].Initialized);
        // Members begin the others.
        Assert.Equal("0 1 2 3", group.Settle("a", "t"));
        Assert.Equal([1, 3], group.Begun.Select(static state => state.Key.Partition));
    }

    [Fact]
    public void States_that_could_not_be_deleted_can_be_deleted_again()
    {
        group.Settle("a", "t");
        group.Heartbeat("a", -1);
        Assert.Equal([Key(0), Key(1), Key(2), Key(3)], group.DeleteStates(Topic).Partitions);
        Assert.Equal(ErrorCode.GroupDeletionFailed, new GroupClient(driver, ShareClient.GroupId).Delete());
        group.Driver = driver.Reload();
        Assert.Equal(4, group.DeleteStates(Topic).Partitions.Count);
        Assert.Equal(ErrorCode.None, group.StatesDeleted(Topic));
        Assert.Empty(group.DeleteStates(Topic).Partitions);
        Assert.Equal(ErrorCode.None, new GroupClient(group.Driver, ShareClient.GroupId).Delete());
        Assert.Equal("", group.Driver.Durable());
        Assert.Equal("", group.Driver.Reload().Durable());
    }

    [Fact]
    public void A_topic_that_was_deleted_while_no_coordinator_watched_does_not_keep_its_group()
    {
        driver.Cluster.SetTopic("u", 1);
        group.Settle("a", "t", "u");
        group.Heartbeat("a", -1);
        driver.Cluster.DeleteTopic("u");
        group.Driver = driver.Reload();
        Assert.Equal([Key(0), Key(1), Key(2), Key(3)], group.DeleteStates(null).Partitions);
        Assert.Equal(ErrorCode.None, group.StatesDeleted(Topic));
        Assert.Equal(ErrorCode.None, new GroupClient(group.Driver, ShareClient.GroupId).Delete());
    }

    private static bool IsOfTopic(SharePartitionKey key) => key.TopicId == Topic;

    private static SharePartitionKey Key(int partition) => new(ShareClient.GroupId, Topic, partition);
}
