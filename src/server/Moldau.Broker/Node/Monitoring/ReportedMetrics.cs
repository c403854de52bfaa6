using System.Text;
using Moldau.Broker.Metrics;
using Moldau.Insight;
using Moldau.ServiceSupport.Metrics;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Reads metrics for the report of a node, which has them also without <c>moldau.metrics.listener</c>.</summary>
internal static class ReportedMetrics
{
    /// <summary>The size from which no further metric is added. Those of partitions come late, and are the large ones.</summary>
    private const int TextBytes = 4 * 1024 * 1024;

    /// <summary>Returns the series of the metrics in <see cref="NodeGauge.Names"/>.</summary>
    public static List<NodeGauge> Gauges(NodeMetrics metrics)
    {
        List<NodeGauge> gauges = [];
        foreach (MetricFamily family in metrics.Families.Where(static each => NodeGauge.Names.Contains(each.PrometheusName)))
            family.Collect(new GaugeSink(family.PrometheusName, gauges));
        return gauges;
    }

    /// <summary>Returns all metrics in the text format of Prometheus.</summary>
    public static string Text(NodeMetrics metrics)
    {
        var text = new TextBuffer();
        var writer = new PrometheusText(text);
        foreach (MetricFamily family in metrics.Families)
        {
            if (text.Length < TextBytes)
                writer.Write(family);
            else
                text.Append($"# {family.PrometheusName} is left out\n");
        }

        return Encoding.UTF8.GetString(text.Written.Span);
    }

    private sealed class GaugeSink(string name, List<NodeGauge> gauges) : MetricSink
    {
        public override void Add(double value, ReadOnlySpan<MetricLabel> labels, string suffix = "") =>
            gauges.Add(new NodeGauge(name, labels.IsEmpty ? "" : labels[0].Value, value));
    }
}
