namespace Moldau.Broker.Node;

/// <summary>Starts the parts of a node in order and stops them in reverse order.</summary>
internal sealed class RunningNode(NodeContext context, IReadOnlyList<NodePart> parts)
{
    private int startedCount;

    /// <summary>Gets what the parts share.</summary>
    public NodeContext Context => context;

    /// <summary>Starts all parts.</summary>
    public async Task StartAsync(CancellationToken cancellation)
    {
        foreach (NodePart part in parts)
        {
            cancellation.ThrowIfCancellationRequested();
            startedCount++;
            await part.StartAsync(cancellation);
            foreach (NodePart each in parts.Take(startedCount))
                each.HasStarted(part);
        }

        foreach (NodePart part in parts)
            part.AllStarted();
    }

    /// <summary>Stops all parts whose start has begun, including one whose start has failed.</summary>
    public async Task StopAsync(bool clean)
    {
        while (startedCount > 0)
            await parts[--startedCount].StopAsync(clean);
        context.Dispose();
    }

    /// <summary>Gets a part by its type.</summary>
    public TPart Part<TPart>()
        where TPart : NodePart => parts.OfType<TPart>().Single();
}
