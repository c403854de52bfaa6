using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using static Moldau.Coordinators.Tests.Groups.Streams.StreamsShards;

namespace Moldau.Coordinators.Tests.Groups.Streams;

/// <summary>Tests how a streams group follows its topology and the topics in it.</summary>
public sealed class StreamsTopologyTests
{
    private readonly ShardDriver driver = NewShard();
    private readonly StreamsClient a,
        b;

    public StreamsTopologyTests() => (a, b) = (new StreamsClient(driver, "a"), new StreamsClient(driver, "b"));

    [Fact]
    public void Missing_source_topics_are_reported_until_they_exist()
    {
        a.Topology = static () => StreamsClient.Counting(source: "later");
        a.Beat();
        Assert.Equal(("", MissingSourceTopics), (a.Active, Assert.Single(a.Statuses)));
        Assert.Equal("g:streams:NotReady", Listed(driver));
        driver.Change(driver.Cluster.SetTopic("later", 4));
        driver.Advance(5_000);
        a.Beat();
        Assert.Equal("0_0,0_1,0_2,0_3", a.Active);
    }

    [Fact]
    public void Missing_internal_topics_are_to_be_created()
    {
        driver.Change(driver.Cluster.DeleteTopic("app-count-changelog"));
        a.Beat();
        Assert.Equal(MissingInternalTopics, Assert.Single(a.Statuses));
        CreateTopicsRequest.CreatableTopic missing = Assert.Single(a.Answer!.MissingTopics);
        Assert.Equal(("app-count-changelog", 4, -1), (missing.Name, missing.NumPartitions, missing.ReplicationFactor));
    }

    [Fact]
    public void Tasks_follow_the_partitions_of_the_source_topic()
    {
        a.Beat();
        driver.Advance(5_000);
        driver.Change(driver.Cluster.SetTopic("in", 6));
        a.Beat();
        Assert.Equal("g:streams:NotReady", Listed(driver));
        driver.Change(driver.Cluster.SetTopic("app-count-changelog", 6));
        driver.Advance(5_000);
        StreamsClient.Settle(a);
        Assert.Equal(6, a.Owned.Count);
    }

    [Fact]
    public void Another_topology_is_refused_and_an_older_one_reported()
    {
        a.Topology = static () => StreamsClient.Counting(epoch: 1);
        a.Beat();
        b.Topology = static () => StreamsClient.Counting(epoch: 1, source: "other");
        Assert.Equal(ErrorCode.InvalidRequest, b.Beat());
        b.Topology = static () => StreamsClient.Counting(epoch: 0, source: "other");
        Assert.Equal(ErrorCode.None, b.Beat());
        Assert.Contains(StaleTopology, b.Statuses);
    }

    [Fact]
    public void A_group_is_described_with_its_topology_and_tasks()
    {
        StreamsClient.Settle(a, b);
        StreamsGroupDescribeResponse.DescribedGroup described = Describe("g");
        Assert.Equal(
            (ErrorCode.None, "Stable", a.Epoch, a.Epoch, "sticky"),
            ((ErrorCode)described.ErrorCode, described.GroupState, described.GroupEpoch, described.AssignmentEpoch, described.AssignorName)
        );
        StreamsGroupDescribeResponse.Subtopology subtopology = Assert.Single(described.Topology!.Subtopologies!);
        Assert.Equal(("in", 4), (Assert.Single(subtopology.SourceTopics), Assert.Single(subtopology.StateChangelogTopics).Partitions));
        Assert.Equal(["a", "b"], described.Members.Select(static member => member.MemberId));
        Assert.All(described.Members, static member =>
        {
            Assert.Equal(2, Assert.Single(member.Assignment.ActiveTasks).Partitions.Count);
            Assert.Equal(2, Assert.Single(member.TargetAssignment.ActiveTasks).Partitions.Count);
        });
        Assert.Equal(ErrorCode.GroupIdNotFound, (ErrorCode)Describe("none").ErrorCode);
    }

    private StreamsGroupDescribeResponse.DescribedGroup Describe(string groupId)
    {
        ReplyToken token = driver.Ask((shard, now, token) => shard.Streams.StreamsGroupDescribe(now, [groupId], token));
        return Assert.Single(driver.Answer<List<StreamsGroupDescribeResponse.DescribedGroup>>(token));
    }
}
