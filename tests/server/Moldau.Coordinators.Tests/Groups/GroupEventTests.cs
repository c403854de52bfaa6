using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Tests.Groups.Consumer;
using Moldau.Coordinators.Tests.Groups.Share;
using Moldau.Coordinators.Tests.Groups.Streams;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Groups;

/// <summary>Tests the events that groups of all protocols return with their results.</summary>
public sealed class GroupEventTests
{
    private const string PollInterval = "max.poll.interval.ms";

    private readonly ShardDriver driver = new(
        new GroupConfig { Streams = new StreamsGroupConfig { Of = static _ => new StreamsGroupSettings { InitialRebalanceDelayMs = 0 } } }
    );
    private readonly GroupClient classic;

    public GroupEventTests()
    {
        driver.Cluster.SetTopic("in", 4);
        driver.Cluster.SetTopic("app-count-changelog", 4);
        classic = new GroupClient(driver, "g");
    }

    private string[] Kinds => [.. driver.Events.Select(static each => each.Kind.Name)];

    [Fact]
    public void A_classic_rebalance_has_its_members_its_cause_and_its_duration()
    {
        long startMs = driver.NowMs;
        string[] ids = classic.Settle(2);
        Assert.Equal(["member-joined", "rebalance-started", "member-joined", "rebalance-completed"], Kinds);
        Assert.Equal(
            $"Group g began a rebalance because of member {ids[0]} (client client, 127.0.0.1): it has joined",
            driver.Events[1].ToString()
        );
        Assert.Equal($"Group g completed a rebalance in {driver.NowMs - startMs} ms: epoch 1, members: 2", driver.Events[3].ToString());
    }

    [Fact]
    public void A_silent_classic_member_is_removed_for_its_session_timeout()
    {
        string[] ids = classic.Settle(2);
        driver.Events.Clear();
        driver.Advance(9_999);
        classic.Heartbeat(ids[0], 1);
        driver.Advance(1);
        Assert.Equal(["member-removed", "rebalance-started"], Kinds);
        Assert.All(driver.Events, each => AssertNames(each, ids[1], "session.timeout.ms", 10_000));
    }

    [Fact]
    public void A_classic_member_that_misses_a_rebalance_is_removed_for_its_poll_interval()
    {
        string[] ids = classic.Settle(2);
        classic.Join(ids[0]);
        for (int i = 0; i < 6; i++)
        {
            classic.Heartbeat(ids[1], 1);
            driver.Advance(5_000);
        }

        AssertNames(Single(EventCatalog.MemberRemoved), ids[1], PollInterval, 30_000);
    }

    [Theory]
    [InlineData("consumer poll timeout has expired.", "member-left", PollInterval)]
    [InlineData("the consumer was not polled within max.poll.interval.ms", "member-left", PollInterval)]
    [InlineData("the consumer is being closed", "member-left", null)]
    [InlineData("member was removed by an admin", "member-removed", null)]
    public void The_reason_of_LeaveGroup_is_reported(string reason, string kind, string? setting)
    {
        string[] ids = classic.Settle(2);
        driver.Events.Clear();
        var request = new LeaveGroupRequest { GroupId = "g", Members = [new() { MemberId = ids[1], Reason = reason }] };
        driver.Ask((shard, now, token) => shard.Classic.LeaveGroup(now, request, token));
        Assert.Equal([kind, "rebalance-started"], Kinds);
        Assert.All(driver.Events, each =>
        {
            Assert.EndsWith(reason, each.Fields[EventField.Reason], StringComparison.Ordinal);
            Assert.Equal(setting, each.Fields.GetValueOrDefault(EventField.Setting));
        });
    }

    [Fact]
    public void The_last_member_leaves_without_a_rebalance()
    {
        string[] ids = classic.Settle();
        driver.Events.Clear();
        classic.Leave((ids[0], null));
        Assert.Equal(["member-left"], Kinds);
    }

    [Fact]
    public void The_rebalance_of_a_consumer_group_ends_when_the_last_member_has_its_partitions()
    {
        ConsumerClient a = new(driver, "a"),
            b = new(driver, "b");
        ConsumerClient.Settle(a);
        driver.Events.Clear();
        b.Beat();
        a.Beat();
        driver.Advance(700);
        a.Beat();
        Assert.Equal(["member-joined", "rebalance-started"], Kinds);
        b.Beat();
        Assert.Equal($"Group g completed a rebalance in 700 ms: epoch {b.Epoch}, members: 2", driver.Events[^1].ToString());

        driver.Events.Clear();
        ConsumerClient.Settle(a, b);
        Assert.Empty(driver.Events);
    }

    [Fact]
    public void A_consumer_that_keeps_its_partitions_is_removed_for_its_poll_interval()
    {
        ConsumerClient a = new(driver, "a") { RebalanceTimeoutMs = 7_000 },
            b = new(driver, "b");
        ConsumerClient.Settle(a);
        b.Beat();
        a.Beat();
        driver.Advance(7_000);
        AssertNames(Single(EventCatalog.MemberRemoved), "a", PollInterval, 7_000);
    }

    [Fact]
    public void A_silent_consumer_is_removed_for_the_session_timeout_of_the_broker()
    {
        new ConsumerClient(driver, "a").Beat();
        driver.Advance(45_000);
        AssertNames(Single(EventCatalog.MemberRemoved), "a", "group.consumer.session.timeout.ms", 45_000);
    }

    [Fact]
    public void A_consumer_that_returns_with_its_id_was_not_polled_in_time()
    {
        var a = new ConsumerClient(driver, "a");
        a.Beat();
        a.Leave();
        driver.Events.Clear();
        new ConsumerClient(driver, "b").Beat();
        Assert.DoesNotContain(driver.Events, static each => each.Fields.ContainsKey(EventField.Setting));
        driver.Events.Clear();
        a.Beat();
        AssertNames(Single(EventCatalog.MemberJoined), "a", PollInterval, 60_000);
        AssertNames(Single(EventCatalog.RebalanceStarted), "a", PollInterval, 60_000);
    }

    [Fact]
    public void A_static_consumer_restarts_without_a_rebalance()
    {
        var before = new ConsumerClient(driver, "a", "i");
        ConsumerClient.Settle(before);
        driver.Events.Clear();
        before.Leave(-2);
        new ConsumerClient(driver, "b", "i").Beat();
        Assert.Equal(["member-left", "member-joined"], Kinds);
        Assert.All(driver.Events, static each => Assert.Equal("i", each.Fields[EventField.Instance]));
    }

    [Fact]
    public void New_partitions_begin_a_rebalance_without_a_member()
    {
        var a = new ConsumerClient(driver, "a");
        ConsumerClient.Settle(a);
        driver.Events.Clear();
        driver.Change(driver.Cluster.SetTopic("in", 6));
        a.Beat();
        Assert.Equal(
            "Group g began a rebalance: its topics or their partitions have changed",
            Single(EventCatalog.RebalanceStarted).ToString()
        );
    }

    [Fact]
    public void A_migration_is_reported_in_both_directions()
    {
        var old = new ClassicClient(driver);
        for (int i = 0; i < 10; i++)
        {
            old.Step();
            driver.Advance(2_000);
        }

        var modern = new ConsumerClient(driver, "modern");
        modern.Beat();
        modern.Leave();
        Assert.Equal(
            ["consumer", "classic"],
            driver
                .Events.Where(static each => each.Kind == EventCatalog.GroupMigrated)
                .Select(static each => each.Fields[EventField.Protocol])
        );
    }

    [Fact]
    public void A_refused_heartbeat_reports_nothing_of_what_it_has_drafted()
    {
        var old = new ClassicClient(driver);
        for (int i = 0; i < 10; i++)
        {
            old.Step();
            driver.Advance(2_000);
        }

        driver.Events.Clear();
        Assert.Equal(ErrorCode.InvalidRegularExpression, new ConsumerClient(driver, "modern") { Regex = "(" }.Beat());
        Assert.Empty(driver.Events);
    }

    [Fact]
    public void Members_of_a_share_group_join_and_are_removed()
    {
        new ShareClient(driver).Settle("a", "in");
        // The second rebalance follows when the partitions have their states.
        Assert.Equal(["member-joined", "rebalance-started", "rebalance-completed", "rebalance-started", "rebalance-completed"], Kinds);
        driver.Advance(45_000);
        AssertNames(Single(EventCatalog.MemberRemoved), "a", "group.share.session.timeout.ms", 45_000);
    }

    [Fact]
    public void The_rebalance_of_a_share_group_lasts_until_its_assignment_and_names_a_member_that_returns()
    {
        var share = new ShareClient(driver);
        share.Settle("a", "in");
        share.Settle("b", "in");
        share.Heartbeat("b", -1);
        driver.Advance(700);
        driver.Events.Clear();
        share.Settle("b", "in");
        Assert.EndsWith($"({PollInterval})", Single(EventCatalog.MemberJoined).ToString(), StringComparison.Ordinal);
        Assert.Equal("700", Single(EventCatalog.RebalanceCompleted).Fields[EventField.DurationMs]);
    }

    [Fact]
    public void Members_of_a_streams_group_join_rebalance_and_leave()
    {
        var a = new StreamsClient(driver, "a");
        StreamsClient.Settle(a);
        a.Leave();
        Assert.Equal(["member-joined", "rebalance-started", "rebalance-completed", "member-left"], Kinds);
    }

    [Fact]
    public void A_topology_without_its_source_topic_is_reported_once()
    {
        var a = new StreamsClient(driver, "a") { Topology = static () => StreamsClient.Counting(source: "missing") };
        a.Beat();
        a.Beat();
        Occurrence refused = Single(EventCatalog.TopologyRefused);
        Assert.Equal("MISSING_SOURCE_TOPICS", refused.Fields[EventField.Error]);
        Assert.Contains("missing", refused.Fields[EventField.Reason], StringComparison.Ordinal);
    }

    [Fact]
    public void Expired_offsets_are_counted_and_take_their_group_along()
    {
        classic.Commit(1, partition: 0);
        classic.Commit(1, partition: 1);
        driver.Advance(8L * 24 * 3600 * 1000);
        Assert.Equal(["offsets-expired", "group-deleted"], Kinds);
        Assert.Equal("2", driver.Events[0].Fields[EventField.Offsets]);
    }

    [Fact]
    public void Deleted_offsets_are_reported_with_the_reason()
    {
        classic.Commit(1, partition: 0);
        classic.Commit(1, partition: 1);
        classic.DeleteOffset();
        driver.Change(driver.Cluster.DeleteTopic("in"));
        Assert.Equal(
            [GroupEvents.OnRequest, "their topic was deleted"],
            driver.Events.Select(static each => each.Fields[EventField.Reason])
        );
    }

    private static void AssertNames(Occurrence occurrence, string member, string setting, int limit) =>
        Assert.Equal(
            (member, setting, $"{limit}"),
            (occurrence.Fields[EventField.Member], occurrence.Fields[EventField.Setting], occurrence.Fields[EventField.Limit])
        );

    private Occurrence Single(EventKind kind) => Assert.Single(driver.Events, each => each.Kind == kind);
}
