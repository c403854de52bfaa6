using Moldau.Broker.Metrics;
using Moldau.Broker.Quotas;
using static Moldau.Broker.Metrics.MetricFamily;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Measures what clients with a quota use, and how long they are paused for it.</summary>
internal sealed class QuotaMetrics(QuotaEnforcer quotas)
{
    // Clients choose their ids.
    private const int ClientSeries = 100;

    public IEnumerable<MetricFamily> Create() =>
        [
            .. Of("Produce", quotas.Produce, "byte_rate", "By", "Bytes per second that a client with a quota has written."),
            .. Of("Fetch", quotas.Fetch, "byte_rate", "By", "Bytes per second that a client with a quota has read."),
            .. Of(
                "Request",
                quotas.RequestTime,
                "request_time",
                "",
                "Time of network threads that a client with a quota has used, in percent of one thread."
            ),
        ];

    private IEnumerable<MetricFamily> Of(string type, RateQuota quota, string rate, string unit, string help)
    {
        var usage = new ScrapeCache<ClientUsage[]>(() =>
            [
                .. quota
                    .Usage(quotas.NowMs)
                    .OrderByDescending(static client => client.ThrottleMs)
                    .ThenByDescending(static client => client.PerSecond)
                    .Take(ClientSeries),
            ]
        );
        MetricFamily Family(string name, string unit, string help, Func<ClientUsage, double> value) =>
            Gauge($"kafka.server.{type}.{name}", unit, help, sink =>
            {
                foreach (ClientUsage client in usage.For(sink))
                    sink.Add(value(client), [new("user", client.Client.User ?? ""), new("client_id", client.Client.ClientId ?? "")]);
            });
        yield return Family(
            "throttle_time",
            "ms",
            "Latest pause of a client that has exceeded its quota; 0 if the quota has not paused it lately.",
            static client => client.ThrottleMs
        );
        yield return Family(rate, unit, help, static client => client.PerSecond);
    }
}
