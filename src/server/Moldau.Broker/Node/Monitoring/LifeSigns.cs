namespace Moldau.Broker.Node.Monitoring;

/// <summary>The last part of a node: it is the last to start and the first to stop, and so knows whether the node serves clients.</summary>
internal sealed class LifeSigns : NodePart
{
    private volatile NodeState state = NodeState.Starting;

    /// <summary>Gets how far the node is. Thread-safe.</summary>
    public NodeState State => state;

    public override void AllStarted() => state = NodeState.Running;

    public override Task StopAsync(bool clean)
    {
        state = NodeState.Stopping;
        return Task.CompletedTask;
    }
}
