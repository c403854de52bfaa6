using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Groups.Consumer;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Groups.Consumer;

public sealed class ConsumerGroupTests
{
    private readonly ShardDriver driver = new(Paces.Config(Paces.SecondBetweenAssignments));
    private readonly GroupClient group;
    private readonly ConsumerClient a,
        b;

    public ConsumerGroupTests()
    {
        driver.Cluster.SetTopic("in", 4);
        group = new GroupClient(driver, "g");
        (a, b) = (new ConsumerClient(driver, "a"), new ConsumerClient(driver, "b"));
    }

    [Fact]
    public void A_thousand_members_share_ten_thousand_partitions()
    {
        var large = new ShardDriver();
        large.Cluster.SetTopic("in", 10_000);
        ConsumerClient[] members = [.. Enumerable.Range(0, 1_000).Select(index => new ConsumerClient(large, $"m{index}"))];
        for (int i = 0; i < 3; i++)
        {
            foreach (ConsumerClient member in members)
                member.Beat();
            large.Advance(5_000);
        }

        Assert.All(members, static member => Assert.Equal(10, member.Owned.Count));

        // Another group of the shard is served while the next assignment is computed.
        var other = new ConsumerClient(large, "o", groupId: "other");
        other.Beat();
        large.ComputesAtOnce = false;
        ReplyToken waiting = new ConsumerClient(large, "late").Send();
        Assert.Equal(ErrorCode.None, other.Beat());
        Assert.False(large.IsAnswered(waiting));
    }

    [Fact]
    public void Unknown_groups_and_members_are_refused()
    {
        a.Epoch = 3;
        Assert.Equal(ErrorCode.GroupIdNotFound, a.Leave());

        // After a long silence of all members the group may be gone. They join again.
        a.Epoch = 3;
        Assert.Equal(ErrorCode.UnknownMemberId, a.Beat());
        a.Beat();
        b.Epoch = 3;
        Assert.Equal(ErrorCode.UnknownMemberId, b.Beat());
        Assert.Equal(ErrorCode.UnknownMemberId, b.Leave());
    }

    [Fact]
    public void A_repeated_heartbeat_is_answered_if_the_first_one_is_not_committed()
    {
        (driver.CommitsAtOnce, driver.ComputesAtOnce) = (false, false);
        ReplyToken first = a.Send(),
            second = a.Send();
        Assert.True(driver.IsAnswered(first));
        Assert.False(driver.IsAnswered(second));
        driver.FailCommit(ErrorCode.RequestTimedOut);
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, (ErrorCode)driver.Answer<ConsumerGroupHeartbeatResponse>(second).ErrorCode);
        driver.Compute();
        driver.Commit();
        driver.Run(static (shard, now) => shard.OnUnloaded(now));
        Assert.Empty(driver.Outstanding);
    }

    [Fact]
    public void A_member_in_another_epoch_is_fenced()
    {
        a.Beat();
        int epoch = a.Epoch;
        a.Epoch = epoch + 1;
        Assert.Equal(ErrorCode.FencedMemberEpoch, a.Beat());
        Assert.Empty(a.Owned);
        Assert.Equal(ErrorCode.None, a.Beat());
        Assert.Equal([0, 1, 2, 3], a.Partitions);
    }

    [Fact]
    public void A_member_that_has_lost_the_last_response_continues()
    {
        a.Beat();
        (int epoch, HashSet<TopicIdPartition> owned) = (a.Epoch, a.Owned);
        driver.Advance(5_000);
        driver.Change(driver.Cluster.SetTopic("in", 6));
        a.Beat();
        Assert.True(a.Epoch > epoch);
        (a.Epoch, a.Owned) = (epoch, owned);
        Assert.Equal(ErrorCode.None, a.Beat(isComplete: true));
        Assert.Equal(6, a.Owned.Count);

        a.Epoch = epoch;
        a.Owned = [new TopicIdPartition(new Uuid(9, 9), 0)];
        Assert.Equal(ErrorCode.FencedMemberEpoch, a.Beat(isComplete: true));
    }

    [Fact]
    public void A_full_group_refuses_new_members_only()
    {
        var full = new ShardDriver(new GroupConfig { Consumers = new ConsumerGroupConfig { MaxSize = 1 } }, cluster: driver.Cluster);
        (a.Driver, b.Driver) = (full, full);
        Assert.Equal(ErrorCode.None, a.Beat());
        Assert.Equal(ErrorCode.GroupMaxSizeReached, b.Beat());
        a.Epoch = 0;
        Assert.Equal(ErrorCode.None, a.Beat());
    }

    [Fact]
    public void The_first_heartbeat_returns_the_assignment()
    {
        Assert.Equal(ErrorCode.None, a.Beat());
        Assert.Equal((2, "0,1,2,3"), (a.Epoch, string.Join(',', a.Partitions)));
        Assert.Equal(
            [
                nameof(ConsumerGroupMemberMetadataKey),
                nameof(ConsumerGroupMetadataKey),
                nameof(ConsumerGroupTargetAssignmentMemberKey),
                nameof(ConsumerGroupTargetAssignmentMetadataKey),
                nameof(ConsumerGroupCurrentMemberAssignmentKey),
            ],
            driver.Log.Select(Name)
        );
        Assert.Equal(driver.Durable(), driver.Reload().Durable());
    }

    [Fact]
    public void A_heartbeat_without_news_writes_nothing()
    {
        a.Beat();
        a.Beat();
        int before = driver.Log.Count;
        Assert.Null(driver.Answer<ConsumerGroupHeartbeatResponse>(a.Send()).Assignment);
        Assert.Equal(before, driver.Log.Count);
        Assert.NotNull(driver.Answer<ConsumerGroupHeartbeatResponse>(a.Send(isComplete: true)).Assignment);
        Assert.Equal(before, driver.Log.Count);
    }

    [Fact]
    public void A_partition_is_assigned_after_its_owner_has_given_it_up()
    {
        a.Beat();
        driver.Advance(5_000);
        b.Beat();
        Assert.Empty(b.Owned);
        Assert.Equal("Reconciling", State());
        a.Beat();
        Assert.Equal(2, a.Owned.Count);
        b.Beat();
        Assert.Empty(b.Owned);
        a.Beat();
        b.Beat();
        Assert.Equal([0, 1, 2, 3], a.Partitions.Concat(b.Partitions).Order());
        Assert.Equal("Stable", State());
    }

    [Fact]
    public void Members_settle_in_few_heartbeats()
    {
        ConsumerClient[] clients = [.. Enumerable.Range(0, 4).Select(index => new ConsumerClient(driver, $"m{index}"))];
        Assert.InRange(ConsumerClient.Settle(clients), 2, 5);
        Assert.All(clients, client => Assert.Single(client.Owned));
        Assert.Equal(ErrorCode.None, clients[0].Leave());
        Assert.InRange(ConsumerClient.Settle(clients[1..]), 1, 4);
        Assert.Equal(4, clients[1..].Sum(client => client.Owned.Count));
    }

    [Fact]
    public void Silent_members_lose_their_partitions()
    {
        ConsumerClient.Settle(a, b);
        driver.Advance(39_999);
        a.Beat();
        driver.Advance(5_001);
        Assert.Equal(["a"], Members());
        ConsumerClient.Settle(a);
        Assert.Equal([0, 1, 2, 3], a.Partitions);
        driver.Advance(45_000);
        Assert.Equal("Empty", State());
    }

    [Fact]
    public void A_member_that_keeps_its_partitions_is_removed_after_its_rebalance_timeout()
    {
        a.RebalanceTimeoutMs = 10_000;
        a.Beat();
        driver.Advance(5_000);
        b.Beat();
        HashSet<TopicIdPartition> owned = a.Owned;
        a.Beat();
        a.Owned = owned;
        driver.Advance(9_999);
        Assert.Equal(ErrorCode.None, a.Beat());
        Assert.Equal(["a", "b"], Members());
        driver.Advance(1);
        Assert.Equal(["b"], Members());
        Assert.Equal(ErrorCode.UnknownMemberId, a.Beat());
    }

    [Fact]
    public void A_removal_that_cannot_be_written_is_tried_again()
    {
        a.Beat();
        driver.NextAppend = ErrorCode.NotEnoughReplicas;
        driver.Advance(45_000);
        Assert.Equal(["a"], Members());
        driver.Advance(1_000);
        Assert.Empty(Members());
    }

    [Fact]
    public void New_partitions_are_assigned_with_the_next_heartbeat()
    {
        a.Beat();
        driver.Advance(5_000);
        driver.Change(driver.Cluster.SetTopic("other", 1));
        int epoch = a.Epoch;
        a.Beat();
        Assert.Equal(epoch, a.Epoch);
        driver.Change(driver.Cluster.SetTopic("in", 5));
        a.Beat();
        Assert.Equal([0, 1, 2, 3, 4], a.Partitions);
        driver.Advance(5_000);
        driver.Change(driver.Cluster.DeleteTopic("in"));
        a.Beat();
        Assert.Empty(a.Owned);
    }

    // KAFKA-19431.
    [Fact]
    public void A_member_loses_topics_that_it_unsubscribes_from_before_the_next_assignment()
    {
        driver.Cluster.SetTopic("more", 2);
        a.Topics = ["in", "more"];
        a.Beat();
        Assert.Equal(6, a.Owned.Count);
        a.Topics = ["more"];
        a.Beat(isComplete: true);
        Assert.Equal(2, a.Owned.Count);
        Assert.Equal("Assigning", State());
    }

    // KAFKA-19431, KAFKA-19974.
    [Fact]
    public void A_member_that_gives_up_partitions_twice_in_a_row_stays_in_its_epoch()
    {
        driver.Cluster.SetTopic("more", 2);
        a.Topics = ["in", "more"];
        a.Beat();
        int epoch = a.Epoch;
        a.Topics = ["in"];
        a.Beat(isComplete: true);
        Assert.Equal((epoch, 4), (a.Epoch, a.Owned.Count));

        // In a later epoch the partitions that it still has may be those of another member.
        driver.Advance(5_000);
        b.Beat();
        a.Beat();
        Assert.Equal((epoch, 2), (a.Epoch, a.Owned.Count));
        a.Beat();
        b.Beat();
        Assert.True(b.Epoch > epoch);
        Assert.Equal((b.Epoch, 2), (a.Epoch, b.Owned.Count));
    }

    [Fact]
    public void Assignments_follow_each_other_after_the_configured_interval()
    {
        a.Beat();
        b.Beat();
        Assert.Equal("Assigning", State());
        driver.Advance(999);
        b.Beat();
        Assert.Equal("Assigning", State());
        driver.Advance(1);
        b.Beat();
        Assert.Equal("Reconciling", State());
    }

    [Fact]
    public void Heartbeats_are_answered_while_an_assignment_is_computed()
    {
        driver.ComputesAtOnce = false;
        ReplyToken first = a.Send();
        Assert.Equal(ErrorCode.None, b.Beat());
        Assert.Equal(1, b.Epoch);
        Assert.False(driver.IsAnswered(first));
        driver.Compute();
        Assert.Equal(ErrorCode.None, a.Follow(driver.Answer<ConsumerGroupHeartbeatResponse>(first)));
        Assert.Equal((2, 4), (a.Epoch, a.Owned.Count));
        driver.ComputesAtOnce = true;
        driver.Advance(5_000);
        ConsumerClient.Settle(a, b);
        Assert.Equal((2, 2), (a.Owned.Count, b.Owned.Count));
    }

    [Fact]
    public void A_member_that_leaves_during_the_computation_gets_nothing()
    {
        driver.ComputesAtOnce = false;
        ReplyToken first = a.Send();
        b.Beat();
        a.Leave();
        driver.Compute();
        Assert.Equal(ErrorCode.UnknownMemberId, (ErrorCode)driver.Answer<ConsumerGroupHeartbeatResponse>(first).ErrorCode);
        driver.ComputesAtOnce = true;
        driver.Advance(5_000);
        ConsumerClient.Settle(b);
        Assert.Equal(4, b.Owned.Count);
    }

    [Fact]
    public void An_assignment_for_a_deleted_group_does_not_apply_to_the_next_one()
    {
        driver.ComputesAtOnce = false;
        ReplyToken first = a.Send();
        a.Leave();
        Assert.Equal(ErrorCode.None, group.Delete());
        ReplyToken second = b.Send();
        driver.Compute();
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, (ErrorCode)driver.Answer<ConsumerGroupHeartbeatResponse>(first).ErrorCode);
        b.Follow(driver.Answer<ConsumerGroupHeartbeatResponse>(second));
        Assert.Equal(4, b.Owned.Count);
    }

    [Fact]
    public void A_heartbeat_whose_records_are_not_written_changes_nothing()
    {
        driver.NextAppend = ErrorCode.NotEnoughReplicas;
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, a.Beat());
        Assert.Empty(driver.Log);
        Assert.Equal(ErrorCode.None, a.Beat());
        Assert.Equal(4, a.Owned.Count);
    }

    [Fact]
    public void Unloading_answers_a_heartbeat_that_waits_for_its_assignment()
    {
        driver.ComputesAtOnce = false;
        ReplyToken first = a.Send();
        driver.Run((shard, now) => shard.OnUnloaded(now));
        Assert.Equal(ErrorCode.NotCoordinator, (ErrorCode)driver.Answer<ConsumerGroupHeartbeatResponse>(first).ErrorCode);
    }

    [Fact]
    public void Members_continue_after_a_reload()
    {
        ConsumerClient.Settle(a, b);
        (int epoch, int before) = (a.Epoch, driver.Log.Count);
        ShardDriver loaded = driver.Reload();
        (a.Driver, b.Driver) = (loaded, loaded);
        ConsumerClient.Settle(a, b);
        Assert.Equal((epoch, before), (a.Epoch, loaded.Log.Count));
    }

    [Fact]
    public void Commits_of_the_last_epoch_count_for_partitions_that_the_member_has_kept()
    {
        driver.Cluster.SetTopic("more", 1);
        a.Beat();
        int epoch = a.Epoch;
        driver.Advance(5_000);
        a.Topics = ["in", "more"];
        a.Beat(isComplete: true);
        Assert.True(a.Epoch > epoch);
        Uuid kept = driver.Cluster.Cluster.Find("in")!.Id,
            added = driver.Cluster.Cluster.Find("more")!.Id;
        Assert.Equal(ErrorCode.None, group.CommitError(group.Commit(1, "a", a.Epoch, topicId: kept)));
        Assert.Equal(ErrorCode.None, group.CommitError(group.Commit(2, "a", epoch, topicId: kept)));
        Assert.Equal(ErrorCode.StaleMemberEpoch, group.CommitError(group.Commit(3, "a", epoch, topic: "more", topicId: added)));
        Assert.Equal(ErrorCode.StaleMemberEpoch, group.CommitError(group.Commit(3, "a", a.Epoch + 1, topicId: kept)));
        Assert.Equal(ErrorCode.UnsupportedVersion, group.CommitError(group.Commit(3, "a", a.Epoch, topicId: kept, version: 8)));
        Assert.Equal(ErrorCode.UnknownMemberId, group.CommitError(group.Commit(3)));
        Assert.Equal(2, group.Fetch().CommittedOffset);
    }

    [Fact]
    public void Members_fetch_offsets_with_their_epoch()
    {
        a.Beat();
        Assert.Equal(ErrorCode.UnknownMemberId, (ErrorCode)group.FetchAll(memberId: "x", epoch: 2).ErrorCode);
        Assert.Equal(ErrorCode.StaleMemberEpoch, (ErrorCode)group.FetchAll(memberId: "a", epoch: 1).ErrorCode);
        Assert.Equal(ErrorCode.None, (ErrorCode)group.FetchAll(memberId: "a", epoch: 2).ErrorCode);
        Assert.Equal(ErrorCode.None, (ErrorCode)group.FetchAll().ErrorCode);
    }

    [Fact]
    public void Offsets_of_subscribed_topics_are_kept()
    {
        a.Beat();
        group.Commit(7, "a", a.Epoch, topicId: driver.Cluster.Cluster.Find("in")!.Id);
        Assert.Equal(ErrorCode.GroupSubscribedToTopic, (ErrorCode)group.DeleteOffset().Topics[0].Partitions[0].ErrorCode);
        Assert.Equal(ErrorCode.NonEmptyGroup, group.Delete());
        for (int day = 0; day < 8 * 24 * 60 * 2; day++)
        {
            driver.Advance(30_000);
            a.Beat();
        }

        a.Leave();
        driver.Advance(6L * 24 * 3600 * 1000);
        Assert.Equal(7, group.Fetch().CommittedOffset);
        driver.Advance(2L * 24 * 3600 * 1000);
        Assert.Equal("", driver.Durable());
    }

    [Fact]
    public void An_empty_group_is_deleted_with_all_its_records()
    {
        ConsumerClient.Settle(a, b);
        a.Leave();
        b.Leave();
        Assert.Equal(ErrorCode.None, group.Delete());
        Assert.Equal("", driver.Durable());
        Assert.Equal("", driver.Reload().Durable());
    }

    [Fact]
    public void A_consumer_group_is_described_by_its_own_request_only()
    {
        a.Rack = "r1";
        a.Beat();
        ConsumerGroupDescribeResponse.DescribedGroup described = Describe("g");
        Assert.Equal(
            ("Stable", 2, 2, "uniform"),
            (described.GroupState, described.GroupEpoch, described.AssignmentEpoch, described.AssignorName)
        );
        ConsumerGroupDescribeResponse.Member member = Assert.Single(described.Members);
        Assert.Equal(
            ("a", "r1", 2, "app", "/127.0.0.1", 1),
            (member.MemberId, member.RackId, member.MemberEpoch, member.ClientId, member.ClientHost, member.MemberType)
        );
        Assert.Equal("in", Assert.Single(member.Assignment.TopicPartitions).TopicName);
        Assert.Equal([0, 1, 2, 3], member.TargetAssignment.TopicPartitions[0].Partitions);

        Assert.Equal((ErrorCode.GroupIdNotFound, "Group g is not a classic group."), Error(group.Describe()));
        Assert.Equal("Dead", group.Describe(5).GroupState);
        new GroupClient(driver, "c").Commit(1);
        Assert.Equal("Group c is not a consumer group.", Describe("c").ErrorMessage);
        Assert.Equal("Group x not found.", Describe("x").ErrorMessage);
    }

    [Fact]
    public void Most_members_choose_the_assignor()
    {
        a.Assignor = "range";
        a.Beat();
        Assert.Equal("range", Describe("g").AssignorName);
        (b.Assignor, int epoch) = ("uniform", a.Epoch);
        driver.Advance(5_000);
        ConsumerClient.Settle(a, b, new ConsumerClient(driver, "c") { Assignor = "uniform" });
        Assert.Equal("uniform", Describe("g").AssignorName);
    }

    [Fact]
    public void Racks_reach_the_assignor_and_the_record()
    {
        a.Rack = "r1";
        a.Beat();
        var value = (ConsumerGroupMemberMetadataValue)ShardDriver.Codec.Decode(driver.Log[0].Key, driver.Log[0].Value)!.Value.Value!;
        Assert.Equal(("r1", "", 60_000), (value.RackId, value.SubscribedTopicRegex, value.RebalanceTimeoutMs));
    }

    private static (ErrorCode, string?) Error(DescribeGroupsResponse.DescribedGroup group) =>
        ((ErrorCode)group.ErrorCode, group.ErrorMessage);

    private static string Name(LogRecord record) => ShardDriver.Codec.Decode(record.Key, record.Value)!.Value.Key.GetType().Name;

    private string State() => Describe("g").GroupState;

    private IEnumerable<string> Members() => Describe("g").Members.Select(static member => member.MemberId);

    private ConsumerGroupDescribeResponse.DescribedGroup Describe(string groupId) =>
        driver.Answer<List<ConsumerGroupDescribeResponse.DescribedGroup>>(
            driver.Ask((shard, now, token) => shard.Consumer.ConsumerGroupDescribe(now, [groupId], token))
        )[0];
}
