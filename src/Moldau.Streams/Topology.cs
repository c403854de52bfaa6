using Moldau.Streams.Contract;
using Moldau.Streams.Topologies;

namespace Moldau.Streams;

/// <summary>Represents the operators, topics and stores of an application, as <see cref="TopologyBuilder"/> has built them. Immutable.</summary>
public sealed class Topology
{
    internal Topology(string applicationId) => ApplicationId = applicationId;

    /// <summary>Gets the name of the application: its consumer group, and the prefix of its internal topics.</summary>
    public string ApplicationId { get; }

    internal IReadOnlyList<SubTopology> SubTopologies { get; init; } = [];

    internal IReadOnlyList<RepartitionTopic> RepartitionTopics { get; init; } = [];

    /// <summary>Gets the stores that each instance fills from all partitions of their topics, before it processes records.</summary>
    internal IReadOnlyList<StoreDescription> GlobalStores { get; init; } = [];

    /// <summary>Gets the topic for records that fail; null if they stop the application.</summary>
    internal string? DeadLetterTopic { get; init; }

    /// <summary>
    /// Gets a hash of the sub-topologies with their sources and stores. Instances with the same fingerprint mean the same by a
    /// <see cref="TaskId"/>. Operators without state do not change it.
    /// </summary>
    internal long Fingerprint { get; init; }

    internal Func<TaskStart, ITaskHost, IStreamTask> TaskFactory { get; init; } =
        static (start, _) => throw new ArgumentException($"the topology has no task {start.Id}");

    /// <summary>Gets the topics that the sub-topologies read and that are not internal.</summary>
    internal IEnumerable<string> ExternalSourceTopics =>
        SubTopologies.SelectMany(static sub => sub.SourceTopics).Except(RepartitionTopics.Select(static topic => topic.Name));

    /// <summary>Returns the numbers of tasks, and of the partitions of internal topics, by the rules of Kafka Streams.</summary>
    /// <param name="partitions">The partitions of each of <see cref="ExternalSourceTopics"/>.</param>
    /// <exception cref="TopologyException">A topic is missing, or inputs of a join have different numbers of partitions.</exception>
    internal TaskLayout Layout(IReadOnlyDictionary<string, int> partitions) => PartitionCounts.Resolve(this, partitions);

    /// <summary>Creates a task on restored stores. It continues with the clocks in the metadata of the committed offsets.</summary>
    /// <exception cref="TopologyException">That metadata names state which this topology has lost, or would misread.</exception>
    internal IStreamTask CreateTask(TaskStart start, ITaskHost host) => TaskFactory(start, host);

    /// <summary>Returns the sub-topologies with their topics and stores as text.</summary>
    public override string ToString() => string.Join('\n', SubTopologies.Select(static sub => string.Join(", ", sub.SourceTopics)));
}
