using Moldau.Broker;
using Moldau.Broker.Metrics;
using Moldau.Broker.Node.Parts;
using Moldau.Operations.Alerts;

namespace Moldau.Starting;

/// <summary>Reads the metrics of a started node, which has them also without <c>moldau.metrics.listener</c>.</summary>
internal sealed class NodeGauges(BrokerNode started, int nodeId) : INodeGauges
{
    private readonly IReadOnlyList<MetricFamily> families = started.Part<MonitoringPart>().Metrics.Families;

    /// <inheritdoc/>
    public int NodeId => nodeId;

    /// <inheritdoc/>
    public IReadOnlyList<(string Label, double Value)> Read(string metric)
    {
        var sink = new SeriesSink();
        families.FirstOrDefault(family => family.PrometheusName == metric)?.Collect(sink);
        return sink.Series;
    }

    private sealed class SeriesSink : MetricSink
    {
        public List<(string Label, double Value)> Series { get; } = [];

        public override void Add(double value, ReadOnlySpan<MetricLabel> labels, string suffix = "") =>
            Series.Add((labels.IsEmpty ? "" : labels[0].Value, value));
    }
}
