using System.Globalization;
using Moldau.Protocol;

namespace Moldau.Broker.Metrics;

/// <summary>Exports <see cref="RequestStatistics"/> for Prometheus, under the names of Kafka's RequestMetrics.</summary>
internal sealed class RequestFamilies(RequestStatistics statistics)
{
    private const string Prefix = "kafka.network.RequestMetrics.";

    private readonly ScrapeCache<IReadOnlyList<(string Name, ApiStatistics Sums)>> apis = new(statistics.Read);

    /// <summary>Returns the metrics.</summary>
    public IEnumerable<MetricFamily> Create() =>
        [
            new($"{Prefix}RequestsPerSec", MetricKind.Counter, "{request}", "Requests by API and version.", AddRequests),
            new(
                $"{Prefix}ErrorsPerSec",
                MetricKind.Counter,
                "{error}",
                "Error codes in responses by API and error; NONE included.",
                AddErrors
            ),
            .. RequestTimeDescriptions.All.Select(each =>
                Summary(each.Measure, "ms", each.Description, RequestStatistics.MicrosecondsPerMs)
            ),
            Summary(RequestMeasure.RequestBytes, "By", "Size of requests with their header.", 1),
        ];

    private MetricFamily Summary(RequestMeasure measure, string unit, string help, double divisor) =>
        new(Prefix + measure, MetricKind.Summary, unit, help, sink =>
        {
            foreach ((string name, ApiStatistics api) in apis.For(sink))
                sink.Add(api.Measures[(int)measure], divisor, new MetricLabel("request", name));
        });

    private void AddRequests(MetricSink sink)
    {
        foreach ((string name, ApiStatistics api) in apis.For(sink))
        {
            for (int version = 0; version < api.Versions.Count; version++)
            {
                if (api.Versions[version] > 0)
                    sink.Add(
                        api.Versions[version],
                        [new MetricLabel("request", name), new MetricLabel("version", version.ToString(CultureInfo.InvariantCulture))]
                    );
            }
        }
    }

    private void AddErrors(MetricSink sink)
    {
        foreach ((string name, ApiStatistics api) in apis.For(sink))
        {
            foreach ((short error, long times) in api.Errors)
                sink.Add(times, [new MetricLabel("request", name), new MetricLabel("error", ((ErrorCode)error).KafkaName())]);
        }
    }
}
