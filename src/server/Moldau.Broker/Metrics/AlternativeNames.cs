namespace Moldau.Broker.Metrics;

/// <summary>
/// Repeats metrics under further names for scrapes. The usual rules for the JMX exporter, those of Strimzi and of Confluent, spell the
/// names of some MBeans differently, and dashboards exist for both.
/// </summary>
internal static class AlternativeNames
{
    private static readonly (string Prefix, string Other)[] Types =
    [
        ("kafka.server.RaftMetrics.", "kafka.server.raft_metrics."),
        ("kafka.server.broker_metadata_metrics.", "kafka.server.BrokerMetadataMetrics."),
        ("kafka.server.socket_server_metrics.", "kafka.server.SocketServerMetrics."),
    ];

    /// <summary>Returns those of the metrics that have further names, under these names.</summary>
    public static IEnumerable<MetricFamily> Of(IEnumerable<MetricFamily> families) => families.SelectMany(NamesOf);

    private static IEnumerable<MetricFamily> NamesOf(MetricFamily family)
    {
        foreach ((string prefix, string other) in Types.Where(type => family.Name.StartsWith(type.Prefix, StringComparison.Ordinal)))
            yield return family with
            {
                PrometheusName = PrometheusNames.Of(other + family.Name[prefix.Length..], family.Kind),
            };

        // Confluent's rules keep the name of the MBean as it is. Prometheus expects the name of a counter to end with _total.
        string plain = PrometheusNames.Plain(family.Name);
        if (family.Name.EndsWith("PerSec", StringComparison.Ordinal))
            yield return family with
            {
                PrometheusName = plain,
                Kind = MetricKind.Gauge,
                Help = $"{family.Help} A total, not a rate.",
            };
        if (family.Name.EndsWith("Percent", StringComparison.Ordinal))
            yield return family with
            {
                PrometheusName = plain,
            };
        if (family.Name.EndsWith(".RequestHandlerAvgIdlePercent", StringComparison.Ordinal))
            yield return family with
            {
                PrometheusName = $"{plain}_oneminuterate",
            };
    }
}
