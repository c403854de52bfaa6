namespace Moldau.Broker.Metrics;

/// <summary>
/// Derives names for Prometheus from those of Kafka's MBeans, with the rules that the JMX exporter's examples for Kafka have made usual.
/// Existing dashboards and alerts find the metrics under the names that they know.
/// </summary>
internal static class PrometheusNames
{
    private const string Rate = "PerSec",
        Share = "Percent",
        Total = "_total";

    /// <summary>
    /// Returns the name: in lower case, with <c>_total</c> instead of <c>PerSec</c>, and <c>_percent</c> instead of <c>Percent</c>.
    /// </summary>
    public static string Of(string name, MetricKind kind)
    {
        string stem = name.EndsWith(Rate, StringComparison.Ordinal) ? name[..^Rate.Length] : name;
        if (stem.EndsWith(Share, StringComparison.Ordinal))
            stem = $"{stem[..^Share.Length]}_percent";
        return Plain(kind == MetricKind.Counter && !stem.EndsWith(Total, StringComparison.Ordinal) ? stem + Total : stem);
    }

    /// <summary>Returns a name in lower case, with underscores for all characters but ASCII letters and digits.</summary>
    public static string Plain(string name) =>
        string.Concat(name.Select(static c => char.IsAsciiLetterOrDigit(c) ? char.ToLowerInvariant(c) : '_'));
}
