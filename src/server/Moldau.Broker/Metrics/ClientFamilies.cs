namespace Moldau.Broker.Metrics;

/// <summary>
/// Shows the metrics that clients have pushed among those of the node. Their names and labels come from clients, so that none of them may
/// break a scrape.
/// </summary>
internal static class ClientFamilies
{
    private const string KafkaNames = "org_apache_kafka_",
        Others = "client_";

    /// <summary>Returns a metric for each name that clients use at present.</summary>
    public static IEnumerable<MetricFamily> Of(ClientTelemetryTable clients) =>
        from series in clients.Latest()
        group series by PrometheusNames.Of(Plain(series.Name), series.IsCounter ? MetricKind.Counter : MetricKind.Gauge) into same
        orderby same.Key
        select new MetricFamily(
            // The names of the node's own metrics are out of reach.
            same.Key.StartsWith(KafkaNames, StringComparison.Ordinal)
                ? same.Key
                : Others + same.Key,
            same.All(static one => one.IsCounter) ? MetricKind.Counter : MetricKind.Gauge,
            "",
            "Pushed by clients.",
            sink =>
            {
                foreach (ClientPoint one in same)
                    sink.Add(one.Value, LabelsOf(one));
            }
        );

    private static MetricLabel[] LabelsOf(ClientPoint series) =>
        [
            .. series
                .Labels.Select(static label => new MetricLabel(LabelName(label.Key), label.Value))
                .DistinctBy(static label => label.Name),
        ];

    // Prometheus keeps names with two underscores for itself. With a second __name__ it refuses the whole scrape.
    private static string LabelName(string name)
    {
        string plain = Plain(name);
        return plain.StartsWith("__", StringComparison.Ordinal) ? $"client{plain}" : plain;
    }

    private static string Plain(string name) => PrometheusNames.Plain(name.Length == 0 || char.IsAsciiDigit(name[0]) ? $"_{name}" : name);
}
