using Moldau.Broker.Handlers;
using Moldau.Broker.Metrics;
using static Moldau.Broker.Metrics.MetricFamily;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Measures the fetch sessions, under the names of Kafka's FetchSessionCache.</summary>
internal static class FetchSessionMetrics
{
    private const string Prefix = "kafka.server.FetchSessionCache.";

    /// <summary>Returns the metrics.</summary>
    /// <param name="cache">Returns the sessions; null until the node serves requests.</param>
    public static IEnumerable<MetricFamily> Create(Func<FetchSessionCache?> cache) =>
        [
            Gauge($"{Prefix}NumIncrementalFetchSessions", "{session}", "Fetch sessions that were used in the last two minutes.", () =>
                cache()?.Use().Used
            ),
            Counter(
                $"{Prefix}IncrementalFetchSessionEvictionsPerSec",
                "{session}",
                "Fetch sessions that had to make room for others.",
                () => cache()?.Evictions
            ),
        ];
}
