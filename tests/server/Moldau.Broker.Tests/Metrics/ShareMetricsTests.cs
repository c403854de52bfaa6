using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Sharing;
using Moldau.Protocol;

namespace Moldau.Broker.Tests.Metrics;

public sealed class ShareMetricsTests
{
    private const string Partition = """{group="g",topic="t",partition="0"}""",
        Group = "kafka_server_sharegroupmetrics_",
        DeadLetters = Group + "deadletterqueue";

    [Fact]
    public void A_scrape_contains_the_activity_of_share_groups() =>
        ShareWorld.Run(
            async (world, topic) =>
            {
                await world.ConfigureAsync(("errors.deadletterqueue.topic.name", "dlq.t"));
                await world.ProduceAsync("a", "b", "c", "d");
                ShareMember member = await ShareMember.ConnectAsync(world, "one");
                Assert.Equal("0-3 x1", ShareMember.Acquired(await member.FetchAsync(topic, 5000)));
                Assert.Equal(ErrorCode.None, await member.AcknowledgeAsync(topic, 0, 0));
                Assert.Equal(ErrorCode.None, await member.AcknowledgeAsync(topic, 2, 2, type: 3));
                await world.Scheduler.Delay(TimeSpan.FromSeconds(20));
                (int status, string text) = await new HttpClientOfWorld(world.World.Driver.Transport, "node", 9404).GetAsync("/metrics");
                Assert.Equal(200, status);
                var metrics = new ScrapedMetrics(text);
                Assert.Equal(1, metrics[Group + """recordacknowledgements_total{ackType="Accept"}"""]);
                Assert.Equal(1, metrics[Group + """recordacknowledgements_total{ackType="Reject"}"""]);
                Assert.Equal(1, metrics[Group + "partitionloadtimems_count"]);
                Assert.Equal(1, metrics[DeadLetters + """recordcount_total{group="g"}"""]);
                Assert.Equal(1, metrics[DeadLetters + """totalproducerequests_total{group="g"}"""]);
                Assert.Equal(0, metrics[DeadLetters + """failedproducerequests_total{group="g"}"""]);
                // The second and the last record were given back when their locks expired.
                Assert.Equal(2, metrics["kafka_server_sharepartitionmetrics_acquisitionlocktimeout_total" + Partition]);
                Assert.Equal(2, metrics["kafka_server_sharepartitionmetrics_inflightmessagecount" + Partition]);
                Assert.Equal(3, metrics["kafka_server_sharepartitionmetrics_inflightbatchcount" + Partition]);
                Assert.Equal(0, metrics["""kafka_server_group_coordinator_metrics_group_count{protocol="share"}"""]);
                Assert.Equal(0, metrics["""kafka_server_group_coordinator_metrics_share_group_count{state="Stable"}"""]);
            },
            ("moldau.metrics.listener", "node:9404"),
            ("errors.deadletterqueue.auto.create.topics.enable", "true")
        );
}
