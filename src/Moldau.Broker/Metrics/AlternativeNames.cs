namespace Moldau.Broker.Metrics;

/// <summary>
/// Repeats metrics under a second name for scrapes. The usual rules for the JMX exporter, those of Strimzi and of Confluent, spell the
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

    /// <summary>Returns those of the metrics that have a second name, under that name.</summary>
    public static IEnumerable<MetricFamily> Of(IEnumerable<MetricFamily> families) =>
        from family in families
        from type in Types
        where family.Name.StartsWith(type.Prefix, StringComparison.Ordinal)
        select new MetricFamily(type.Other + family.Name[type.Prefix.Length..], family.Kind, family.Unit, family.Help, family.Collect);
}
