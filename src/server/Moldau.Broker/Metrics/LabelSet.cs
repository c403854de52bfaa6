using System.Text;
using Moldau.ServiceSupport.Metrics;

namespace Moldau.Broker.Metrics;

/// <summary>
/// Represents the labels of a thing that has series in several metrics, such as a partition. Their text is written once for all of them.
/// </summary>
internal sealed class LabelSet(params MetricLabel[] labels)
{
    public ReadOnlySpan<MetricLabel> Labels => labels;

    /// <summary>Gets the labels as Prometheus writes them, with braces.</summary>
    public byte[] Text =>
        field ??= Encoding.UTF8.GetBytes(
            $"{{{string.Join(',', labels.Select(static label => $"{label.Name}=\"{PrometheusWriter.Escape(label.Value)}\""))}}}"
        );
}
