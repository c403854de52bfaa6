using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Text;
using Moldau.Broker.Metrics;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Tests.Coordination;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Partitions;
using Moldau.Http;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.ServiceSupport.Metrics;

namespace Moldau.Broker.Tests.Metrics;

/// <summary>Tests what a node tells over HTTP.</summary>
public sealed class MonitoringTests
{
    private static readonly (string, string) Listener = ("moldau.metrics.listener", "node:9404");

    [Fact]
    public void A_node_without_a_host_says_that_its_listener_is_not_served() =>
        NodeWorld.Prepare(async world =>
        {
            var log = new LoggedLines();
            (world.Loggers, world.ServeMonitor) = (log, null);
            await world.StartNodeAsync(Listener);
            Assert.StartsWith("moldau.metrics.listener has no effect on node 1", Assert.Single(log.Of(86)), StringComparison.Ordinal);
            await Assert.ThrowsAnyAsync<IOException>(async () => await world.World.Driver.Transport.ConnectAsync("node", 9404, default));
        });

    [Fact]
    public void A_scrape_contains_the_activity_of_clients() =>
        NodeWorld.Run(
            async world =>
            {
                await world.CreateTopicAsync("t", 2);
                RawClient client = await world.ConnectAsync();
                await ProduceAsync(client, "t", records: 3);
                ScrapedMetrics metrics = await ScrapeAsync(world);
                Assert.Equal(3, metrics["""kafka_server_brokertopicmetrics_messagesin_total{topic="t"}"""]);
                Assert.Equal(3, metrics["kafka_server_brokertopicmetrics_messagesin_total"]);
                Assert.Equal(1, metrics["""kafka_network_requestmetrics_requests_total{request="Produce",version="9"}"""]);
                Assert.Equal(1, metrics["""kafka_network_requestmetrics_totaltimems_count{request="Produce"}"""]);
                Assert.Equal(1, metrics["""kafka_network_requestmetrics_errors_total{request="Produce",error="NONE"}"""]);
                Assert.Equal(3, metrics["""kafka_log_log_logendoffset{topic="t",partition="0"}"""]);
                Assert.Equal(0, metrics["kafka_server_replicamanager_underreplicatedpartitions"]);
                Assert.Equal(2, metrics["kafka_server_replicamanager_leadercount"]);
                Assert.Equal(1, metrics["kafka_controller_kafkacontroller_activecontrollercount"]);
                Assert.Equal(0, metrics["kafka_controller_kafkacontroller_offlinepartitionscount"]);
                Assert.Equal(1, metrics["kafka_server_raftmetrics_current_leader"]);
                Assert.Equal(3, metrics["kafka_server_kafkaserver_brokerstate"]);
            },
            Listener
        );

    [Fact]
    public void Series_of_a_deleted_topic_end_and_sums_do_not_fall() =>
        NodeWorld.Run(
            async world =>
            {
                Uuid id = await world.CreateTopicAsync("gone");
                await world.CreateTopicAsync("kept");
                RawClient client = await world.ConnectAsync();
                await ProduceAsync(client, "gone", records: 5);
                await ProduceAsync(client, "kept", records: 2);
                var delete = new DeleteTopicsRequest { TimeoutMs = 10_000 };
                delete.Topics.Add().TopicId = id;
                await client.AskAsync(delete, 6);
                ScrapedMetrics metrics = await ScrapeAsync(world);
                Assert.DoesNotContain(metrics.Names, name => name.Contains("\"gone\"", StringComparison.Ordinal));
                Assert.Equal(2, metrics["""kafka_server_brokertopicmetrics_messagesin_total{topic="kept"}"""]);
                Assert.Equal(7, metrics["kafka_server_brokertopicmetrics_messagesin_total"]);
            },
            Listener
        );

    [Fact]
    public void A_group_that_has_read_all_but_the_marker_of_a_transaction_is_not_behind() =>
        NodeWorld.Run(
            async world =>
            {
                Uuid id = await world.CreateTopicAsync("t");
                await ProduceAsync(await world.ConnectAsync(), "t", records: 1);
                await world.AppendMarkerAsync(id);
                GroupApiClient group = await GroupApiClient.ConnectAsync(world);
                Assert.Equal(ErrorCode.None, await group.CommitErrorAsync(8, 1));
                await world.Scheduler.Delay(TimeSpan.FromMinutes(1));
                ScrapedMetrics metrics = await ScrapeAsync(world);
                Assert.Equal(0, metrics["""kafka_consumergroup_group_lag{group="g",topic="t",partition="0"}"""]);
                Assert.Equal(0, metrics["""kafka_consumergroup_group_lag_seconds{group="g",topic="t",partition="0"}"""]);
                Assert.Equal(1, metrics["""kafka_server_group_coordinator_metrics_group_count{protocol="classic"}"""]);
                Assert.Equal(1, metrics["""kafka_server_group_coordinator_metrics_classic_group_count{state="Empty"}"""]);
                Assert.Equal(0, metrics["""kafka_server_group_coordinator_metrics_streams_group_count{state="NotReady"}"""]);
            },
            Listener
        );

    [Fact]
    public void A_group_whose_offset_lies_beyond_the_end_has_no_lag_and_is_counted() =>
        NodeWorld.Run(
            async world =>
            {
                await world.CreateTopicAsync("t");
                await ProduceAsync(await world.ConnectAsync(), "t", records: 1);
                GroupApiClient group = await GroupApiClient.ConnectAsync(world);
                Assert.Equal(ErrorCode.None, await group.CommitErrorAsync(8, 5000));
                await world.Scheduler.Delay(TimeSpan.FromMinutes(1));
                ScrapedMetrics metrics = await ScrapeAsync(world);
                Assert.DoesNotContain(metrics.Names, name => name.StartsWith("kafka_consumergroup_group_lag", StringComparison.Ordinal));
                Assert.Equal(1, metrics["""kafka_consumergroup_group_offsets_beyond_end{group="g"}"""]);
            },
            Listener
        );

    [Fact]
    public void The_lag_of_a_group_in_the_tier_is_the_age_of_its_next_record_which_is_read_once() =>
        NodeWorld.Run(
            async world =>
            {
                await world.CreateTopicAsync("t");
                RawClient client = await world.ConnectAsync();
                foreach (int ageMs in (int[])[900_000, 600_000])
                    await client.AskAsync(Batches.Produce("t", 0, Batches.Of(world.Now() - ageMs, "cold")), 9);
                FakeTier tier = FakeTier.Take(world);
                tier.Latency = TimeSpan.FromMilliseconds(100);
                await client.AskAsync(Batches.Produce("t", 0, Batches.Of(world.Now(), "hot")), 9);
                GroupApiClient group = await GroupApiClient.ConnectAsync(world);
                Assert.Equal(ErrorCode.None, await group.CommitErrorAsync(8, 1));
                for (int i = 0; i < 2; i++)
                {
                    await world.Scheduler.Delay(TimeSpan.FromSeconds(20));
                    ScrapedMetrics metrics = await ScrapeAsync(world);
                    Assert.InRange(metrics["""kafka_consumergroup_group_lag_seconds{group="g",topic="t",partition="0"}"""], 620, 660);
                }

                Assert.Equal((1, 0), (tier.Reads, tier.OpenRegions));
            },
            Listener
        );

    // OpenTelemetry reads the metrics once a minute by default, and nobody refreshes them before.
    [Fact]
    public void Without_scrapes_collectors_in_the_process_get_the_groups_too() =>
        NodeWorld.Run(async world =>
        {
            await world.CreateTopicAsync("t");
            Assert.Equal(ErrorCode.None, await (await GroupApiClient.ConnectAsync(world)).CommitErrorAsync(8, 0));
            MetricFamily groups = world
                .Node.Part<MonitoringPart>()
                .Metrics.Families.Single(static family => family.Name.EndsWith(".NumGroups", StringComparison.Ordinal));
            double Read()
            {
                var text = new TextBuffer();
                new PrometheusText(text).Write(groups);
                return new ScrapedMetrics(Encoding.UTF8.GetString(text.Written.Span))[groups.PrometheusName];
            }

            for (int export = 0; export < 4; export++)
            {
                await world.Scheduler.Delay(TimeSpan.FromMinutes(1));
                Assert.Equal(export == 0 ? 0 : 1, Read());
            }
        });

    [Fact]
    public void Collectors_in_the_process_get_the_counters_of_requests_once() =>
        NodeWorld.Run(
            static _ =>
            {
                // Nodes of other tests add theirs meanwhile.
                ConcurrentBag<string> observable = [];
                using var listener = new MeterListener { InstrumentPublished = (instrument, _) => Add(instrument) };
                void Add(Instrument instrument)
                {
                    if (instrument.IsObservable)
                        observable.Add(instrument.Name);
                }

                listener.Start();
                Assert.Contains("kafka.server.ReplicaManager.LeaderCount", observable);
                Assert.DoesNotContain(observable, static name =>
                    name.StartsWith("kafka.network.RequestMetrics.", StringComparison.Ordinal)
                );
                return Task.CompletedTask;
            },
            Listener
        );

    [Fact]
    public void A_running_node_is_live_and_ready() =>
        NodeWorld.Run(
            async world =>
            {
                HttpClientOfWorld http = Http(world);
                Assert.Equal((200, "live\n"), await http.GetAsync("/health/live"));
                Assert.Equal((200, "ready\n"), await http.GetAsync("/health/ready?verbose=1"));
                Assert.Equal(404, (await http.GetAsync("/other")).Status);
            },
            Listener
        );

    [Fact]
    public void Invalid_and_slow_requests_are_refused() =>
        NodeWorld.Run(
            async world =>
            {
                HttpClientOfWorld http = Http(world);
                Assert.StartsWith("HTTP/1.1 400 ", await http.SendAsync("nonsense\r\n\r\n"));
                Assert.StartsWith("HTTP/1.1 405 ", await http.SendAsync("POST /metrics HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\nx"));
                Assert.StartsWith("HTTP/1.1 431 ", await http.SendAsync($"GET / HTTP/1.1\r\nX: ".PadRight(HttpLimits.HeadBytes, 'x')));
                Assert.Equal("", await http.SendAsync("GET /metrics HT"));
                string head = await http.SendAsync("HEAD /metrics HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
                Assert.EndsWith("\r\n\r\n", head);
                string old = await http.SendAsync("GET /health/live HTTP/1.0\r\n\r\n");
                Assert.EndsWith("\r\n\r\nlive\n", old);
                // Its end is that of the connection.
                Assert.Contains("moldau_", await http.SendAsync("GET /metrics HTTP/1.0\r\nConnection: keep-alive\r\n\r\n"));
            },
            Listener
        );

    [Fact]
    public void Without_the_key_nothing_listens() =>
        NodeWorld.Run(async world => await Assert.ThrowsAnyAsync<IOException>(() => Http(world).GetAsync("/metrics")));

    private static HttpClientOfWorld Http(NodeWorld world) => new(world.World.Driver.Transport, "node", 9404);

    private static async Task<ScrapedMetrics> ScrapeAsync(NodeWorld world)
    {
        (int status, string text) = await Http(world).GetAsync("/metrics");
        Assert.Equal(200, status);
        return new ScrapedMetrics(text);
    }

    private static async Task ProduceAsync(RawClient client, string topic, int records)
    {
        ProduceResponse response = await client.AskAsync(
            Batches.Produce(topic, 0, Batches.Of(1000, [.. Enumerable.Range(0, records).Select(static i => $"{i}")])),
            9
        );
        Assert.Equal(ErrorCode.None, (ErrorCode)response.Responses[0].PartitionResponses[0].ErrorCode);
    }
}
