using System.Text;
using Moldau.Broker.Metrics;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Node.Tls;
using Moldau.ServiceSupport.Metrics;

namespace Moldau.Broker.Tests.Metrics;

public sealed class CertificateMetricsTests
{
    [Fact]
    public void The_remaining_time_of_each_certificate_is_a_metric()
    {
        var stores = new NodeStores();
        NodeWorld.Run(
            async world =>
            {
                DateTimeOffset until = new(2049, 1, 1, 0, 0, 0, TimeSpan.Zero);
                await world.Scheduler.Delay(TimeSpan.FromMinutes(1));
                MetricFamily family = world
                    .Node.Part<MonitoringPart>()
                    .Metrics.Families.Single(static family => family.Name.Contains("certificate", StringComparison.Ordinal));
                var text = new TextBuffer();
                new PrometheusText(text).Write(family);
                var metrics = new ScrapedMetrics(Encoding.UTF8.GetString(text.Written.Span));
                Assert.Equal(
                    (until - world.Time.GetUtcNow()).TotalSeconds,
                    metrics["""moldau_listener_certificate_remaining_seconds{listener="SSL"}"""],
                    tolerance: 1
                );
            },
            [
                ("listeners", "PLAINTEXT://node:9092,SSL://node:9093"),
                .. stores.Of(stores.Authority.Issue("CN=node", ["node"], until: new(2049, 1, 1, 0, 0, 0, TimeSpan.Zero))),
            ]
        );
    }
}
