using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;
using Moldau.Streams.Topologies;

namespace Moldau.Streams;

/// <summary>Represents the operators, topics and stores of an application, as <see cref="TopologyBuilder"/> has built them. Immutable.</summary>
public sealed class Topology
{
    private readonly TaskPlan[] plans;

    internal Topology(Graph graph, IReadOnlySet<string> forgotten)
    {
        (Graph, Forgotten) = (graph, forgotten);
        plans = TaskPlan.Split(graph);
        Checks = plans.SelectMany(static plan => plan.Checks).ToDictionary();
        Time = new TimePlan(graph);
        SubTopologies = [.. plans.Select(static plan => plan.Description)];
        IEnumerable<string> parts =
            from sub in SubTopologies
            let names = sub.SourceTopics.Concat(sub.Stores.Cast<StoreDefinition>().Select(static store => $"{store.Name} ({store.Shape})"))
            select string.Join(',', names.Order(StringComparer.Ordinal));
        Fingerprint = Murmur3.Hash(string.Join(';', parts));
    }

    /// <summary>Gets the name of the application: its consumer group, and the prefix of its internal topics.</summary>
    public string ApplicationId => Graph.ApplicationId;

    internal IReadOnlyList<SubTopology> SubTopologies { get; }

    internal IReadOnlyList<RepartitionTopic> RepartitionTopics => Graph.RepartitionTopics;

    /// <summary>Gets the stores that each instance fills from all partitions of their topics, before it processes records.</summary>
    internal IReadOnlyList<StoreDescription> GlobalStores => Graph.GlobalStores;

    /// <summary>Gets the topic for records that fail; null if they stop the application.</summary>
    internal string? DeadLetterTopic { get; init; }

    /// <summary>
    /// Gets a hash of the sub-topologies with their sources and stores. Instances with the same fingerprint mean the same by a
    /// <see cref="TaskId"/>. Operators without state do not change it.
    /// </summary>
    internal long Fingerprint { get; }

    internal Graph Graph { get; }

    internal TimePlan Time { get; }

    /// <summary>Gets what each source topic feeds.</summary>
    internal IReadOnlyDictionary<string, StateCheck> Checks { get; }

    internal IReadOnlyList<TaskPlan> Plans => plans;

    internal bool HasCalls => Graph.Steps.Exists(static step => step.Parallel is not null);

    /// <summary>Gets the stores and repartition topics that earlier versions may have had.</summary>
    internal IReadOnlySet<string> Forgotten { get; }

    internal long FutureToleranceMs { get; init; }

    /// <summary>Gets the time without records after which an input partition is idle; null for the defaults.</summary>
    internal long? IdlePartitionMs { get; init; }

    /// <summary>
    /// Gets the changelogs of replaced rows and of grouped rows. Earlier releases had none, and an application that may not create them runs
    /// without.
    /// </summary>
    internal IEnumerable<string> OptionalTopics =>
        Graph
            .Histories.Keys.Concat(Graph.Steps.Where(static step => step.Kind == "regroup").SelectMany(static step => step.Stores))
            .Select(static store => store.Topic);

    /// <summary>Gets the topics that the sub-topologies read and that are not internal.</summary>
    internal IEnumerable<string> ExternalSourceTopics =>
        SubTopologies.SelectMany(static sub => sub.SourceTopics).Except(RepartitionTopics.Select(static topic => topic.Name));

    /// <summary>Gets the topics that are read as tables or global tables.</summary>
    internal IEnumerable<string> TableTopics => GlobalStores.Select(static store => store.Topic).Concat(Graph.TableTopics);

    /// <summary>Gets the topics that the application writes and that are not internal, including that for dead letters.</summary>
    internal IEnumerable<string> OutputTopics =>
        SubTopologies
            .SelectMany(static sub => sub.SinkTopics)
            .Append(DeadLetterTopic)
            .OfType<string>()
            .Except(RepartitionTopics.Select(static topic => topic.Name));

    /// <summary>Returns the numbers of tasks, and of the partitions of internal topics, by the rules of Kafka Streams.</summary>
    /// <param name="partitions">The partitions of each of <see cref="ExternalSourceTopics"/>, and of the repartition topics that exist.</param>
    /// <exception cref="TopologyException">A topic is missing, or inputs of a join have different numbers of partitions.</exception>
    internal TaskLayout Layout(IReadOnlyDictionary<string, int> partitions) => PartitionCounts.Resolve(this, partitions);

    /// <summary>Creates a task on restored stores. It continues with the clocks in the metadata of the committed offsets.</summary>
    /// <exception cref="TopologyException">That metadata names state which this topology has lost, or would misread.</exception>
    internal IStreamTask CreateTask(TaskStart start, ITaskHost host) => new StreamTask(this, plans[start.Id.SubTopology], start, host);

    /// <summary>Returns the operators of each sub-topology with their inputs, topics and stores, one in a line.</summary>
    public override string ToString() => TopologyText.Describe(plans, Graph);

    /// <summary>Returns the topology as a flowchart in the language of Mermaid, which Markdown viewers draw.</summary>
    public string ToMermaid() => TopologyText.Draw(plans, Graph);
}
