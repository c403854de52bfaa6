using System.Buffers;
using System.Text;

namespace Moldau.Broker.Metrics;

/// <summary>Writes metrics in Prometheus's text format, version 0.0.4. Each scrape has its own. Not thread-safe.</summary>
internal sealed class PrometheusText(TextBuffer text) : MetricSink
{
    /// <summary>The content type of the format.</summary>
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    private static readonly SearchValues<char> Escaped = SearchValues.Create("\\\"\n");

    private byte[] name = [];

    /// <summary>Writes a metric. One without series is left out.</summary>
    public void Write(MetricFamily family)
    {
        int before = text.Length;
        text.Append(
            $"# HELP {family.PrometheusName} {Escape(family.Help)}{UnitOf(family.Unit)}\n# TYPE {family.PrometheusName} {TypeOf(family.Kind)}\n"
        );
        int afterHead = text.Length;
        name = Encoding.UTF8.GetBytes(family.PrometheusName);
        family.Collect(this);
        if (text.Length == afterHead)
            text.Length = before;
    }

    public override void Add(double value, ReadOnlySpan<MetricLabel> labels, string suffix = "")
    {
        text.Append(name);
        text.Append(suffix);
        for (int i = 0; i < labels.Length; i++)
        {
            text.Append(i == 0 ? '{' : ',');
            text.Append(labels[i].Name);
            text.Append("=\"");
            text.Append(Escape(labels[i].Value));
            text.Append('"');
        }

        if (labels.Length > 0)
            text.Append('}');
        AppendValue(value);
    }

    public override void Add(double value, LabelSet labels)
    {
        text.Append(name);
        text.Append(labels.Text);
        AppendValue(value);
    }

    /// <summary>Returns a text as it is written within quotes.</summary>
    public static string Escape(string text) =>
        text.AsSpan().ContainsAny(Escaped)
            ? text.Replace("\\", @"\\", StringComparison.Ordinal)
                .Replace("\"", "\\\"", StringComparison.Ordinal)
                .Replace("\n", @"\n", StringComparison.Ordinal)
            : text;

    private void AppendValue(double value)
    {
        text.Append(' ');
        text.Append(value);
        text.Append('\n');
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
