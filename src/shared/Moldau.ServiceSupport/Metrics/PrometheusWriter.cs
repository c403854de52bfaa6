using System.Buffers;
using System.Text;

namespace Moldau.ServiceSupport.Metrics;

/// <summary>Writes the lines of Prometheus's text format, version 0.0.4. Each scrape has its own. Not thread-safe.</summary>
internal sealed class PrometheusWriter(TextBuffer text)
{
    /// <summary>The content type of the format.</summary>
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    private static readonly SearchValues<char> Escaped = SearchValues.Create("\\\"\n");

    private byte[] name = [];
    private bool hasLabels;

    /// <summary>Returns a text as it is written within quotes.</summary>
    public static string Escape(string text) =>
        text.AsSpan().ContainsAny(Escaped)
            ? text.Replace("\\", @"\\", StringComparison.Ordinal)
                .Replace("\"", "\\\"", StringComparison.Ordinal)
                .Replace("\n", @"\n", StringComparison.Ordinal)
            : text;

    /// <summary>Writes the head of a metric. The samples that follow belong to it.</summary>
    public void BeginMetric(string metric, string help, string type)
    {
        text.Append($"# HELP {metric} {Escape(help)}\n# TYPE {metric} {type}\n");
        name = Encoding.UTF8.GetBytes(metric);
    }

    /// <summary>Begins a sample, which its labels and <see cref="EndSample"/> complete.</summary>
    public void BeginSample(string suffix = "")
    {
        text.Append(name);
        text.Append(suffix);
        hasLabels = false;
    }

    public void AddLabel(string label, string value)
    {
        text.Append(hasLabels ? ',' : '{');
        text.Append(label);
        text.Append("=\"");
        text.Append(Escape(value));
        text.Append('"');
        hasLabels = true;
    }

    /// <summary>Adds all labels of a sample, which are already escaped and in braces.</summary>
    public void AddLabels(ReadOnlySpan<byte> encoded) => text.Append(encoded);

    public void EndSample(double value)
    {
        if (hasLabels)
            text.Append('}');
        text.Append(' ');
        text.Append(value);
        text.Append('\n');
    }
}
