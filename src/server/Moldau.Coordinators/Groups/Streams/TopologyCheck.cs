using Moldau.Coordinators.Runtime;
using Moldau.Encodings;
using Moldau.Protocol.Messages;
using CopartitionGroup = Moldau.Protocol.Messages.StreamsGroupTopologyValue.CopartitionGroup;
using Subtopology = Moldau.Protocol.Messages.StreamsGroupTopologyValue.Subtopology;
using TopicInfo = Moldau.Protocol.Messages.StreamsGroupTopologyValue.TopicInfo;

namespace Moldau.Coordinators.Groups.Streams;

/// <summary>
/// Compares the topology of an application (KIP-1071) with the topics of the cluster, and decides how many partitions its internal topics need.
/// Pure. As in Kafka 4.4, regular expressions for source topics are not resolved.
/// </summary>
/// <remarks>
/// New topics get the numbers that Kafka's coordinator gives them, so that an application can move between the two. Existing ones may have
/// others, if they fit together (<see cref="RepartitionSizes"/>).
/// </remarks>
internal sealed class TopologyCheck
{
    private const int NamesInDetail = 3;

    private readonly IClusterView cluster;
    private readonly Subtopology[] subtopologies;

    /// <summary>The subtopologies in the order in which Kafka decides for them: the first writer of a topic determines its size.</summary>
    private readonly Subtopology[] decidingOrder;

    private readonly TopicInfo[] repartitionTopics;
    private readonly TopicInfo[] changelogTopics;

    /// <summary>The partitions of internal topics, whether they exist or not.</summary>
    private readonly Dictionary<string, int> decided = [];

    /// <summary>The repartition topics whose partitions follow from topics that exist already.</summary>
    private readonly HashSet<string> adopted = [];

    private TopologyCheck(StreamsGroupTopologyValue topology, IClusterView cluster)
    {
        this.cluster = cluster;
        subtopologies = [.. topology.Subtopologies.OrderBy(subtopology => subtopology.SubtopologyId, StringComparer.Ordinal)];
        decidingOrder = JavaMapOrder.Of(topology.Subtopologies, subtopology => subtopology.SubtopologyId);
        repartitionTopics =
        [
            .. subtopologies.SelectMany(subtopology => subtopology.RepartitionSourceTopics).DistinctBy(topic => topic.Name),
        ];
        changelogTopics = [.. subtopologies.SelectMany(subtopology => subtopology.StateChangelogTopics).DistinctBy(topic => topic.Name)];
    }

    /// <summary>Checks a topology.</summary>
    public static CheckedTopology Run(StreamsGroupTopologyValue topology, IClusterView cluster)
    {
        CheckedTopology result = new TopologyCheck(topology, cluster).Check(adopts: false);
        return
            result.Status == TopologyStatus.IncorrectlyPartitionedTopics
            && new TopologyCheck(topology, cluster).Check(adopts: true)
                is { Status: TopologyStatus.Ready or TopologyStatus.MissingInternalTopics } accepted
            ? accepted
            : result;
    }

    /// <summary>Returns the ids of subtopologies by the topics that they read.</summary>
    public static ILookup<string, string> ReadersOf(StreamsGroupTopologyValue topology) =>
        topology
            .Subtopologies.SelectMany(subtopology => Sources(subtopology).Select(topic => (topic, subtopology.SubtopologyId)))
            .ToLookup(reader => reader.topic, reader => reader.SubtopologyId);

    /// <summary>Returns whether the application sets the number of a topic's partitions.</summary>
    public static bool IsFixed(TopicInfo topic) => topic.Partitions > 0;

    /// <summary>Returns the topics whose changes concern a group with the topology.</summary>
    public static IEnumerable<string> TopicsOf(StreamsGroupTopologyValue topology) =>
        topology
            .Subtopologies.SelectMany(subtopology =>
                Sources(subtopology).Concat(subtopology.StateChangelogTopics.Select(topic => topic.Name))
            )
            .Distinct();

    private CheckedTopology Check(bool adopts)
    {
        if ((FindMissingSources() ?? DecideRepartitionTopics() ?? FindInvalidCopartitionGroup()) is { } problem)
            return problem;
        if (adopts)
            AdoptExistingTopics();
        return ApplyCopartitionGroups() ?? DecideChangelogTopics() ?? CompareInternalTopics();
    }

    private CheckedTopology? FindMissingSources()
    {
        string[] missing =
        [
            .. subtopologies
                .SelectMany(subtopology => subtopology.SourceTopics)
                .Where(topic => cluster.Find(topic) is null)
                .Distinct()
                .Order(StringComparer.Ordinal),
        ];
        return missing.Length == 0 ? null : Problem(TopologyStatus.MissingSourceTopics, $"Source topics {Names(missing)} are missing");
    }

    /// <summary>
    /// Gives each repartition topic as many partitions as the application wants, or else as the largest topic has that is written to it.
    /// </summary>
    private CheckedTopology? DecideRepartitionTopics()
    {
        foreach (TopicInfo topic in repartitionTopics.Where(IsFixed))
            decided[topic.Name] = topic.Partitions;
        // Each round decides the topics that read from those of the rounds before.
        for (bool hasProgress = true; hasProgress; )
        {
            hasProgress = false;
            foreach (Subtopology writer in decidingOrder)
            {
                string[] open = [.. writer.RepartitionSinkTopics.Where(topic => !decided.ContainsKey(topic))];
                if (open.Length == 0 || LargestDecidedSource(writer) is not { } partitions)
                    continue;
                foreach (string topic in open)
                    decided[topic] = partitions;
                hasProgress = true;
            }
        }

        string[] circular =
        [
            .. decidingOrder.SelectMany(writer => writer.RepartitionSinkTopics).Where(topic => !decided.ContainsKey(topic)),
        ];
        if (circular.Length > 0)
            return Problem(
                TopologyStatus.Invalid,
                $"the partitions of {Names(circular)} depend on each other: set the number for one of them"
            );
        string[] unwritten = [.. repartitionTopics.Select(topic => topic.Name).Where(topic => !decided.ContainsKey(topic))];
        return unwritten.Length == 0
            ? null
            : Problem(TopologyStatus.Invalid, $"no subtopology writes to the repartition topics {Names(unwritten)}");
    }

    private CheckedTopology? FindInvalidCopartitionGroup() =>
        subtopologies.FirstOrDefault(subtopology =>
            subtopology.CopartitionGroups.Any(group =>
                group.SourceTopics.Any(index => index < 0 || index >= subtopology.SourceTopics.Count)
                || group.RepartitionSourceTopics.Any(index => index < 0 || index >= subtopology.RepartitionSourceTopics.Count)
            )
        )
            is { } invalid
            ? Problem(TopologyStatus.Invalid, $"a copartition group of subtopology {invalid.SubtopologyId} names topics that it has not")
            : null;

    /// <summary>Lets repartition topics keep their partitions. One that was deleted gets those of its reader's changelog topics.</summary>
    private void AdoptExistingTopics()
    {
        var sizes = new RepartitionSizes(decidingOrder, cluster);
        foreach (Subtopology reader in decidingOrder)
        {
            int? tasks = reader.StateChangelogTopics.Where(topic => !IsFixed(topic)).Max(topic => cluster.Find(topic.Name)?.PartitionCount);
            foreach (TopicInfo topic in reader.RepartitionSourceTopics.Where(topic => !IsFixed(topic)))
            {
                if ((cluster.Find(topic.Name)?.PartitionCount ?? tasks) is not { } partitions || !sizes.Allows(topic.Name, partitions))
                    continue;
                decided[topic.Name] = partitions;
                adopted.Add(topic.Name);
            }
        }
    }

    private CheckedTopology? ApplyCopartitionGroups()
    {
        // In Kafka the fixed topics of the whole topology decide for a group of repartition topics. It refuses the topology if they differ,
        // which the classic protocol does not.
        int[] fixedSizes = [.. repartitionTopics.Where(IsFixed).Select(topic => topic.Partitions).Distinct()];
        foreach (Subtopology subtopology in decidingOrder)
        {
            foreach (CopartitionGroup group in subtopology.CopartitionGroups)
            {
                string[] sources = [.. group.SourceTopics.Select(index => subtopology.SourceTopics[index])];
                TopicInfo[] repartition = [.. group.RepartitionSourceTopics.Select(index => subtopology.RepartitionSourceTopics[index])];
                if (Copartition(sources, repartition, fixedSizes is [int only] ? only : null) is { } problem)
                    return problem;
            }
        }

        return null;
    }

    /// <summary>Gives the repartition topics of a group the partitions of its other topics, which must all have the same number.</summary>
    /// <param name="sources">The source topics of the group.</param>
    /// <param name="repartition">Its repartition topics.</param>
    /// <param name="otherwise">The number if no topic of the group has one that is given; null for that of its largest topic.</param>
    private CheckedTopology? Copartition(string[] sources, TopicInfo[] repartition, int? otherwise)
    {
        Dictionary<string, int> given = sources.Distinct().ToDictionary(topic => topic, topic => PartitionsOf(topic) ?? 0);
        int[] ofSources = [.. given.Values.Distinct()];
        if (ofSources.Length == 1 && repartition.FirstOrDefault(topic => IsFixed(topic) && topic.Partitions != ofSources[0]) is { } wrong)
        {
            return Problem(
                TopologyStatus.IncorrectlyPartitionedTopics,
                $"Number of partitions [{wrong.Partitions}] of repartition topic [{wrong.Name}] doesn't match number of partitions [{ofSources[0]}] of the source topic"
            );
        }

        foreach (TopicInfo topic in repartition.Where(topic => IsFixed(topic) || adopted.Contains(topic.Name)))
            given[topic.Name] = IsFixed(topic) ? topic.Partitions : decided[topic.Name];
        if (given.Values.Distinct().Skip(1).Any())
        {
            string counts = string.Join(
                ", ",
                given.OrderBy(topic => topic.Key, StringComparer.Ordinal).Select(topic => $"{topic.Key}: {topic.Value}")
            );
            return Problem(
                TopologyStatus.IncorrectlyPartitionedTopics,
                $"Topics that are joined need the same number of partitions, but have {counts}"
            );
        }

        int partitions =
            given.Count > 0
                ? given.Values.First()
                : otherwise ?? repartition.Select(topic => PartitionsOf(topic.Name) ?? 0).DefaultIfEmpty().Max();
        foreach (TopicInfo topic in repartition)
            decided[topic.Name] = partitions;
        return null;
    }

    private CheckedTopology? DecideChangelogTopics()
    {
        foreach (Subtopology subtopology in decidingOrder)
        {
            if (LargestSource(subtopology) is not { } tasks)
                return Problem(TopologyStatus.Invalid, $"subtopology {subtopology.SubtopologyId} has no source topics");
            foreach (TopicInfo topic in subtopology.StateChangelogTopics)
                decided[topic.Name] = IsFixed(topic) ? topic.Partitions : tasks;
        }

        return null;
    }

    private CheckedTopology CompareInternalTopics()
    {
        InternalTopic[] topics = [.. repartitionTopics.Concat(changelogTopics).Select(Describe)];
        foreach (InternalTopic topic in topics)
        {
            if (cluster.Find(topic.Name) is { } existing && existing.PartitionCount != topic.Partitions)
            {
                return Problem(
                    TopologyStatus.IncorrectlyPartitionedTopics,
                    $"The internal topic {topic.Name} has {existing.PartitionCount} partitions and needs {topic.Partitions}: reset the application"
                );
            }
        }

        InternalTopic[] missing = [.. topics.Where(topic => cluster.Find(topic.Name) is null)];
        SubtopologyTasks[] tasks =
        [
            .. subtopologies.Select(subtopology => new SubtopologyTasks(
                subtopology.SubtopologyId,
                LargestSource(subtopology) ?? 0,
                subtopology.StateChangelogTopics.Count > 0
            )),
        ];
        // The text is Kafka's. It has no full stop, because the broker may add why the topics cannot be created.
        return missing.Length == 0
            ? new(TopologyStatus.Ready, null, tasks, topics, [])
            : new(
                TopologyStatus.MissingInternalTopics,
                $"Internal topics are missing: {Names(missing.Select(topic => topic.Name))}",
                tasks,
                topics,
                missing
            );
    }

    private InternalTopic Describe(TopicInfo topic) =>
        new(
            topic.Name,
            decided[topic.Name],
            topic.ReplicationFactor == 0 ? (short)-1 : topic.ReplicationFactor,
            [.. topic.TopicConfigs.Select(config => (config.Key, config.Value))]
        );

    private int? PartitionsOf(string topic) => cluster.Find(topic)?.PartitionCount ?? Decided(topic);

    private int? Decided(string topic) => decided.TryGetValue(topic, out int partitions) ? partitions : null;

    /// <summary>Returns the greatest number of partitions among the topics that a subtopology reads; null if it reads none.</summary>
    private int? LargestSource(Subtopology subtopology) => Sources(subtopology).Max(PartitionsOf);

    /// <summary>
    /// As <see cref="LargestSource"/>, but ignores how many partitions internal topics have at present: they may have been created for fewer.
    /// </summary>
    private int? LargestDecidedSource(Subtopology subtopology) =>
        subtopology
            .SourceTopics.Select(topic => cluster.Find(topic)?.PartitionCount)
            .Concat(subtopology.RepartitionSourceTopics.Select(topic => Decided(topic.Name)))
            .Max();

    public static IEnumerable<string> Sources(Subtopology subtopology) =>
        subtopology.SourceTopics.Concat(subtopology.RepartitionSourceTopics.Select(topic => topic.Name));

    private static CheckedTopology Problem(TopologyStatus status, string detail) => new(status, $"{detail}.", [], [], []);

    private static string Names(IEnumerable<string> topics)
    {
        string[] all = [.. topics];
        string first = string.Join(", ", all.Take(NamesInDetail));
        return all.Length > NamesInDetail ? $"{first} and {all.Length - NamesInDetail} more" : first;
    }
}
