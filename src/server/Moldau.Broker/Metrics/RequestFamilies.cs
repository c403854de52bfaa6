using System.Globalization;
using Moldau.Protocol;
using static Moldau.Broker.Metrics.MetricFamily;

namespace Moldau.Broker.Metrics;

/// <summary>Exports <see cref="RequestStatistics"/> for Prometheus, under the names of Kafka's RequestMetrics.</summary>
internal sealed class RequestFamilies(RequestStatistics statistics)
{
    private const string Prefix = "kafka.network.RequestMetrics.";

    private readonly ScrapeCache<IReadOnlyList<(string Name, ApiStatistics Sums)>> apis = new(statistics.Read);

    public IEnumerable<MetricFamily> Create() =>
        [
            Counter($"{Prefix}RequestsPerSec", "{request}", "Requests by API and version.", AddRequests),
            Counter($"{Prefix}ErrorsPerSec", "{error}", "Error codes in responses by API and error; NONE included.", AddErrors),
            .. RequestTimeDescriptions.All.Select(each =>
                Measure(each.Measure, "ms", each.Description, RequestStatistics.MicrosecondsPerMs)
            ),
            Measure(RequestMeasure.RequestBytes, "By", "Size of requests with their header.", 1),
        ];

    private MetricFamily Measure(RequestMeasure measure, string unit, string help, double divisor) =>
        Summary(Prefix + measure, unit, help, sink =>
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
                    sink.Add(api.Versions[version], [new("request", name), new("version", version.ToString(CultureInfo.InvariantCulture))]);
            }
        }
    }

    private void AddErrors(MetricSink sink)
    {
        foreach ((string name, ApiStatistics api) in apis.For(sink))
        {
            foreach ((short error, long times) in api.Errors)
                sink.Add(times, [new("request", name), new("error", ((ErrorCode)error).KafkaName())]);
        }
    }
}
