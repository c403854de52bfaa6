using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Topologies;

/// <summary>An operator of the topology. Its inputs are earlier steps, so the order of the ids is one in which records flow.</summary>
internal sealed class Step(Graph graph, int id, string kind, string name, Step[] inputs)
{
    // The steps whose results no other record has a part of.
    private static readonly string[] OneToOne = ["where", "select", "select-async", "key-by", "peek", "with-headers", "source"];

    public Graph Graph => graph;

    public int Id => id;

    public string Name => name;

    public string Kind => kind;

    /// <summary>Gets or sets what tells it from steps of the same kind whose stores would have other rows.</summary>
    public string? Variant { get; set; }

    public IReadOnlyList<Step> Inputs => inputs;

    /// <summary>Gets the tables in which this step looks up keys, without being called for their changes.</summary>
    public List<Step> Reads { get; } = [];

    public List<StoreDefinition> GlobalReads { get; } = [];

    public List<StoreDefinition> Stores { get; } = [];

    public string? SourceTopic { get; set; }

    public string? SinkTopic { get; set; }

    /// <summary>Gets or sets whether equal keys of all source topics before this step must be in one partition, although it has no store.</summary>
    public bool JoinsKeys { get; set; }

    /// <summary>Gets or sets whether this is a left or outer join of a stream, which gives a result for a record without a key.</summary>
    public bool TakesNullKeys { get; set; }

    /// <summary>Gets or sets whether this source step reads a topic that must be partitioned like another one.</summary>
    public bool IsCopartitioned { get; set; }

    /// <summary>Gets or sets what creates the operator in a task.</summary>
    public Action<Node> Wire { get; set; } = static _ => { };

    /// <summary>Gets or sets whether the operator closes windows or fires timers by event time.</summary>
    public bool HasClock { get; set; }

    /// <summary>Gets or sets the grace period of its windows.</summary>
    public long GraceMs { get; set; }

    /// <summary>Gets or sets the most asynchronous calls that the operator runs at a time; null if it has none.</summary>
    public int? Parallel { get; set; }

    /// <summary>Gets or sets the step that sends the changes of a regrouped table to this aggregate, which subtracts the old values.</summary>
    public Step? Regrouping { get; set; }

    /// <summary>Gets or sets the name that the application has given to its stores or its repartition topic, with the version.</summary>
    public string? StateName { get; set; }

    /// <summary>Gets or sets what sends the stored rows of a task as new ones, one for each element; null unless it keeps a table.</summary>
    public Func<TaskContext, IEnumerable<bool>>? SendRows { get; set; }

    /// <summary>Gets the sink that writes the topic of this source; null unless that is a repartition topic.</summary>
    public Step? Writer => SourceTopic is null ? null : graph.Steps.Find(step => step.IsRepartitionSink && step.SinkTopic == SourceTopic);

    /// <summary>Gets whether a regrouping needs each change of this table, because it may have added a row that today's delegates leave out.</summary>
    public bool FeedsRegrouping =>
        graph.Steps.Exists(next => next.Inputs.Contains(this) && (next.HasState ? next.Kind == "regroup" : next.FeedsRegrouping));

    public bool HasState => Stores.Count > 0 || IsRepartitionSink;

    public bool IsRepartitionSink => kind == "sink" && graph.RepartitionNames.ContainsKey(SinkTopic!);

    /// <summary>Gets whether records can reach this step later than the records of other topics with the same time.</summary>
    public bool IsDelayed => Upstream().Any(step => step.SendsLate || graph.RepartitionNames.ContainsKey(step.SourceTopic ?? ""));

    /// <summary>Gets whether no other operator, and no other record, has the objects that this step gets.</summary>
    public bool OwnsInput =>
        Upstream().All(step => OneToOne.Contains(step.Kind) && graph.Steps.Count(next => next.Inputs.Contains(step)) == 1);

    // Of the operators with a clock, only an inner join sends each result at its time.
    private bool SendsLate => Parallel is not null || (HasClock && (kind != "join-streams" || TakesNullKeys));

    /// <summary>Returns the steps of the same task whose records reach this one.</summary>
    public HashSet<Step> Upstream()
    {
        HashSet<Step> found = [.. inputs];
        for (int earlier = id - 1; earlier >= 0; earlier--)
        {
            if (found.Contains(graph.Steps[earlier]))
                found.UnionWith(graph.Steps[earlier].Inputs);
        }

        return found;
    }

    /// <summary>Returns the steps that the records of this one reach, also through repartition topics.</summary>
    public HashSet<Step> DownstreamAcrossTopics()
    {
        HashSet<Step> found = [this];
        foreach (Step later in graph.Steps.Skip(id + 1))
        {
            if (later.Inputs.Any(found.Contains) || (later.Writer is { } sink && found.Contains(sink)))
                found.Add(later);
        }

        found.Remove(this);
        return found;
    }

    /// <summary>Returns the topics of the same task whose records reach this step.</summary>
    public IEnumerable<string> Sources() =>
        Upstream().OrderBy(static step => step.Id).Select(static step => step.SourceTopic).OfType<string>();

    /// <summary>Returns the steps of the same task that the records of this one reach.</summary>
    public HashSet<Step> Downstream()
    {
        HashSet<Step> found = [];
        foreach (Step later in graph.Steps.Skip(id + 1))
        {
            if (later.Inputs.Any(input => input == this || found.Contains(input)))
                found.Add(later);
        }

        return found;
    }
}

/// <summary>An output of a step.</summary>
internal sealed class Port<T>(Step step)
{
    public Step Step => step;

    public Graph Graph => step.Graph;

    /// <summary>Adds a step with this input and one output.</summary>
    /// <param name="kind">What the step does.</param>
    /// <param name="name">The name that the application has given it, if any.</param>
    /// <param name="create">Returns the operator for a task.</param>
    public Port<TOut> Then<TOut>(string kind, string? name, Func<Node, Outlet<TOut>, Action<T>> create)
    {
        var output = new Port<TOut>(Graph.Add(kind, name, step));
        output.Step.Wire = node => node.Listen(this, create(node, node.Outlet(output)));
        return output;
    }

    /// <summary>Adds a step without state.</summary>
    public Port<TOut> Then<TOut>(string kind, Func<Outlet<TOut>, Action<T>> create) =>
        Then<TOut>(kind, null, (_, output) => create(output));
}
