using Moldau.Streams.Contract;

namespace Moldau.Streams.Topologies;

/// <summary>Derives the partitions of internal topics from those of the source topics.</summary>
internal static class PartitionCounts
{
    public static TaskLayout Resolve(Topology topology, IReadOnlyDictionary<string, int> external)
    {
        Dictionary<string, int> counts = [];
        foreach (string topic in topology.ExternalSourceTopics)
        {
            counts[topic] = external.TryGetValue(topic, out int count)
                ? count
                : throw new TopologyException($"the source topic '{topic}' does not exist: create it");
        }

        foreach (RepartitionTopic topic in topology.RepartitionTopics.Where(static topic => topic.Partitions is not null))
            counts[topic.Name] = topic.Partitions!.Value;
        HashSet<string> given = [.. counts.Keys];
        // A repartition topic keeps its partitions when the input gets more, so that the keys stay with their state.
        foreach (RepartitionTopic topic in topology.RepartitionTopics.Where(topic => external.ContainsKey(topic.Name)))
            counts.TryAdd(topic.Name, external[topic.Name]);
        HashSet<string> existing = [.. counts.Keys];
        InheritFromWriters(topology, counts, existing);
        foreach (IReadOnlyList<string> group in topology.SubTopologies.SelectMany(static sub => sub.CopartitionGroups))
            Align(group, counts, given, existing);

        int[] tasks = [.. topology.SubTopologies.Select(sub => sub.SourceTopics.Max(topic => counts[topic]))];
        foreach (SubTopology sub in topology.SubTopologies)
        {
            foreach (StoreDescription store in sub.Stores)
                counts[store.Topic] = tasks[sub.Id];
        }

        return new TaskLayout(tasks, counts);
    }

    /// <summary>Gives a repartition topic the most partitions that a source of its writers has. Repeats, because topics form chains and cycles.</summary>
    private static void InheritFromWriters(Topology topology, Dictionary<string, int> counts, HashSet<string> given)
    {
        string[] open = [.. topology.RepartitionTopics.Select(static topic => topic.Name).Except(given)];
        for (int round = 0; round < open.Length; round++)
        {
            foreach (string topic in open)
            {
                counts[topic] = topology
                    .SubTopologies.Where(sub => sub.SinkTopics.Contains(topic))
                    .SelectMany(static sub => sub.SourceTopics)
                    .Max(source => counts.GetValueOrDefault(source));
            }
        }
    }

    private static void Align(IReadOnlyList<string> group, Dictionary<string, int> counts, HashSet<string> given, HashSet<string> existing)
    {
        string[] fixedTopics = [.. group.Where(given.Contains)];
        if (fixedTopics.Select(topic => counts[topic]).Distinct().Count() > 1)
        {
            string list = string.Join(", ", fixedTopics.Select(topic => $"'{topic}' has {counts[topic]}"));
            throw new TopologyException(
                $"topics that are joined or share state need the same number of partitions, but {list}: call Repartition on one of the streams, or read one of the tables with Stream(…).Repartition(…).ToTable(…)"
            );
        }

        string? decisive = fixedTopics.FirstOrDefault() ?? group.FirstOrDefault(existing.Contains);
        int count = decisive is not null ? counts[decisive] : group.Max(topic => counts[topic]);
        foreach (string topic in group)
            counts[topic] = count;
    }
}
