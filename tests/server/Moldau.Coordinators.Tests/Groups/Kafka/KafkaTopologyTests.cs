using Moldau.Coordinators.Groups.Streams;
using Moldau.Coordinators.Runtime;
using Moldau.Coordinators.Tests.Groups.Assignment;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Groups.Kafka;

/// <summary>Checks the sizes of internal topics for generated topologies of 1 to 40 subtopologies.</summary>
public sealed class KafkaTopologyTests
{
    private static readonly FixedTopic[] Sources =
    [
        .. Enumerable.Range(1, 9).Select(size => new FixedTopic($"in{size}", new Uuid(0, size), size)),
    ];

    [Fact]
    [Trait("category", "full")]
    public void Internal_topics_get_the_sizes_that_Kafka_gives_them()
    {
        StreamsGroupTopologyValue[] topologies = [.. Generate(2000)];
        string existing = string.Join(' ', Sources.Select(topic => $"{topic.Name}:{topic.PartitionCount}"));
        IEnumerable<string> lines = topologies.Select(topology =>
            $"{Convert.ToBase64String(CoordinatorRecordCodec.EncodeValue(StreamsRecords.Topology("g", topology))!)} {existing}\n"
        );
        string[] kafka = KafkaProgram.Run("KafkaTopologies.java", string.Concat(lines)).Split('\n')[..^1];
        Assert.Equal(topologies.Length, kafka.Length);
        Assert.InRange(kafka.Count(sizes => sizes == "refused"), 0, topologies.Length / 4);
        foreach ((StreamsGroupTopologyValue topology, string sizes) in topologies.Zip(kafka).Where(pair => pair.Second != "refused"))
        {
            IEnumerable<InternalTopic> ours = TopologyCheck.Run(topology, new FixedCluster(Sources)).MissingTopics;
            Assert.Equal(sizes, string.Join(' ', ours.Select(topic => $"{topic.Name}:{topic.Partitions}").Order(StringComparer.Ordinal)));
        }
    }

    [Fact]
    public void Topics_that_were_sized_in_any_other_order_are_accepted()
    {
        var random = new Random(2);
        int accepted = 0;
        foreach (StreamsGroupTopologyValue topology in Generate(400))
        {
            string[] ids = [.. topology.Subtopologies.Select(part => part.SubtopologyId)];
            random.Shuffle(ids);
            CheckedTopology created = TopologyCheck.Run(topology, new FixedCluster(Sources));
            if (created.Status != TopologyStatus.MissingInternalTopics)
                continue;
            foreach ((StreamsGroupTopologyValue.Subtopology part, string id) in topology.Subtopologies.Zip(ids))
                part.SubtopologyId = id;
            var cluster = new FixedCluster([
                .. Sources,
                .. created.MissingTopics.Select(topic => new FixedTopic(topic.Name, Uuid.Zero, topic.Partitions)),
            ]);
            Assert.Equal(TopologyStatus.Ready, TopologyCheck.Run(topology, cluster).Status);
            accepted++;
        }

        Assert.InRange(accepted, 300, 400);
    }

    private static IEnumerable<StreamsGroupTopologyValue> Generate(int count)
    {
        var random = new Random(1);
        return Enumerable.Range(0, count).Select(index => Next(random, 1 + index % 40));
    }

    // Records flow from earlier subtopologies to later ones. Their ids, and their order in the request, are independent of that.
    private static StreamsGroupTopologyValue Next(Random random, int count)
    {
        int[] ids = [.. Enumerable.Range(0, count)];
        random.Shuffle(ids);
        StreamsGroupTopologyValue.Subtopology[] parts =
        [
            .. ids.Select(id => new StreamsGroupTopologyValue.Subtopology { SubtopologyId = $"{id}" }),
        ];
        int fixedSize = random.Next(2) * random.Next(1, 10);
        for (int i = 0; i < count; i++)
        {
            StreamsGroupTopologyValue.Subtopology part = parts[i];
            int repartitions = i == 0 ? 0 : random.Next(4);
            bool hasSource = repartitions == 0 || random.Next(3) == 0,
                joinsSource = hasSource && random.Next(2) == 0;
            if (hasSource)
                part.SourceTopics.Add(Sources[random.Next(Sources.Length)].Name);
            for (int r = 0; r < repartitions; r++)
            {
                string name = $"r{i}-{r}";
                int size = joinsSource || random.Next(6) > 0 ? 0 : fixedSize + random.Next(30) / 29;
                part.RepartitionSourceTopics.Add(new() { Name = name, Partitions = size });
                foreach (int writer in Enumerable.Range(0, random.Next(1, 3)).Select(_ => random.Next(i)).Distinct())
                    parts[writer].RepartitionSinkTopics.Add(name);
            }

            if (random.Next(2) == 0)
                part.StateChangelogTopics.Add(new() { Name = $"log{i}" });
            if (repartitions > 0 && random.Next(2) == 0)
                part.CopartitionGroups.Add(
                    new()
                    {
                        SourceTopics = joinsSource ? [0] : [],
                        RepartitionSourceTopics = [.. Enumerable.Range(0, random.Next(1, repartitions + 1)).Select(index => (short)index)],
                    }
                );
        }

        random.Shuffle(parts);
        return new() { Subtopologies = [.. parts] };
    }
}
