using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Topologies;

/// <summary>An operator of the topology. Its inputs are earlier steps, so the order of the ids is one in which records flow.</summary>
internal sealed class Step(Graph graph, int id, string name, Step[] inputs)
{
    public Graph Graph => graph;

    public int Id => id;

    public string Name => name;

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
