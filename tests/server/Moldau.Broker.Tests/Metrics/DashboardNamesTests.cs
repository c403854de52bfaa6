using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Requests.Authentication;

namespace Moldau.Broker.Tests.Metrics;

/// <summary>
/// Tests names that dashboards for Kafka use. The two usual sets of rules for the JMX exporter, those of Strimzi and of Confluent, spell
/// some of them differently.
/// </summary>
public sealed class DashboardNamesTests
{
    [Theory]
    [InlineData("kafka_server_raftmetrics_", "kafka_server_raft_metrics_", "current_leader")]
    [InlineData("kafka_server_raftmetrics_", "kafka_server_raft_metrics_", "current_epoch")]
    [InlineData("kafka_server_raftmetrics_", "kafka_server_raft_metrics_", "high_watermark")]
    [InlineData("kafka_server_raftmetrics_", "kafka_server_raft_metrics_", "log_end_offset")]
    [InlineData("kafka_server_raftmetrics_", "kafka_server_raft_metrics_", "number_of_voters")]
    [InlineData("kafka_server_raftmetrics_", "kafka_server_raft_metrics_", "current_state{current_state=\"leader\"}")]
    [InlineData("kafka_server_brokermetadatametrics_", "kafka_server_broker_metadata_metrics_", "last_applied_record_offset")]
    [InlineData("kafka_server_brokermetadatametrics_", "kafka_server_broker_metadata_metrics_", "last_applied_record_timestamp")]
    [InlineData("kafka_server_brokermetadatametrics_", "kafka_server_broker_metadata_metrics_", "last_applied_record_lag_ms")]
    [InlineData("kafka_server_socketservermetrics_", "kafka_server_socket_server_metrics_", "connection_count{listener=\"PLAINTEXT\"}")]
    [InlineData(
        "kafka_server_socketservermetrics_",
        "kafka_server_socket_server_metrics_",
        "failed_authentication_total{listener=\"PLAINTEXT\"}"
    )]
    public void Metrics_have_the_names_of_both_rule_sets(string one, string other, string name) =>
        NodeWorld.Run(
            async world =>
            {
                ScrapedMetrics metrics = await ScrapeAsync(world);
                Assert.Equal(metrics[one + name], metrics[other + name]);
            },
            ("moldau.metrics.listener", "node:9404")
        );

    [Theory]
    [InlineData("kafka_network_requestchannel_requestqueuesize")]
    [InlineData("kafka_network_requestchannel_responsequeuesize")]
    [InlineData("kafka_controller_kafkacontroller_lastappliedrecordlagms")]
    [InlineData("kafka_controller_kafkacontroller_lastappliedrecordoffset")]
    [InlineData("kafka_controller_kafkacontroller_lastcommittedrecordoffset")]
    [InlineData("kafka_controller_controllerstats_uncleanleaderelectionspersec")]
    [InlineData("kafka_network_socketserver_networkprocessoravgidlepercent")]
    [InlineData("kafka_server_kafkarequesthandlerpool_requesthandleravgidlepercent_oneminuterate")]
    [InlineData("kafka_server_replicafetchermanager_minfetchrate{clientId=\"Replica\",clientid=\"Replica\"}")]
    [InlineData("kafka_server_fetchsessioncache_incrementalfetchsessionevictionspersec")]
    [InlineData("kafka_server_delayedoperationpurgatory_purgatorysize{delayedOperation=\"Produce\"}")]
    [InlineData("kafka_server_delayedoperationpurgatory_purgatorysize{delayedOperation=\"DeleteRecords\"}")]
    public void An_idle_node_reports_zero_or_more(string name) =>
        NodeWorld.Run(
            async world => Assert.InRange((await ScrapeAsync(world))[name], 0, double.MaxValue),
            ("moldau.metrics.listener", "node:9404")
        );

    [Fact]
    public void Confluents_names_have_the_totals_and_rates_of_Kafka() =>
        NodeWorld.Run(
            static async world =>
            {
                const string Sockets = "kafka_server_socketservermetrics_connection",
                    Listener = "{listener=\"PLAINTEXT\"}";
                await world.CreateTopicAsync("t");
                await world.Scheduler.Delay(TimeSpan.FromSeconds(30));
                await ScrapeAsync(world);
                for (int i = 0; i < 12; i++)
                {
                    RawClient client = await world.ConnectAsync();
                    await client.AskAsync(Batches.Produce("t", 0, Batches.Of(world.Now(), "a", "b")), 9);
                    if (i % 2 == 0)
                        await client.CloseAsync();
                }

                await world.CreateTopicAsync("many", 59);
                await world.Scheduler.Delay(TimeSpan.FromSeconds(60));
                ScrapedMetrics metrics = await ScrapeAsync(world);
                Assert.Equal(24, metrics["kafka_server_brokertopicmetrics_messagesinpersec{topic=\"t\"}"]);
                Assert.Equal(12, metrics["kafka_network_requestmetrics_requestspersec{request=\"Produce\",version=\"9\"}"]);
                Assert.Equal(0.2, metrics[$"{Sockets}_creation_rate{Listener}"], 0.02);
                Assert.Equal(0.1, metrics[$"{Sockets}_close_rate{Listener}"], 0.02);
                Assert.True(metrics[Sockets + "s{client_software_name=\"unknown\",client_software_version=\"unknown\"}"] >= 6);
                Assert.Equal(1, metrics["kafka_server_raft_metrics_append_records_rate"], 0.1);
                Assert.Equal(0, metrics["kafka_server_raftmetrics_fetch_records_rate"]);
            },
            ("moldau.metrics.listener", "node:9404")
        );

    [Fact]
    public void A_fetch_that_waits_for_records_is_in_the_purgatory() =>
        NodeWorld.Run(
            static async world =>
            {
                await world.CreateTopicAsync("t");
                RawClient client = await world.ConnectAsync();
                Task waiting = client.AskAsync(Batches.Fetch("t", 0, 0, maxWaitMs: 60_000), 12);
                await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
                Assert.Equal(
                    1,
                    (await ScrapeAsync(world))["kafka_server_delayedoperationpurgatory_purgatorysize{delayedOperation=\"Fetch\"}"]
                );
                await waiting;
                Assert.Equal(
                    0,
                    (await ScrapeAsync(world))["kafka_server_delayedoperationpurgatory_purgatorysize{delayedOperation=\"Fetch\"}"]
                );
            },
            ("moldau.metrics.listener", "node:9404")
        );

    [Fact]
    public void Each_refused_login_is_counted_once_for_its_listener() =>
        SaslWorld.Run(
            static async world =>
            {
                const string Failed = "kafka_server_socket_server_metrics_failed_authentication_total";
                await SaslWorld.LogInAsync(await world.ConnectAsync(SaslWorld.Port));
                Assert.Equal(0, (await ScrapeAsync(world))[Failed + "{listener=\"SASL_PLAINTEXT\"}"]);
                foreach (string user in (string[])["alice", "nobody"])
                {
                    RawClient client = await world.ConnectAsync(SaslWorld.Port);
                    await SaslWorld.LogInAsync(client, user, "wrong");
                    Assert.Null(await client.ReadFrameAsync());
                }

                ScrapedMetrics metrics = await ScrapeAsync(world);
                Assert.Equal(2, metrics[Failed + "{listener=\"SASL_PLAINTEXT\"}"]);
                Assert.Equal(0, metrics[Failed + "{listener=\"PLAINTEXT\"}"]);
            },
            ("moldau.metrics.listener", "node:9404")
        );

    private static async Task<ScrapedMetrics> ScrapeAsync(NodeWorld world) =>
        new((await new HttpClientOfWorld(world.World.Driver.Transport, "node", 9404).GetAsync("/metrics")).Body);
}
