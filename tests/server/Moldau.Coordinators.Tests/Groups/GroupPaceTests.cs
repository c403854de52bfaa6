using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Runtime;
using Moldau.Coordinators.Tests.Groups.Consumer;
using Moldau.Coordinators.Tests.Groups.Share;
using Moldau.Coordinators.Tests.Groups.Streams;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Groups;

/// <summary>Tests the intervals that members are told, and the pauses between assignments.</summary>
public sealed class GroupPaceTests
{
    private const int Waiting = 100,
        Resting = 500,
        Longest = 5_000;

    private const string Changelog = "app-count-changelog";

    [Theory]
    [InlineData(5_000, false, 100, Waiting, Resting)]
    [InlineData(5_000, true, 100, Waiting, 5_000)]
    [InlineData(7_000, true, 100, Waiting, 7_000)]
    [InlineData(50, true, 100, 50, 50)]
    [InlineData(5_000, false, 20, 20, Resting)]
    [InlineData(5_000, false, int.MaxValue, Longest, Longest)]
    public void Consumers_get_a_short_interval_while_a_partition_moves(int intervalMs, bool isSet, int rebalanceMs, int moving, int settled)
    {
        ShardDriver driver = Start(
            new GroupPace
            {
                HeartbeatIntervalMs = intervalMs,
                IsHeartbeatIntervalSet = isSet,
                RebalanceIntervalMs = rebalanceMs,
            }
        );
        ConsumerClient a = new(driver, "a"),
            b = new(driver, "b");
        Assert.Equal((settled, 4), Beat(a));
        Assert.Equal((moving, 0), Beat(b));
        Assert.Equal((moving, 2), Beat(a));
        Assert.Equal((moving, 0), Beat(b));
        Assert.Equal((settled, 2), Beat(a));
        Assert.Equal((settled, 2), Beat(b));
    }

    [Fact]
    public void Streams_members_get_a_short_interval_while_a_task_moves()
    {
        ShardDriver driver = Start();
        StreamsClient a = new(driver, "a"),
            b = new(driver, "b");
        Assert.Equal((Resting, 4), Beat(a));
        Assert.Equal((Waiting, 0), Beat(b));
        Assert.Equal((Waiting, 2), Beat(a));
        Assert.Equal((Resting, 2), Beat(a));
        Assert.Equal((Resting, 2), Beat(b));
    }

    [Fact]
    public void Share_members_get_a_short_interval_until_their_partitions_have_a_state()
    {
        ShardDriver driver = Start();
        var group = new ShareClient(driver);
        driver.ComputesAtOnce = false;
        Assert.Equal((Waiting, ""), Told(group.Heartbeat("a", 0, "in")));
        Assert.Equal((Waiting, "unchanged"), Told(group.Heartbeat("a", 2)));
        driver.Compute();
        Assert.Equal((Resting, "0 1 2 3"), Told(group.Heartbeat("a", 2)));
        Assert.Equal((Resting, "2 3"), Told(group.Heartbeat("b", 0, "in")));
    }

    [Fact]
    public void Waiting_members_write_no_records()
    {
        ShardDriver driver = Start();
        ConsumerClient consumer = new(driver, "b");
        StreamsClient thread = new(driver, "b", groupId: "app");
        Beat(new ConsumerClient(driver, "a"));
        Beat(new StreamsClient(driver, "a", groupId: "app"));
        BeatBoth(2);
        int records = driver.Log.Count;
        BeatBoth(10);
        Assert.Equal(records, driver.Log.Count);

        void BeatBoth(int times)
        {
            for (int i = 0; i < times; i++)
                Assert.Equal(((Waiting, 0), (Waiting, 0)), (Beat(consumer), Beat(thread)));
        }
    }

    [Fact]
    public void A_member_gets_a_short_interval_while_the_topics_of_a_regular_expression_are_matched()
    {
        ShardDriver driver = Start();
        driver.ComputesAtOnce = false;
        new ConsumerClient(driver, "a") { Topics = [], Regex = "i." }.Send();
        Assert.Equal((Waiting, 0), Beat(new ConsumerClient(driver, "b") { Topics = [], Regex = "i." }));
    }

    [Fact]
    public void Members_return_when_an_assignment_interval_that_is_set_ends()
    {
        ShardDriver driver = Start(Paces.SecondBetweenAssignments);
        var shares = new ShareClient(driver);
        Beat(new ConsumerClient(driver, "a", groupId: "consumers"));
        Beat(new StreamsClient(driver, "a", groupId: "app"));
        shares.Heartbeat("a", 0, "in");
        ConsumerClient consumer = new(driver, "b", groupId: "consumers");
        StreamsClient thread = new(driver, "b", groupId: "app");
        driver.Advance(200);
        Assert.Equal([800, 800, 800], Intervals());
        driver.Advance(799);
        Assert.Equal([Waiting, Waiting, Waiting], Intervals());

        int[] Intervals() => [Beat(consumer).IntervalMs, Beat(thread).IntervalMs, shares.Heartbeat("a", 2).HeartbeatIntervalMs];
    }

    [Theory]
    [InlineData(10_000, 200)]
    [InlineData(60_000, 1_000)]
    public void The_pause_after_an_assignment_grows_with_its_size_up_to_the_default(int partitions, int pauseMs)
    {
        ShardDriver driver = Start(partitions: partitions);
        ConsumerClient b = new(driver, "b");
        Beat(new ConsumerClient(driver, "a"));
        Assert.Equal(pauseMs, Beat(b).IntervalMs);
        AssertPause(driver, pauseMs, () => Beat(b));
    }

    [Fact]
    public void The_pause_after_an_assignment_of_tasks_grows_with_its_size()
    {
        ShardDriver driver = Start(partitions: 2_000);
        StreamsClient b = new(driver, "b");
        Beat(new StreamsClient(driver, "a"));
        AssertPause(driver, 200, () => Beat(b));
    }

    [Fact]
    public void The_pause_after_an_assignment_of_a_share_group_grows_with_its_size()
    {
        ShardDriver driver = Start(partitions: 10_000);
        var group = new ShareClient(driver);
        group.Settle("a", "in");
        Assert.Equal((200, ""), Told(group.Heartbeat("b", 0, "in")));
        driver.Advance(200);
        Assert.NotEmpty(group.Heartbeat("b", 0, "in").Assignment!.TopicPartitions);
    }

    [Theory]
    [InlineData(250, Waiting, Resting)]
    [InlineData(251, 2 * Waiting, 2 * Resting)]
    [InlineData(1_000, 4 * Waiting, 4 * Resting)]
    [InlineData(3_000, 12 * Waiting, Longest)]
    [InlineData(100_000, Longest, Longest)]
    public void Intervals_grow_with_the_members_of_the_shard(int count, int waiting, int resting)
    {
        var members = new MemberCensus(new UndoLog());
        members.Add(count);
        var pace = new GroupPace();
        Assert.Equal((waiting, resting), (pace.NextHeartbeatMs(members, 0), pace.NextHeartbeatMs(members, null)));
    }

    [Fact]
    public void Members_of_all_groups_of_a_shard_count_for_its_load()
    {
        ShardDriver driver = Start();
        var shares = new ShareClient(driver);
        shares.Settle("a", "in");
        StreamsClient thread = new(driver, "a", groupId: "app");
        Beat(thread);
        ConsumerClient[] consumers = [.. Enumerable.Range(0, 249).Select(i => new ConsumerClient(driver, "a", groupId: $"group-{i}"))];
        Assert.All(consumers[..^1], consumer => Assert.Equal(Resting, Beat(consumer).IntervalMs));
        Assert.Equal(2 * Resting, Beat(consumers[^1]).IntervalMs);
        Assert.Equal(2 * Resting, Beat(thread).IntervalMs);
        Assert.Equal(2 * Resting, shares.Heartbeat("a", shares.Group.Epoch).HeartbeatIntervalMs);

        consumers[0].Driver = driver.Reload();
        Assert.Equal(2 * Resting, Beat(consumers[0]).IntervalMs);
        thread.Leave();
        Assert.Equal(Resting, Beat(consumers[1]).IntervalMs);
    }

    // Kafka Streams ends when they are missing for two intervals.
    [Fact]
    public void A_streams_member_gets_the_longest_interval_while_source_topics_are_missing()
    {
        ShardDriver driver = Start(Paces.SecondBetweenAssignments);
        StreamsClient a = new(driver, "a");
        Assert.Equal((Resting, 4), Beat(a));
        driver.Change(driver.Cluster.DeleteTopic("in"));
        Assert.Equal(Longest, Beat(a).IntervalMs);
        Assert.Equal(Longest, Beat(new StreamsClient(driver, "b")).IntervalMs);
    }

    // Kafka Streams logs a warning for each response with a status.
    [Fact]
    public void A_streams_member_with_a_stale_topology_rests_for_the_longest_interval()
    {
        ShardDriver driver = Start();
        StreamsClient current = new(driver, "a") { Topology = static () => StreamsClient.Counting(epoch: 1) },
            stale = new(driver, "b");
        Beat(current);
        Assert.Equal(Waiting, Beat(stale).IntervalMs);
        StreamsClient.Settle(current, stale);
        Assert.Equal((Resting, Longest), (Beat(current).IntervalMs, Beat(stale).IntervalMs));
    }

    [Fact]
    public void A_streams_member_asks_for_internal_topics_often_only_after_a_join()
    {
        ShardDriver driver = Start();
        driver.Cluster.DeleteTopic(Changelog);
        StreamsClient a = new(driver, "a");
        Assert.Equal(Resting, Beat(a).IntervalMs);
        Assert.Equal(2 * Longest, a.Answer!.CreationPauseMs);
        driver.Advance(Longest - 1);
        Assert.Equal(Resting, Beat(a).IntervalMs);
        driver.Advance(1);
        Assert.Equal(Longest, Beat(a).IntervalMs);
        driver.Advance(-2 * Longest);
        Assert.Equal(Longest, Beat(a).IntervalMs);
    }

    [Fact]
    public void The_members_of_a_new_streams_group_return_when_it_stops_waiting_for_more()
    {
        var driver = new ShardDriver();
        driver.Cluster.SetTopic("in", 4);
        StreamsClient a = new(driver, "a");
        Assert.Equal((3_000, 0), Beat(a));
        driver.Change(driver.Cluster.SetTopic(Changelog, 4));
        driver.Advance(1_000);
        Assert.Equal((2_000, 0), Beat(a));
        driver.Advance(2_000);
        Assert.Equal((Resting, 4), Beat(a));
    }

    private static ShardDriver Start(GroupPace? pace = null, int partitions = 4)
    {
        var driver = new ShardDriver(Paces.Config(pace ?? new GroupPace()));
        driver.Cluster.SetTopic("in", partitions);
        driver.Cluster.SetTopic(Changelog, partitions);
        return driver;
    }

    private static void AssertPause(ShardDriver driver, int pauseMs, Action beat)
    {
        driver.Advance(pauseMs - 1);
        beat();
        Assert.Equal("Assigning", driver.Shard.Directory.Find("g")!.State);
        driver.Advance(1);
        beat();
        Assert.Equal("Reconciling", driver.Shard.Directory.Find("g")!.State);
    }

    private static (int IntervalMs, int Partitions) Beat(ConsumerClient member)
    {
        var response = member.Driver.Answer<ConsumerGroupHeartbeatResponse>(member.Send());
        Assert.Equal(ErrorCode.None, member.Follow(response));
        return (response.HeartbeatIntervalMs, member.Owned.Count);
    }

    private static (int IntervalMs, int Tasks) Beat(StreamsClient member)
    {
        Assert.Equal(ErrorCode.None, member.Beat());
        return (member.Answer!.Response.HeartbeatIntervalMs, member.Owned.Count);
    }

    private static (int IntervalMs, string Partitions) Told(ShareGroupHeartbeatResponse response) =>
        (response.HeartbeatIntervalMs, ShareClient.Text(response));
}
