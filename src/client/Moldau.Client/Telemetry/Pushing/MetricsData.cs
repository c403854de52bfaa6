using System.Text;
using Moldau.Encodings;

namespace Moldau.Client.Telemetry.Pushing;

/// <summary>
/// Represents one push: OpenTelemetry's <c>MetricsData</c> (version 1) with the metrics that the broker has asked for. Gauges and sums are
/// enough for Kafka's metrics.
/// </summary>
/// <param name="prefixes">The beginnings of the requested names; <c>*</c> for all.</param>
/// <param name="sums">The sums of earlier pushes; null if the broker wants totals.</param>
/// <param name="from">When the sums begin.</param>
/// <param name="now">The time.</param>
internal sealed class MetricsData(IReadOnlyList<string> prefixes, PushedSums? sums, DateTimeOffset from, DateTimeOffset now)
{
    // AggregationTemporality.
    private const int Delta = 1,
        Cumulative = 2;

    private readonly ProtoOutput data = new();
    private ProtoOutput scope = new(),
        resource = new();
    private string instance = "";

    /// <summary>Gets the message; empty if it has no metrics.</summary>
    public ReadOnlySpan<byte> Written => data.Written;

    /// <summary>Adds the metrics of a producer, a consumer or the application.</summary>
    /// <param name="id">Tells it from others.</param>
    /// <param name="labels">The labels of all its metrics.</param>
    /// <param name="write">Adds the metrics.</param>
    public void Add(int id, IEnumerable<KeyValuePair<string, string>> labels, Action<MetricsData> write)
    {
        (scope, resource, instance) = (new ProtoOutput(), new ProtoOutput(), $"{id}");
        write(this);
        if (scope.Written.IsEmpty)
            return;
        var attributes = new ProtoOutput();
        foreach ((string name, string value) in labels)
            WriteLabel(attributes, 1, name, value);
        resource.AddPart(1, attributes);
        resource.AddPart(2, scope);
        data.AddPart(1, resource);
    }

    /// <summary>Adds a value that can rise and fall.</summary>
    public void AddGauge(string name, double value, params ReadOnlySpan<KeyValuePair<string, string>> labels)
    {
        if (!IsRequested(name))
            return;
        var gauge = new ProtoOutput();
        gauge.AddPart(1, Point(value, labels));
        WriteMetric(name, 5, gauge);
    }

    /// <summary>Adds the total of a counter. The broker gets the difference to the last push if it wants that.</summary>
    /// <param name="name">The name.</param>
    /// <param name="total">The total.</param>
    /// <param name="labels">The labels.</param>
    public void AddSum(string name, double total, params ReadOnlySpan<KeyValuePair<string, string>> labels) =>
        AddSum(name, total, isMonotonic: true, labels);

    /// <summary>Adds a total, as the other overload does.</summary>
    /// <param name="name">The name.</param>
    /// <param name="total">The total.</param>
    /// <param name="isMonotonic">Whether the total never falls.</param>
    /// <param name="labels">The labels.</param>
    public void AddSum(string name, double total, bool isMonotonic, params ReadOnlySpan<KeyValuePair<string, string>> labels)
    {
        if (!IsRequested(name))
            return;
        var sum = new ProtoOutput();
        sum.AddPart(1, Point(sums?.TakeDifference(KeyOf(name, labels), total) ?? total, labels));
        sum.AddNumber(2, sums is null ? Cumulative : Delta);
        sum.AddNumber(3, isMonotonic ? 1 : 0);
        WriteMetric(name, 7, sum);
    }

    private string KeyOf(string name, ReadOnlySpan<KeyValuePair<string, string>> labels)
    {
        string key = $"{instance} {name}";
        foreach ((string label, string value) in labels)
            key = $"{key}\n{label}={value}";
        return key;
    }

    private bool IsRequested(string name) => prefixes.Any(prefix => prefix == "*" || name.StartsWith(prefix, StringComparison.Ordinal));

    private void WriteMetric(string name, int kind, ProtoOutput points) => scope.AddPart(2, WithText(name).AddPart(kind, points));

    private ProtoOutput Point(double value, ReadOnlySpan<KeyValuePair<string, string>> labels)
    {
        var point = new ProtoOutput();
        point.AddFixed(2, Nanoseconds(from), sizeof(long));
        point.AddFixed(3, Nanoseconds(now), sizeof(long));
        point.AddFixed(4, BitConverter.DoubleToInt64Bits(value), sizeof(double));
        foreach ((string name, string text) in labels)
            WriteLabel(point, 7, name, text);
        return point;
    }

    private static void WriteLabel(ProtoOutput target, int field, string name, string value) =>
        target.AddPart(field, WithText(name).AddPart(2, WithText(value)));

    // Metric, KeyValue and AnyValue all have a string as field 1.
    private static ProtoOutput WithText(string text) => new ProtoOutput().AddBytes(1, Encoding.UTF8.GetBytes(text));

    private static long Nanoseconds(DateTimeOffset time) => (time - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;
}
