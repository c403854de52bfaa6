using System.Collections.Immutable;
using System.Diagnostics.Metrics;

namespace Moldau.Broker.Metrics;

/// <summary>
/// The metrics that a node reads from its state. Each is an observable instrument on the meter <see cref="RequestMetrics.MeterName"/> too,
/// for <c>MeterListener</c>, OpenTelemetry and other collectors, except for those of <see cref="AddForScrapes"/>. Thread-safe.
/// </summary>
internal sealed class NodeMetrics : IDisposable
{
    private readonly Meter meter = new(RequestMetrics.MeterName);
    private MetricFamily[] families = [];

    public IReadOnlyList<MetricFamily> Families => Clients is { } clients ? [.. families, .. ClientFamilies.Of(clients)] : families;

    /// <summary>
    /// Gets or sets the metrics that clients push; null: none. They are shown to scrapes only, because their names are not known before.
    /// </summary>
    public ClientTelemetryTable? Clients { get; set; }

    public void Add(IEnumerable<MetricFamily> added)
    {
        MetricFamily[] more = [.. added];
        AddForScrapes(more);
        foreach (MetricFamily family in more)
            Observe(family);
    }

    /// <summary>Adds metrics that other instruments measure for collectors, which would get them twice.</summary>
    public void AddForScrapes(IEnumerable<MetricFamily> added)
    {
        MetricFamily[] more = [.. added];
        ImmutableInterlocked.Update(ref families, all => [.. all, .. more, .. AlternativeNames.Of(more)]);
    }

    public void Dispose() => meter.Dispose();

    // Summaries cannot be observed.
    private void Observe(MetricFamily family)
    {
        if (family.Kind == MetricKind.Counter)
            meter.CreateObservableCounter(family.Name, () => Measure(family), family.Unit, family.Help);
        else if (family.Kind == MetricKind.Gauge)
            meter.CreateObservableGauge(family.Name, () => Measure(family), family.Unit, family.Help);
    }

    private static List<Measurement<double>> Measure(MetricFamily family)
    {
        var sink = new MeasurementSink();
        family.Collect(sink);
        return sink.Measurements;
    }

    private sealed class MeasurementSink : MetricSink
    {
        public List<Measurement<double>> Measurements { get; } = [];

        public override void Add(double value, ReadOnlySpan<MetricLabel> labels, string suffix = "")
        {
            var tags = new KeyValuePair<string, object?>[labels.Length];
            for (int i = 0; i < tags.Length; i++)
                tags[i] = new KeyValuePair<string, object?>(labels[i].Name, labels[i].Value);
            Measurements.Add(new Measurement<double>(value, tags));
        }
    }
}
