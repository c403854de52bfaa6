using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Groups.Consumer;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Groups.Consumer;

public sealed class MigrationTests
{
    private ShardDriver driver;
    private ClassicClient one,
        two;
    private ConsumerClient modern;

    public MigrationTests() => (driver, one, two, modern) = Start(new ConsumerGroupConfig());

    [Fact]
    public void A_group_changes_its_protocol_member_by_member_and_back()
    {
        Settle();
        Assert.Equal("classic", Type());
        modern.Beat();
        Assert.Equal("consumer", Type());
        Settle(modern);
        Assert.Equal([1, 1, 2], Counts(modern));
        two.Leave();
        Settle(modern);
        Assert.Equal("consumer", Type());
        modern.Leave();
        Assert.Equal("classic", Type());

        // Otherwise the member could not commit what it has consumed.
        Assert.Equal(ErrorCode.RebalanceInProgress, new GroupClient(driver, "g").Heartbeat(one.MemberId, one.Generation));
        Settle();
        Assert.Equal([2, 2], Counts());
        Assert.Equal(driver.Durable(), driver.Reload().Durable());
    }

    [Fact]
    public void A_classic_member_whose_join_is_committed_late_has_a_session_timeout()
    {
        modern.Beat();
        driver.Advance(5_000);
        (driver.CommitsAtOnce, driver.ComputesAtOnce) = (false, false);
        var classic = new GroupClient(driver, "g");
        ReplyToken join = classic.Join(version: 3, sessionMs: 10_000);
        driver.FailCommits(ErrorCode.RequestTimedOut);
        Assert.NotEqual(0, classic.Joined(join).ErrorCode);
        (driver.CommitsAtOnce, driver.ComputesAtOnce) = (true, true);
        driver.Compute();
        var group = (ConsumerGroup)driver.Shard.Directory.Find("g")!;
        Assert.Equal(2, group.MemberCount);
        driver.Advance(10_001);
        Assert.Equal(1, group.MemberCount);
    }

    [Fact]
    public void A_group_that_becomes_classic_does_not_use_an_epoch_again()
    {
        Settle();
        modern.Beat();
        Settle(modern);
        var late = new ConsumerClient(driver, "late");
        late.Beat();
        int last = late.Epoch;
        Assert.True(last > one.Generation);
        late.Leave();
        modern.Leave();
        Assert.Equal("classic", Type());
        Assert.Equal(ErrorCode.RebalanceInProgress, new GroupClient(driver, "g").Heartbeat(one.MemberId, one.Generation));
        Settle();
        Assert.True(one.Generation > last);
        Assert.Equal([2, 2], Counts());
    }

    [Fact]
    public void Members_keep_their_epochs_when_a_group_becomes_a_consumer_group_again_at_once()
    {
        Settle();
        modern.Beat();
        Settle(modern);
        modern.Leave();
        Assert.Equal("classic", Type());
        var next = new ConsumerClient(driver, "next");
        next.Beat();
        Assert.Equal("consumer", Type());
        var group = new GroupClient(driver, "g");
        Assert.Equal(ErrorCode.None, group.CommitError(group.Commit(5, one.MemberId, one.Generation)));
        Assert.Equal(ErrorCode.RebalanceInProgress, group.Heartbeat(one.MemberId, one.Generation));
        Settle(next);
        Assert.Equal([1, 1, 2], Counts(next));
    }

    [Fact]
    public void Members_keep_their_partitions_until_they_join_again()
    {
        Settle();
        HashSet<TopicIdPartition> before = one.Owned;
        modern.Beat();
        Assert.Empty(modern.Owned);
        Assert.Equal(before, one.Owned);
        one.Step();
        modern.Beat();
        Assert.True(modern.Owned.Count <= 2);
        Settle(modern);
        Assert.Equal([1, 1, 2], Counts(modern));
    }

    [Fact]
    public void A_group_is_upgraded_during_a_rebalance()
    {
        one.Step();
        two.Step();
        modern.Beat();
        Assert.Equal("consumer", Type());
        Settle(modern);
        Assert.Equal([1, 1, 2], Counts(modern));
    }

    [Fact]
    public void A_static_member_that_changes_its_protocol_keeps_its_place()
    {
        (driver, _, _, _) = Start(new ConsumerGroupConfig());
        one = new ClassicClient(driver, "i1");
        two = new ClassicClient(driver, "i2");
        Settle();
        var replacement = new ConsumerClient(driver, "r", "i1");
        Assert.Equal(ErrorCode.None, replacement.Beat());
        one = new ClassicClient(driver, "i3");
        Settle(replacement);
        Assert.Equal([1, 1, 2], Counts(replacement));

        // The last member with the consumer protocol returns with the classic one.
        two.Leave();
        replacement.Leave(-2);
        two = new ClassicClient(driver, "i1");
        two.Step();
        Assert.Equal(driver.Group("g").Generation, two.Generation);
        Assert.Equal("classic", Type());
        Settle();
        Assert.Equal([2, 2], Counts());
    }

    // KAFKA-19546.
    [Fact]
    public void A_static_member_that_returns_as_a_classic_one_with_other_topics_causes_a_rebalance()
    {
        driver.Cluster.SetTopic("more", 2);
        Settle();
        var last = new ConsumerClient(driver, "last", "i1");
        last.Beat();
        Settle(last);
        last.Leave(-2);
        var group = new GroupClient(driver, "g");
        JoinGroupResponse joined = group.Joined(group.Join(instance: "i1", metadata: GroupClient.Subscription("in", "more")));
        Assert.Equal((ErrorCode.None, "classic"), ((ErrorCode)joined.ErrorCode, Type()));
        Assert.Equal(ErrorCode.RebalanceInProgress, group.Heartbeat(joined.MemberId, joined.GenerationId, "i1"));
        Assert.Equal(ErrorCode.RebalanceInProgress, group.Heartbeat(one.MemberId, one.Generation));
    }

    [Fact]
    public void A_static_member_that_changes_its_protocol_during_the_first_rebalance_gets_partitions()
    {
        (driver, _, _, _) = Start(new ConsumerGroupConfig());
        one = new ClassicClient(driver, "i1");
        two = new ClassicClient(driver);
        one.Step();
        two.Step();
        var replacement = new ConsumerClient(driver, "r", "i1");
        Assert.Equal(ErrorCode.None, replacement.Beat());
        Assert.Equal("consumer", Type());
        for (int i = 0; i < 15; i++)
        {
            two.Step();
            Assert.Equal(ErrorCode.None, replacement.Beat());
            driver.Advance(2_000);
        }

        Assert.Equal((2, 2), (replacement.Owned.Count, two.Owned.Count));
    }

    // KAFKA-20272.
    [Fact]
    public void Classic_members_join_again_only_when_there_is_an_assignment()
    {
        Settle();
        modern.Beat();
        Settle(modern);
        int generation = one.Generation;
        driver.ComputesAtOnce = false;
        new ConsumerClient(driver, "late").Send();
        Assert.Equal("Assigning", ((ConsumerGroup)driver.Shard.Directory.Find("g")!).State);
        Assert.Equal(ErrorCode.None, new GroupClient(driver, "g").Heartbeat(one.MemberId, generation));
        driver.Compute();
        Assert.Equal(ErrorCode.RebalanceInProgress, new GroupClient(driver, "g").Heartbeat(one.MemberId, generation));
        Assert.Equal(ErrorCode.IllegalGeneration, new GroupClient(driver, "g").Heartbeat(one.MemberId, generation + 1));
        Assert.Equal(ErrorCode.UnknownMemberId, new GroupClient(driver, "g").Heartbeat("modern", modern.Epoch));
    }

    [Fact]
    public void A_classic_member_that_does_not_join_again_is_removed()
    {
        Settle();
        modern.Beat();
        for (int i = 0; i < 12; i++)
        {
            new GroupClient(driver, "g").Heartbeat(one.MemberId, one.Generation);
            two.Step();
            modern.Beat();
            driver.Advance(5_000);
        }

        Assert.Equal(ErrorCode.UnknownMemberId, new GroupClient(driver, "g").Heartbeat(one.MemberId, one.Generation));
        Assert.Equal(4, two.Owned.Count + modern.Owned.Count);
    }

    [Theory]
    [InlineData(false, true, "classic", ErrorCode.GroupIdNotFound)]
    [InlineData(false, false, "classic", ErrorCode.GroupIdNotFound)]
    [InlineData(true, false, "consumer", ErrorCode.None)]
    public void The_policy_decides_about_upgrades(bool upgrade, bool downgrade, string type, ErrorCode error)
    {
        (driver, one, two, modern) = Start(new ConsumerGroupConfig { AllowsUpgrade = upgrade, AllowsDowngrade = downgrade });
        Settle();
        Assert.Equal(error, modern.Beat());
        Assert.Equal(type, Type());
        Settle();
        modern.Leave();
        Assert.Equal(type, Type());

        // Without a member that uses the consumer protocol, those with the classic one begin the next assignment.
        Settle();
        Assert.Equal([2, 2], Counts());
    }

    [Fact]
    public void A_join_that_waits_while_the_group_becomes_classic_is_repeated_with_the_same_id()
    {
        Settle();
        modern.Beat();
        Settle(modern);
        driver.Change(driver.Cluster.SetTopic("in", 6));
        driver.ComputesAtOnce = false;
        ReplyToken join = new GroupClient(driver, "g").Join(one.MemberId);
        Assert.False(driver.IsAnswered(join));
        modern.Leave();
        Assert.Equal("classic", Type());
        driver.Compute();
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, (ErrorCode)driver.Answer<JoinGroupResponse>(join).ErrorCode);
    }

    [Fact]
    public void A_group_whose_conversion_does_not_fit_into_a_batch_stays_a_consumer_group()
    {
        Settle();
        modern.Beat();
        Settle(modern);
        driver.NextAppend = ErrorCode.MessageTooLarge;
        Assert.Equal(ErrorCode.UnknownServerError, modern.Leave());
        driver.Advance(100_000);
        one.Forget();
        two.Forget();
        Settle();
        Assert.Equal([2, 2], Counts());
    }

    // KAFKA-20640.
    [Fact]
    public void Without_migration_classic_members_cannot_join_a_consumer_group_with_members()
    {
        (driver, one, _, modern) = Start(new ConsumerGroupConfig { AllowsUpgrade = false, AllowsDowngrade = false });
        modern.Beat();
        var group = new GroupClient(driver, "g");
        Assert.Equal(ErrorCode.InconsistentGroupProtocol, (ErrorCode)group.Joined(group.Join()).ErrorCode);
        modern.Leave();
        Assert.Equal(ErrorCode.MemberIdRequired, (ErrorCode)group.Joined(group.Join()).ErrorCode);
        Assert.Equal("classic", Type());
    }

    [Fact]
    public void Groups_that_are_not_of_consumers_stay_classic()
    {
        var group = new GroupClient(driver, "g");
        group.Settle(1, "connect");
        Assert.Equal(ErrorCode.GroupIdNotFound, modern.Beat());

        // The assignments of this group are no assignments of consumers.
        new GroupClient(driver, "h").Settle(1);
        Assert.Equal(ErrorCode.GroupIdNotFound, new ConsumerClient(driver, "modern", groupId: "h").Beat());
    }

    [Fact]
    public void A_group_with_data_of_a_custom_assignor_stays_classic()
    {
        var group = new GroupClient(driver, "g");
        string member = group.Joined(group.Join()).MemberId;
        ReplyToken join = group.Join(member);
        driver.Advance(2 * driver.Config.InitialRebalanceDelayMs);
        var assignment = new WireWriter();
        assignment.WriteInt16(0);
        assignment.WriteCount(0, compact: false);
        assignment.WriteNullableBytes([7], compact: false);
        group.Sync(member, group.Joined(join).GenerationId, [(member, assignment.ToArray())]);
        var answer = driver.Answer<ConsumerGroupHeartbeatResponse>(modern.Send());
        Assert.Equal(ErrorCode.GroupIdNotFound, (ErrorCode)answer.ErrorCode);
        Assert.Contains("unsupported custom assignor", answer.ErrorMessage, StringComparison.Ordinal);
        Assert.Equal("classic", Type());
    }

    [Fact]
    public void A_new_classic_member_gets_its_id_before_its_subscription_is_read()
    {
        modern.Beat();
        var group = new GroupClient(driver, "g");
        JoinGroupResponse first = group.Joined(group.Join(metadata: []));
        Assert.Equal(ErrorCode.MemberIdRequired, (ErrorCode)first.ErrorCode);
        JoinGroupResponse second = group.Joined(group.Join(first.MemberId, metadata: []));
        Assert.Equal((ErrorCode.InconsistentGroupProtocol, ""), ((ErrorCode)second.ErrorCode, second.MemberId));
        Assert.Equal(ErrorCode.None, (ErrorCode)group.Joined(group.Join(first.MemberId)).ErrorCode);
    }

    [Fact]
    public void A_conversion_that_cannot_be_written_changes_nothing()
    {
        Settle();
        driver.NextAppend = ErrorCode.NotEnoughReplicas;
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, modern.Beat());
        Assert.Equal("classic", Type());
        Settle();
        modern.Beat();
        Settle(modern);
        driver.NextAppend = ErrorCode.NotEnoughReplicas;
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, modern.Leave());
        Assert.Equal("consumer", Type());
        modern.Leave();
        Settle();
        Assert.Equal([2, 2], Counts());
    }

    [Fact]
    public void An_empty_classic_group_is_replaced_and_keeps_its_offsets()
    {
        var group = new GroupClient(driver, "g");
        group.Commit(5);
        modern.Beat();
        Assert.Equal("consumer", Type());
        Assert.Equal(5, group.Fetch().CommittedOffset);
        modern.Leave();
        Assert.True(driver.Shard.Directory.Find("g")!.IsEmpty);
        Assert.Equal(ErrorCode.MemberIdRequired, (ErrorCode)group.Joined(group.Join()).ErrorCode);
        Assert.Equal(5, group.Fetch().CommittedOffset);
        Assert.Equal(driver.Durable(), driver.Reload().Durable());
    }

    private static (ShardDriver, ClassicClient, ClassicClient, ConsumerClient) Start(ConsumerGroupConfig config)
    {
        var driver = new ShardDriver(new GroupConfig { Consumers = config });
        driver.Cluster.SetTopic("in", 4);
        return (driver, new ClassicClient(driver), new ClassicClient(driver), new ConsumerClient(driver, "modern"));
    }

    private void Settle(params ConsumerClient[] consumers)
    {
        for (int i = 0; i < 15; i++)
        {
            one.Step();
            two.Step();
            foreach (ConsumerClient consumer in consumers)
                Assert.Equal(ErrorCode.None, consumer.Beat());
            TopicIdPartition[] owned = [.. one.Owned, .. two.Owned, .. consumers.SelectMany(static consumer => consumer.Owned)];
            Assert.Equal(owned.Length, owned.Distinct().Count());
            driver.Advance(2_000);
        }
    }

    private int[] Counts(params ConsumerClient[] consumers) =>
        [.. consumers.Select(static consumer => consumer.Owned.Count).Append(one.Owned.Count).Append(two.Owned.Count).Order()];

    private string Type() => driver.Shard.Directory.Find("g")!.Type.Name();
}
