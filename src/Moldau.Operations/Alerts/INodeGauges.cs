namespace Moldau.Operations.Alerts;

/// <summary>Gives a console the metrics of the node in which it runs. Thread-safe.</summary>
internal interface INodeGauges
{
    /// <summary>Gets the id of the node.</summary>
    int NodeId { get; }

    /// <summary>Returns the current value of each series of a metric, with the value of its first label.</summary>
    /// <param name="metric">The name in Prometheus.</param>
    IReadOnlyList<(string Label, double Value)> Read(string metric);
}
