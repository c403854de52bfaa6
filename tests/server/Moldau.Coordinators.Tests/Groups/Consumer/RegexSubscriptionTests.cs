using Moldau.Coordinators.Groups.Consumer;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Groups.Consumer;

public sealed class RegexSubscriptionTests
{
    private readonly ShardDriver driver = new();
    private readonly ConsumerClient a,
        b;

    public RegexSubscriptionTests()
    {
        driver.Cluster.SetTopic("in-1", 1);
        driver.Cluster.SetTopic("in-2", 1);
        driver.Cluster.SetTopic("out", 1);
        a = new ConsumerClient(driver, "a") { Topics = null, Regex = "in-.*" };
        b = new ConsumerClient(driver, "b") { Topics = null, Regex = "in-.*" };
    }

    [Fact]
    public void An_invalid_expression_is_refused()
    {
        a.Regex = "in-(";
        ConsumerGroupHeartbeatResponse response = driver.Answer<ConsumerGroupHeartbeatResponse>(a.Send());
        Assert.Equal(ErrorCode.InvalidRegularExpression, (ErrorCode)response.ErrorCode);
        Assert.Contains("in-(", response.ErrorMessage, StringComparison.Ordinal);
        Assert.Empty(driver.Log);
    }

    [Fact]
    public void The_first_heartbeat_returns_the_matching_topics()
    {
        a.Beat();
        Assert.Equal(["in-1", "in-2"], Topics(a));
        Assert.Equal(driver.Durable(), driver.Reload().Durable());
    }

    [Fact]
    public void New_topics_are_matched_after_a_while()
    {
        a.Beat();
        driver.Advance(9_999);
        driver.Change(driver.Cluster.SetTopic("in-3", 1));
        a.Beat();
        Assert.Equal(2, a.Owned.Count);
        driver.Advance(1);
        a.Beat();
        Assert.Equal(["in-1", "in-2", "in-3"], Topics(a));
    }

    [Fact]
    public void Topics_that_the_member_may_not_describe_are_left_out()
    {
        a.Hidden = ["in-2"];
        a.Beat();
        Assert.Equal(["in-1"], Topics(a));
        a.Hidden = [];
        driver.Advance(10_000);
        a.Beat();
        Assert.Equal(["in-1"], Topics(a));
        driver.Change(new ClusterChange([], [], true, false));
        a.Beat();
        Assert.Equal(["in-1", "in-2"], Topics(a));
    }

    [Fact]
    public void Topics_are_matched_again_from_time_to_time()
    {
        a.Beat();
        a.Hidden = ["in-2"];
        for (int i = 0; i < 59; i++)
        {
            driver.Advance(10_000);
            a.Beat();
        }

        Assert.Equal(2, a.Owned.Count);
        driver.Advance(10_000);
        a.Beat();
        Assert.Equal(["in-1"], Topics(a));
    }

    [Fact]
    public void An_expression_is_forgotten_with_its_last_member()
    {
        ConsumerClient.Settle(a, b);
        a.Regex = "out";
        a.Beat(isComplete: true);
        driver.Advance(5_000);
        ConsumerClient.Settle(a, b);
        Assert.Equal(["out"], Topics(a));
        Assert.Contains("out: {", driver.Durable(), StringComparison.Ordinal);
        a.Leave();
        Assert.DoesNotContain("out: {", driver.Durable(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_loaded_group_keeps_its_topics_until_its_members_are_known()
    {
        ConsumerClient.Settle(a, b);
        ShardDriver loaded = driver.Reload();
        (a.Driver, b.Driver) = (loaded, loaded);
        loaded.Advance(40_000);
        loaded.Change(new ClusterChange([], [], true, false));
        ConsumerClient.Settle(a, b);
        Assert.Equal(2, a.Owned.Count + b.Owned.Count);
    }

    [Fact]
    public void Members_keep_their_topics_if_the_matched_ones_do_not_fit_into_a_batch()
    {
        a.Beat();
        driver.Change(driver.Cluster.SetTopic("in-3", 1));
        driver.Advance(10_000);
        driver.ComputesAtOnce = false;
        ReplyToken heartbeat = a.Send();
        driver.NextAppend = ErrorCode.MessageTooLarge;
        driver.Compute();
        Assert.Equal(ErrorCode.None, (ErrorCode)driver.Answer<ConsumerGroupHeartbeatResponse>(heartbeat).ErrorCode);
        driver.ComputesAtOnce = true;
        driver.Advance(9_999);
        a.Beat();
        Assert.Equal(["in-1", "in-2"], Topics(a));
        driver.Advance(1);
        a.Beat();
        Assert.Equal(["in-1", "in-2", "in-3"], Topics(a));
    }

    [Fact]
    public void Members_with_the_same_subscription_share_the_set_of_topics()
    {
        a.Beat();
        var group = (ConsumerGroup)driver.Shard.Directory.Find("g")!;
        IReadOnlySet<string> topics = group.SubscribedTopics;
        b.Beat();
        a.Beat();
        Assert.Same(topics, group.SubscribedTopics);
    }

    [Fact]
    public void A_member_may_subscribe_to_names_and_an_expression()
    {
        a.Topics = ["out"];
        a.Beat();
        Assert.Equal(["in-1", "in-2", "out"], Topics(a));
    }

    private IEnumerable<string> Topics(ConsumerClient client) =>
        client.Owned.Select(partition => driver.Cluster.Cluster.Find(partition.TopicId)!.Name).Order(StringComparer.Ordinal);
}
