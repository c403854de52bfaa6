using Moldau.Coordinators.Groups.Streams;
using Moldau.Coordinators.Tests.Groups.Assignment;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Groups.Streams;

public sealed class TopologyCheckTests
{
    [Fact]
    public void A_topology_is_ready_when_its_internal_topics_exist()
    {
        StreamsGroupTopologyValue topology = Topology(Part("0", ["in"], changelogs: ["log"]));
        CheckedTopology missing = TopologyCheck.Run(topology, Cluster("in:4"));
        Assert.Equal(TopologyStatus.MissingInternalTopics, missing.Status);
        Assert.Equal("Internal topics are missing: log", missing.Detail);
        Assert.Equal("log:4", Text(missing.MissingTopics));
        Assert.Equal([new SubtopologyTasks("0", 4, IsStateful: true)], missing.Subtopologies);

        CheckedTopology ready = TopologyCheck.Run(topology, Cluster("in:4 log:4"));
        Assert.Equal(TopologyStatus.Ready, ready.Status);
        Assert.Null(ready.Detail);
        Assert.Empty(ready.MissingTopics);
        Assert.Equal("log:4", Text(ready.InternalTopics));
        Assert.Equal(["in", "log"], TopologyCheck.TopicsOf(topology));
    }

    [Fact]
    public void Missing_source_topics_are_named() =>
        AssertProblem(
            Topology(Part("0", ["d", "a", "in"]), Part("1", ["c", "b"])),
            "in:1",
            TopologyStatus.MissingSourceTopics,
            "Source topics a, b, c and 1 more are missing"
        );

    [Fact]
    public void Repartition_topics_get_the_partitions_of_the_largest_topic_that_is_written_to_them()
    {
        StreamsGroupTopologyValue topology = Topology(
            Part("0", [], repartition: ["second"], changelogs: ["log"]),
            Part("1", [], repartition: ["first"], sinks: ["second"]),
            Part("2", ["small", "large"], sinks: ["first"])
        );
        CheckedTopology result = TopologyCheck.Run(topology, Cluster("small:2 large:6"));
        Assert.Equal("first:6 log:6 second:6", Text(result.MissingTopics));
        Assert.Equal([6, 6, 6], result.Subtopologies.Select(subtopology => subtopology.Tasks));
    }

    [Fact]
    public void A_number_that_the_application_sets_is_used()
    {
        StreamsGroupTopologyValue topology = Topology(
            Part("0", ["in"], sinks: ["again"]),
            Part("1", [], repartition: ["again:3"], changelogs: ["log"])
        );
        Assert.Equal("again:3 log:3", Text(TopologyCheck.Run(topology, Cluster("in:4")).MissingTopics));
    }

    [Fact]
    public void Copartitioned_topics_get_the_same_number()
    {
        StreamsGroupTopologyValue topology = Topology(
            Part("0", ["in"], sinks: ["again"]),
            Part("1", ["other"], repartition: ["again"], joined: true),
            Part("2", ["in"], sinks: ["x", "y"]),
            Part("3", [], repartition: ["x:5", "y"], joined: true)
        );
        CheckedTopology result = TopologyCheck.Run(topology, Cluster("in:4 other:2"));
        Assert.Equal("again:2 x:5 y:5", Text(result.MissingTopics));
        Assert.Equal([4, 2, 4, 5], result.Subtopologies.Select(subtopology => subtopology.Tasks));
    }

    // A table has 16 buckets for up to 12 entries. "10" is in the last of them, and "11" in the first: behind "0", until the table grows.
    [Theory]
    [InlineData(11, "2", "10", 2)]
    [InlineData(12, "2", "11", 3)]
    [InlineData(12, "0", "11", 2)]
    [InlineData(13, "0", "11", 3)]
    [InlineData(30, "0", "25", 3)]
    public void The_first_writer_in_the_order_of_a_Java_map_decides(int count, string small, string large, int partitions)
    {
        StreamsGroupTopologyValue topology = Topology([
            .. Enumerable
                .Range(0, count)
                .Select(index => $"{index}")
                .Select(id =>
                    id == "1"
                        ? Part(id, [], repartition: ["r"])
                        : Part(id, [id == large ? "large" : "small"], sinks: id == small || id == large ? ["r"] : [])
                ),
        ]);
        Assert.Equal($"r:{partitions}", Text(TopologyCheck.Run(topology, Cluster("small:2 large:3")).MissingTopics));
    }

    [Theory]
    [InlineData("in:4", "f:7 log:7 x:7 y:7")]
    // The classic protocol, and earlier releases, look at the fixed topics of the group only.
    [InlineData("in:4 f:7 x:4 y:4 log:4", "f:7 log:4 x:4 y:4")]
    [InlineData("in:4 x:4", "f:7 log:4 x:4 y:4")]
    [InlineData("in:4 log:4", "f:7 log:4 x:4 y:4")]
    // Topics that do not fit together, or not to the source.
    [InlineData("in:4 x:4 y:7", "")]
    [InlineData("in:4 x:4 y:4 log:7", "")]
    [InlineData("in:4 x:3 y:3 log:3", "")]
    public void Any_fixed_topic_decides_for_joined_repartition_topics_unless_they_exist(string cluster, string sizes)
    {
        StreamsGroupTopologyValue topology = Topology(
            Part("0", ["in"], sinks: ["f", "x", "y"]),
            Part("1", [], repartition: ["f:7"]),
            Part("2", [], repartition: ["x", "y"], changelogs: ["log"], joined: true)
        );
        Assert.Equal(sizes, Text(TopologyCheck.Run(topology, Cluster(cluster)).InternalTopics));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(6)]
    public void Existing_topics_are_accepted_whichever_order_has_sized_them(int partitions)
    {
        StreamsGroupTopologyValue topology = Topology(
            Part("0", ["small"], repartition: ["first"], sinks: ["second"]),
            Part("1", ["large"], sinks: ["first"]),
            Part("2", [], repartition: ["second"], changelogs: ["log"])
        );
        CheckedTopology result = TopologyCheck.Run(topology, Cluster($"small:2 large:6 first:6 second:{partitions} log:{partitions}"));
        Assert.Equal(TopologyStatus.Ready, result.Status);
        Assert.Equal([6, 6, partitions], result.Subtopologies.Select(subtopology => subtopology.Tasks));
    }

    [Theory]
    [InlineData("a b", "", "a:2 b:3", "Topics that are joined need the same number of partitions, but have a: 2, b: 3")]
    [InlineData(
        "a",
        "r:3",
        "a:2",
        "Number of partitions [3] of repartition topic [r] doesn't match number of partitions [2] of the source topic"
    )]
    [InlineData("", "r:3 s:4", "a:1", "Topics that are joined need the same number of partitions, but have r: 3, s: 4")]
    public void Copartitioned_topics_with_different_numbers_are_refused(
        string sources,
        string repartition,
        string cluster,
        string detail
    ) =>
        AssertProblem(
            Topology(Part("0", Words(sources), Words(repartition), joined: true)),
            cluster,
            TopologyStatus.IncorrectlyPartitionedTopics,
            detail
        );

    [Fact]
    public void An_internal_topic_that_was_created_for_fewer_partitions_is_refused()
    {
        StreamsGroupTopologyValue topology = Topology(Part("0", ["in"], sinks: ["again"]), Part("1", [], repartition: ["again"]));
        string detail = "The internal topic again has 2 partitions and needs 4: reset the application";
        AssertProblem(topology, "in:4 again:2", TopologyStatus.IncorrectlyPartitionedTopics, detail);
    }

    [Fact]
    public void Topologies_that_can_never_work_are_invalid()
    {
        AssertInvalid("no subtopology writes to the repartition topics r", Part("0", ["in"], repartition: ["r"]));
        AssertInvalid("subtopology 0 has no source topics", Part("0", []));
        AssertInvalid(
            "the partitions of b, a depend on each other: set the number for one of them",
            Part("0", [], repartition: ["a"], sinks: ["b"]),
            Part("1", [], repartition: ["b"], sinks: ["a"])
        );
        StreamsGroupTopologyValue.Subtopology part = Part("0", ["in"]);
        part.CopartitionGroups.Add(new StreamsGroupTopologyValue.CopartitionGroup { SourceTopics = [1] });
        AssertInvalid("a copartition group of subtopology 0 names topics that it has not", part);
    }

    private static void AssertInvalid(string detail, params StreamsGroupTopologyValue.Subtopology[] parts) =>
        AssertProblem(Topology(parts), "in:1", TopologyStatus.Invalid, detail);

    private static void AssertProblem(StreamsGroupTopologyValue topology, string cluster, TopologyStatus status, string detail)
    {
        CheckedTopology result = TopologyCheck.Run(topology, Cluster(cluster));
        Assert.Equal((status, $"{detail}."), (result.Status, result.Detail));
        Assert.Empty(result.Subtopologies);
        Assert.Empty(result.MissingTopics);
    }

    private static StreamsGroupTopologyValue Topology(params StreamsGroupTopologyValue.Subtopology[] parts) =>
        new() { Subtopologies = [.. parts] };

    /// <summary>Returns a subtopology. Names of internal topics may have a number of partitions, such as <c>name:3</c>.</summary>
    private static StreamsGroupTopologyValue.Subtopology Part(
        string id,
        string[] sources,
        string[]? repartition = null,
        string[]? changelogs = null,
        string[]? sinks = null,
        bool joined = false
    )
    {
        StreamsGroupTopologyValue.Subtopology part = new()
        {
            SubtopologyId = id,
            SourceTopics = [.. sources],
            RepartitionSourceTopics = [.. (repartition ?? []).Select(Info)],
            StateChangelogTopics = [.. (changelogs ?? []).Select(Info)],
            RepartitionSinkTopics = [.. sinks ?? []],
        };
        if (joined)
        {
            part.CopartitionGroups.Add(
                new StreamsGroupTopologyValue.CopartitionGroup
                {
                    SourceTopics = [.. sources.Select((_, index) => (short)index)],
                    RepartitionSourceTopics = [.. part.RepartitionSourceTopics.Select((_, index) => (short)index)],
                }
            );
        }

        return part;
    }

    private static StreamsGroupTopologyValue.TopicInfo Info(string topic)
    {
        string[] parts = topic.Split(':');
        return new() { Name = parts[0], Partitions = parts.Length > 1 ? int.Parse(parts[1]) : 0 };
    }

    private static FixedCluster Cluster(string topics) =>
        new([
            .. Words(topics)
                .Select((topic, index) => new FixedTopic(topic.Split(':')[0], new Uuid(0, index), int.Parse(topic.Split(':')[1]))),
        ]);

    private static string[] Words(string text) => text.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private static string Text(IEnumerable<InternalTopic> topics) =>
        string.Join(' ', topics.OrderBy(topic => topic.Name, StringComparer.Ordinal).Select(topic => $"{topic.Name}:{topic.Partitions}"));
}
