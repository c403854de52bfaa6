namespace Moldau.Broker.Metrics;

/// <summary>Specifies how the values of a metric behave.</summary>
internal enum MetricKind
{
    /// <summary>A value that rises and falls.</summary>
    Gauge,

    /// <summary>A sum that only rises, and begins at 0 when the node starts.</summary>
    Counter,

    /// <summary>Quantiles of recent values, with the sum and number of all values.</summary>
    Summary,
}

/// <summary>
/// Represents a metric with all its series. The values are read when they are asked for, so that a metric costs nothing otherwise.
/// </summary>
/// <param name="Name">The name, as Kafka's MBean without <c>type=</c> and <c>name=</c>:
/// <c>kafka.server.ReplicaManager.LeaderCount</c>.</param>
/// <param name="Kind">How the values behave.</param>
/// <param name="Unit">The unit in UCUM, as in instruments: <c>By</c>, <c>ms</c>, <c>{record}</c>.</param>
/// <param name="Help">What the metric counts, as a sentence.</param>
/// <param name="Collect">Adds the current value of each series. May block shortly, and is called by one thread at a time for each
/// sink.</param>
internal sealed record MetricFamily(string Name, MetricKind Kind, string Unit, string Help, Action<MetricSink> Collect)
{
    public string PrometheusName { get; init; } = PrometheusNames.Of(Name, Kind);

    /// <summary>Returns a gauge with a single series without labels. A value of null leaves the series out.</summary>
    public static MetricFamily Gauge(string name, string unit, string help, Func<double?> value) => Gauge(name, unit, help, Only(value));

    /// <summary>Returns a counter with a single series without labels. A value of null leaves the series out.</summary>
    public static MetricFamily Counter(string name, string unit, string help, Func<double?> value) =>
        Counter(name, unit, help, Only(value));

    public static MetricFamily Gauge(string name, string unit, string help, Action<MetricSink> collect) =>
        new(name, MetricKind.Gauge, unit, help, collect);

    public static MetricFamily Counter(string name, string unit, string help, Action<MetricSink> collect) =>
        new(name, MetricKind.Counter, unit, help, collect);

    public static MetricFamily Summary(string name, string unit, string help, Action<MetricSink> collect) =>
        new(name, MetricKind.Summary, unit, help, collect);

    private static Action<MetricSink> Only(Func<double?> value) =>
        sink =>
        {
            if (value() is { } now)
                sink.Add(now);
        };
}
