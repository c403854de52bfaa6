using Moldau.Coordinators.Runtime;
using Subtopology = Moldau.Protocol.Messages.StreamsGroupTopologyValue.Subtopology;
using TopicInfo = Moldau.Protocol.Messages.StreamsGroupTopologyValue.TopicInfo;

namespace Moldau.Coordinators.Groups.Streams;

/// <summary>Represents the numbers of partitions that repartition topics can have got for the present source topics.</summary>
/// <remarks>
/// The numbers depend on the order in which subtopologies are looked at. The classic protocol, Kafka's coordinator and earlier releases each
/// have their own, and an application works with the topics of any of them. A number that follows from no order is left over from source
/// topics that have grown since.
/// </remarks>
internal sealed class RepartitionSizes
{
    private readonly IClusterView cluster;
    private readonly Dictionary<string, HashSet<int>> sizes = [];

    /// <summary>Initializes the numbers for a topology whose source topics exist, and whose copartition groups are valid.</summary>
    public RepartitionSizes(IReadOnlyList<Subtopology> subtopologies, IClusterView cluster)
    {
        this.cluster = cluster;
        TopicInfo[] given = [.. subtopologies.SelectMany(static part => part.RepartitionSourceTopics).Where(TopologyCheck.IsFixed)];
        foreach (TopicInfo topic in given)
            Of(topic.Name).Add(topic.Partitions);
        AddWritten(subtopologies, [.. given.Select(static topic => topic.Name)]);
        int[] fixedSizes = [.. given.Select(static topic => topic.Partitions).Distinct()];
        foreach (Subtopology subtopology in subtopologies)
        {
            foreach (var group in subtopology.CopartitionGroups)
            {
                string[] joined = [.. group.RepartitionSourceTopics.Select(index => subtopology.RepartitionSourceTopics[index].Name)];
                HashSet<int> common =
                    group.SourceTopics.Count > 0
                        ? [.. group.SourceTopics.Select(index => SizeOf(subtopology.SourceTopics[index]))]
                        : [.. joined.SelectMany(Of), .. fixedSizes];
                foreach (string topic in joined)
                    Of(topic).UnionWith(common);
            }
        }
    }

    /// <summary>Returns whether a repartition topic can have got a number of partitions.</summary>
    public bool Allows(string topic, int partitions) => Of(topic).Contains(partitions);

    // A topic gets the size of the largest source of one of its writers, among the sources whose size is known by then.
    private void AddWritten(IReadOnlyList<Subtopology> subtopologies, HashSet<string> given)
    {
        for (bool hasProgress = true; hasProgress; )
        {
            hasProgress = false;
            foreach (Subtopology writer in subtopologies)
            {
                int least = writer.SourceTopics.Select(SizeOf).DefaultIfEmpty().Max();
                HashSet<int> written =
                [
                    .. writer
                        .RepartitionSourceTopics.SelectMany(topic => Of(topic.Name))
                        .Append(least)
                        .Where(size => size >= least && size > 0),
                ];
                foreach (HashSet<int> known in writer.RepartitionSinkTopics.Where(topic => !given.Contains(topic)).Select(Of))
                {
                    hasProgress |= !known.IsSupersetOf(written);
                    known.UnionWith(written);
                }
            }
        }
    }

    private int SizeOf(string source) => cluster.Find(source)!.PartitionCount;

    private HashSet<int> Of(string topic) => sizes.TryGetValue(topic, out HashSet<int>? known) ? known : sizes[topic] = [];
}
