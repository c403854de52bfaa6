using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Globalization;

namespace Moldau.Client.Telemetry.Pushing;

/// <summary>
/// Collects the counters and gauges of the application's meters, which are pushed with those of the client (KIP-1076). Histograms are left out,
/// because brokers expect single values. Thread-safe.
/// </summary>
internal sealed class ApplicationMeter : IDisposable
{
    private readonly MeterListener listener = new();
    private readonly ConcurrentDictionary<(Instrument Instrument, string Labels), Series> all = [];

    public ApplicationMeter(IReadOnlyCollection<string> meters)
    {
        listener.InstrumentPublished = (instrument, listening) =>
        {
            if (meters.Contains(instrument.Meter.Name) && KindOf(instrument) is { } kind)
                listening.EnableMeasurementEvents(instrument, kind);
        };
        listener.SetMeasurementEventCallback<byte>((of, value, tags, kind) => Record(of, value, tags, (SeriesKind)kind!));
        listener.SetMeasurementEventCallback<short>((of, value, tags, kind) => Record(of, value, tags, (SeriesKind)kind!));
        listener.SetMeasurementEventCallback<int>((of, value, tags, kind) => Record(of, value, tags, (SeriesKind)kind!));
        listener.SetMeasurementEventCallback<long>((of, value, tags, kind) => Record(of, value, tags, (SeriesKind)kind!));
        listener.SetMeasurementEventCallback<float>((of, value, tags, kind) => Record(of, value, tags, (SeriesKind)kind!));
        listener.SetMeasurementEventCallback<double>((of, value, tags, kind) => Record(of, value, tags, (SeriesKind)kind!));
        listener.SetMeasurementEventCallback<decimal>((of, value, tags, kind) => Record(of, (double)value, tags, (SeriesKind)kind!));
        listener.Start();
    }

    private enum SeriesKind
    {
        /// <summary>Measurements are added up, and never negative.</summary>
        Counter,

        /// <summary>Measurements are added up.</summary>
        UpDownCounter,

        /// <summary>A measurement is the total, which never falls.</summary>
        Total,

        /// <summary>A measurement is the total.</summary>
        UpDownTotal,

        /// <summary>The last measurement counts.</summary>
        Gauge,
    }

    /// <summary>Writes the metrics. Called by one thread at a time.</summary>
    public void Write(MetricsData target)
    {
        try
        {
            listener.RecordObservableInstruments();
        }
        catch (Exception)
        {
            // An instrument of the application has thrown. The others have been read.
        }

        foreach (((Instrument instrument, _), Series series) in all)
        {
            if (series.Kind == SeriesKind.Gauge)
                target.AddGauge(instrument.Name, series.Value, series.Labels);
            else
                target.AddSum(
                    instrument.Name,
                    series.Value,
                    isMonotonic: series.Kind is SeriesKind.Counter or SeriesKind.Total,
                    series.Labels
                );
        }
    }

    public void Dispose() => listener.Dispose();

    private static object? KindOf(Instrument instrument)
    {
        Type type = instrument.GetType();
        Type? kind = type.IsGenericType ? type.GetGenericTypeDefinition() : null;
        return kind == typeof(Counter<>) ? SeriesKind.Counter
            : kind == typeof(UpDownCounter<>) ? SeriesKind.UpDownCounter
            : kind == typeof(ObservableCounter<>) ? SeriesKind.Total
            : kind == typeof(ObservableUpDownCounter<>) ? SeriesKind.UpDownTotal
            : kind == typeof(Gauge<>) || kind == typeof(ObservableGauge<>) ? SeriesKind.Gauge
            : null;
    }

    private void Record(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags, SeriesKind kind)
    {
        string labels = "";
        foreach ((string name, object? tag) in tags)
            labels = $"{labels}{name}={TextOf(tag)}\n";
        if (!all.TryGetValue((instrument, labels), out Series? series))
        {
            if (all.Count >= Limits.PushedSeries)
                return;
            var named = new KeyValuePair<string, string>[tags.Length];
            for (int i = 0; i < tags.Length; i++)
                named[i] = KeyValuePair.Create(tags[i].Key, TextOf(tags[i].Value));
            series = all.GetOrAdd((instrument, labels), new Series(kind, named));
        }

        series.Record(value);
    }

    private static string TextOf(object? tag) => Convert.ToString(tag, CultureInfo.InvariantCulture) ?? "";

    private sealed class Series(SeriesKind kind, KeyValuePair<string, string>[] labels)
    {
        private readonly Lock gate = new();

        public SeriesKind Kind => kind;

        public KeyValuePair<string, string>[] Labels => labels;

        public double Value { get; private set; }

        public void Record(double value)
        {
            lock (gate)
                Value = kind is SeriesKind.Counter or SeriesKind.UpDownCounter ? Value + value : value;
        }
    }
}
