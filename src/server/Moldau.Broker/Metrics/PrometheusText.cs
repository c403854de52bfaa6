using Moldau.ServiceSupport.Metrics;

namespace Moldau.Broker.Metrics;

/// <summary>Writes the metrics of a node in Prometheus's text format. Each scrape has its own. Not thread-safe.</summary>
internal sealed class PrometheusText(TextBuffer text) : MetricSink
{
    private readonly PrometheusWriter writer = new(text);

    /// <summary>Writes a metric. One without series is left out.</summary>
    public void Write(MetricFamily family)
    {
        int before = text.Length;
        writer.BeginMetric(family.PrometheusName, family.Help + UnitOf(family.Unit), TypeOf(family.Kind));
        int afterHead = text.Length;
        family.Collect(this);
        if (text.Length == afterHead)
            text.Length = before;
    }

    public override void Add(double value, ReadOnlySpan<MetricLabel> labels, string suffix = "")
    {
        writer.BeginSample(suffix);
        foreach (MetricLabel label in labels)
            writer.AddLabel(label.Name, label.Value);
        writer.EndSample(value);
    }

    public override void Add(double value, LabelSet labels)
    {
        writer.BeginSample();
        writer.AddLabels(labels.Text);
        writer.EndSample(value);
    }

    private static string TypeOf(MetricKind kind) =>
        kind switch
        {
            MetricKind.Counter => "counter",
            MetricKind.Summary => "summary",
            _ => "gauge",
        };

    private static string UnitOf(string unit) =>
        unit switch
        {
            "" or "1" => "",
            "By" => " Unit: bytes.",
            "ms" => " Unit: milliseconds.",
            "s" => " Unit: seconds.",
            _ => $" Unit: {unit.Trim('{', '}')}s.",
        };
}
