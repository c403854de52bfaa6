using System.Diagnostics.Metrics;
using Moldau.Starting;
using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace Moldau.Cli.Tests;

/// <summary>Tests what OpenTelemetry's SDK exports while groups and topics come and go.</summary>
public sealed class LiveSeriesTests
{
    [Theory]
    [InlineData(MetricReaderTemporalityPreference.Cumulative, 300, 16)]
    [InlineData(MetricReaderTemporalityPreference.Cumulative, LiveSeries.SeriesMax - 1, 16)]
    [InlineData(MetricReaderTemporalityPreference.Delta, 300, 16)]
    // Each round replaces an instrument, of which the SDK has at most 1,000.
    [InlineData(MetricReaderTemporalityPreference.Cumulative, 1, 1100)]
    public void Each_export_has_exactly_the_living_series_and_no_increment_is_lost(
        MetricReaderTemporalityPreference temporality,
        int each,
        int rounds
    )
    {
        using var meter = new Meter($"churn-{Guid.NewGuid()}");
        int round = 0;
        string[] Living() => ["lasting", .. Enumerable.Range(0, each).Select(i => $"{round}-{i}")];
        IEnumerable<Measurement<double>> Measure() =>
            Living().Select(name => new Measurement<double>(10 * round, new KeyValuePair<string, object?>("group", name)));
        meter.CreateObservableGauge("lag", Measure);
        using var series = new LiveSeries(meter.Name);
        using var exporter = new Collector();
        using var reader = new BaseExportingMetricReader(exporter) { TemporalityPreference = temporality };
        using MeterProvider provider = series.AddTo(Sdk.CreateMeterProviderBuilder()).AddReader(reader).Build();
        meter.CreateObservableCounter("rebalances", Measure);
        Counter<long> requests = meter.CreateCounter<long>("requests");

        // As a receiver adds them up: the last value for each start time.
        Dictionary<DateTimeOffset, double> totals = [];
        while (++round <= rounds)
        {
            requests.Add(1);
            Assert.True(reader.Collect());
            Assert.Equal(Living().Order(), exporter.Points["lag"].Select(static point => point.Group).Order());
            Assert.All(exporter.Points["lag"], point => Assert.Equal(10 * round, point.Value));
            Assert.Equal(Living().Order(), exporter.Points["rebalances"].Select(static point => point.Group).Order());
            Assert.Equal(temporality == MetricReaderTemporalityPreference.Delta ? 1 : round, exporter.Points["requests"].Single().Value);
            Point lasting = exporter.Points["rebalances"].Single(static point => point.Group == "lasting");
            totals[lasting.Start] = lasting.Value;
        }

        Assert.Equal(10 * rounds, totals.Values.Sum());
    }

    private sealed record Point(string? Group, double Value, DateTimeOffset Start);

    private sealed class Collector : BaseExporter<Metric>
    {
        public ILookup<string, Point> Points { get; private set; } = null!;

        public override ExportResult Export(in Batch<Metric> batch)
        {
            List<(string Name, Point Point)> all = [];
            foreach (Metric metric in batch)
            {
                foreach (MetricPoint point in metric.GetMetricPoints())
                {
                    string? group = null;
                    foreach (KeyValuePair<string, object?> tag in point.Tags)
                        group = $"{tag.Value}";
                    double value = metric.MetricType switch
                    {
                        MetricType.DoubleGauge => point.GetGaugeLastValueDouble(),
                        MetricType.DoubleSum => point.GetSumDouble(),
                        _ => point.GetSumLong(),
                    };
                    all.Add((metric.Name, new Point(group, value, point.StartTime)));
                }
            }

            Points = all.ToLookup(static each => each.Name, static each => each.Point);
            return ExportResult.Success;
        }
    }
}
