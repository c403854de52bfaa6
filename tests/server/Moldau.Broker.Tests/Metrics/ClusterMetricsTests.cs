using System.Text.RegularExpressions;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Quotas;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Metrics;

/// <summary>
/// Tests the metrics of three nodes: the lag of groups, and that the shipped dashboards and alerts name metrics that exist.
/// </summary>
public sealed partial class ClusterMetricsTests
{
    private const string Confluent = "jmxexporter-prometheus-grafana/assets/";

    private static readonly (string, string)[] Settings =
    [
        ("moldau.metrics.listener", "node{id}:9404"),
        ("offsets.topic.replication.factor", "1"),
        ("default.replication.factor", "1"),
    ];

    [Fact]
    public void Every_metric_in_dashboards_and_alerts_exists() =>
        ClusterWorld.Run(
            1,
            async world =>
            {
                await UseAsync(world);
                // The median of the flushes needs some that are apart in time.
                for (int i = 0; i < 5; i++)
                {
                    await world.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
                    await CommitAsync(world);
                }

                HashSet<string> exported =
                [
                    .. (await ScrapeAllAsync(world)).SelectMany(static scrape => scrape.Names).Select(static name => name.Split('{')[0]),
                    "up",
                    // Only with a listener for TLS.
                    "moldau_listener_certificate_remaining_seconds",
                    // The program adds them, and its tests look for them.
                    "moldau_table_lag_seconds",
                    "moldau_table_failing",
                    "moldau_table_access_lost",
                    "moldau_mirror_lag_seconds",
                    "moldau_mirror_lag_records",
                    "moldau_mirror_stopped_partitions",
                    "moldau_mirror_failing_partitions",
                    "moldau_mirror_point_age_seconds",
                ];
                string folder = Path.Combine(RepositoryFolder.Root, "deploy", "monitoring");
                HashSet<string> named =
                [
                    .. Directory
                        .GetFiles(folder)
                        .SelectMany(static file => Metric().Matches(File.ReadAllText(file)).Select(static match => match.Value)),
                ];
                Assert.True(named.Count > 30);
                Assert.Empty(named.Except(exported));
            },
            [.. Settings, ("remote.log.storage.system.enable", "true"), ("moldau.backup.enable", "true")]
        );

    // MOLDAU_DASHBOARDS names a folder with clones of both repositories.
    [Theory]
    [InlineData("jmx-monitoring-stacks", Confluent + "grafana/provisioning/dashboards/kafka-cluster-kraft.json")]
    [InlineData("jmx-monitoring-stacks", Confluent + "grafana/provisioning/dashboards/kafka-topics-kraft.json")]
    [InlineData("jmx-monitoring-stacks", Confluent + "grafana/provisioning/dashboards/kafka-quotas.json")]
    [InlineData("jmx-monitoring-stacks", Confluent + "grafana/provisioning/dashboards/kafka-transaction-coordinator.json")]
    [InlineData("jmx-monitoring-stacks", Confluent + "grafana/provisioning/dashboards/kraft.json")]
    [InlineData("jmx-monitoring-stacks", Confluent + "prometheus/prometheus-alerts/broker-alerts.yml")]
    [InlineData("strimzi-kafka-operator", "examples/metrics/grafana-dashboards/strimzi-kafka.json")]
    [InlineData("strimzi-kafka-operator", "examples/metrics/grafana-dashboards/strimzi-kraft.json")]
    [InlineData("strimzi-kafka-operator", "examples/metrics/prometheus-install/prometheus-rules/prometheus-kafka-rules.yaml")]
    public void The_manual_lists_each_metric_of_a_public_dashboard_that_is_missing(string repository, string file)
    {
        string? clones = Environment.GetEnvironmentVariable("MOLDAU_DASHBOARDS");
        Assert.SkipWhen(clones is null, "the public dashboards are not on this machine: set MOLDAU_DASHBOARDS");
        string[] queried = NamesIn(File.ReadLines(Path.Combine(clones, repository, file)).Where(static line => Query().IsMatch(line))),
            listed = NamesIn(File.ReadLines(Path.Combine(RepositoryFolder.Root, "docs", "reference", "dashboards.md")));
        Assert.NotEmpty(queried);
        ClusterWorld.Run(
            1,
            async world =>
            {
                foreach (string quota in (string[])["producer_byte_rate", "consumer_byte_rate", "request_percentage"])
                    await ClientQuotaTests.SetAsync(await world.ConnectAsync(1), quota, 1e6, ("client-id", null));
                await UseAsync(world);
                string[] exported =
                [
                    .. (await ScrapeAllAsync(world)).SelectMany(static each => each.Names, static (_, name) => name.Split('{')[0]),
                ];
                // The manual shortens names with a common beginning.
                Assert.DoesNotContain(queried, name =>
                    exported.Contains(name) == listed.Any(start => name.StartsWith(start, StringComparison.Ordinal))
                );
            },
            Settings
        );

        static string[] NamesIn(IEnumerable<string> lines) =>
            [.. lines.SelectMany(static line => PublicMetric().Matches(line), static (_, match) => match.Value)];
    }

    // From the dashboards and rules that Strimzi and others ship for Kafka's JMX metrics.
    [Fact]
    public void Metrics_of_existing_dashboards_have_their_usual_names() =>
        ClusterWorld.Run(
            1,
            async world =>
            {
                await UseAsync(world);
                HashSet<string> exported =
                [
                    .. (await ScrapeAllAsync(world)).SelectMany(static scrape => scrape.Names).Select(static name => name.Split('{')[0]),
                ];
                string[] known =
                [
                    "kafka_cluster_partition_atminisr",
                    "kafka_cluster_partition_replicascount",
                    "kafka_cluster_partition_underminisr",
                    "kafka_controller_controllerstats_uncleanleaderelections_total",
                    "kafka_controller_kafkacontroller_activecontrollercount",
                    "kafka_controller_kafkacontroller_offlinepartitionscount",
                    "kafka_log_log_size",
                    "kafka_log_logmanager_offlinelogdirectorycount",
                    "kafka_network_socketserver_networkprocessoravgidle_percent",
                    "kafka_server_brokertopicmetrics_bytesin_total",
                    "kafka_server_brokertopicmetrics_bytesout_total",
                    "kafka_server_brokertopicmetrics_failedfetchrequests_total",
                    "kafka_server_brokertopicmetrics_failedproducerequests_total",
                    "kafka_server_brokertopicmetrics_messagesin_total",
                    "kafka_server_brokertopicmetrics_totalfetchrequests_total",
                    "kafka_server_brokertopicmetrics_totalproducerequests_total",
                    "kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent",
                    "kafka_server_kafkaserver_linux_disk_read_bytes",
                    "kafka_server_kafkaserver_linux_disk_write_bytes",
                    "kafka_server_raftmetrics_current_epoch",
                    "kafka_server_raftmetrics_current_leader",
                    "kafka_server_raftmetrics_current_state",
                    "kafka_server_raftmetrics_high_watermark",
                    "kafka_server_raftmetrics_log_end_offset",
                    "kafka_server_replicamanager_leadercount",
                    "kafka_server_replicamanager_partitioncount",
                    "kafka_server_replicamanager_underminisrpartitioncount",
                    "kafka_server_replicamanager_underreplicatedpartitions",
                    "kafka_server_socket_server_metrics_connection_count",
                    "kafka_network_requestmetrics_requests_total",
                    "kafka_network_requestmetrics_totaltimems",
                    "kafka_network_requestmetrics_totaltimems_count",
                ];
                Assert.Empty(known.Except(exported));
            },
            Settings
        );

    [Fact]
    public void Each_group_has_one_lag_in_records_and_seconds_wherever_its_partitions_are() =>
        ClusterWorld.Run(
            1,
            async world =>
            {
                await UseAsync(world);
                await world.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(90));
                IReadOnlyList<ScrapedMetrics> nodes = await ScrapeAllAsync(world);
                // Each of three partitions, without other replicas, is on another node than two of the coordinators.
                for (int partition = 0; partition < 3; partition++)
                {
                    string labels = $$"""{group="g",topic="t",partition="{{partition}}"}""";
                    ScrapedMetrics coordinator = Assert.Single(nodes, node =>
                        node.Names.Contains($"kafka_consumergroup_group_lag{labels}")
                    );
                    Assert.Equal(3, coordinator[$"kafka_consumergroup_group_lag{labels}"]);
                    Assert.InRange(coordinator[$"kafka_consumergroup_group_lag_seconds{labels}"], 90, 100);
                    Assert.Equal(9, coordinator["""kafka_consumergroup_group_sum_lag{group="g"}"""]);
                }
            },
            Settings
        );

    // The new leader was not in the ISR before, and one replica is less than min.insync.replicas. Neither loses records nor refuses them.
    [Fact]
    public void Moving_a_partition_with_one_replica_raises_no_alert() =>
        ClusterWorld.Run(
            1,
            async world =>
            {
                await UseAsync(world);
                var move = new AlterPartitionReassignmentsRequest { TimeoutMs = 10_000 };
                AlterPartitionReassignmentsRequest.ReassignableTopic topic = move.Topics.Add();
                topic.Name = "t";
                topic.Partitions.Add().Replicas = [2];
                Assert.Equal(ErrorCode.None, (ErrorCode)(await (await world.ConnectAsync(1)).AskAsync(move, 0)).ErrorCode);
                const string LogSize = """kafka_log_log_size{topic="t",partition="0"}""";
                while ((await ScrapeAllAsync(world))[0].Names.Contains(LogSize))
                    await world.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
                IReadOnlyList<ScrapedMetrics> nodes = await ScrapeAllAsync(world);
                Assert.Contains(LogSize, nodes[1].Names);
                Assert.All(nodes, static node => Assert.Equal(0, node["kafka_controller_controllerstats_uncleanleaderelections_total"]));
                Assert.All(nodes, static node => Assert.Equal(0, node["kafka_server_replicamanager_underminisrpartitioncount"]));
            },
            [.. Settings, ("min.insync.replicas", "2")]
        );

    [Fact]
    public void A_node_that_waits_for_its_quorum_is_live_and_not_ready() =>
        ClusterWorld.Run(
            1,
            3,
            0,
            async world =>
            {
                Task starting = world.StartAsync(1);
                await world.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
                var http = new HttpClientOfWorld(world.World.Driver.Transport, "node1", 9404);
                Assert.Equal(200, (await http.GetAsync("/health/live")).Status);
                (int status, string reason) = await http.GetAsync("/health/ready");
                Assert.Equal(503, status);
                Assert.StartsWith("not ready\nthe node is starting", reason);
                Assert.Equal(1, new ScrapedMetrics((await http.GetAsync("/metrics")).Body)["kafka_server_kafkaserver_brokerstate"]);
                await world.StartAllAsync(2, 3);
                await starting;
                Assert.Equal((200, "ready\n"), await http.GetAsync("/health/ready"));
            },
            Settings
        );

    // Writes 5 records to each partition of a topic, of which a group has read 2.
    private static async Task UseAsync(ClusterWorld world)
    {
        var create = new CreateTopicsRequest { TimeoutMs = 10_000 };
        create.Topics.Add(
            new CreateTopicsRequest.CreatableTopic
            {
                Name = "t",
                NumPartitions = -1,
                ReplicationFactor = -1,
                Assignments =
                [
                    .. Enumerable
                        .Range(0, 3)
                        .Select(static i => new CreateTopicsRequest.CreatableReplicaAssignment { PartitionIndex = i, BrokerIds = [i + 1] }),
                ],
            }
        );
        RawClient first = await world.ConnectAsync(1);
        Assert.Equal(ErrorCode.None, (ErrorCode)(await first.AskAsync(create, 7)).Topics[0].ErrorCode);
        long now = world.Machines[0].Process!.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();
        for (int i = 0; i < 3; i++)
        {
            RawClient leader = await world.ConnectAsync(i + 1);
            // The other nodes learn of the topic a moment later.
            while (
                (await leader.AskAsync(Batches.Produce("t", i, Batches.Of(now, "a", "b", "c", "d", "e")), 9))
                    .Responses[0]
                    .PartitionResponses[0]
                    .ErrorCode != 0
            )
                await world.World.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(10));
            await leader.AskAsync(Batches.Fetch("t", i, 0), 12);
        }

        await CommitAsync(world);
    }

    private static async Task CommitAsync(ClusterWorld world)
    {
        for (int attempt = 0; attempt < 100; attempt++)
        {
            for (int node = 1; node <= 3; node++)
            {
                var find = new FindCoordinatorRequest { KeyType = 0, CoordinatorKeys = ["g"] };
                RawClient client = await world.ConnectAsync(node);
                await client.AskAsync(find, 4);
                var commit = new OffsetCommitRequest { GroupId = "g", GenerationIdOrMemberEpoch = -1 };
                OffsetCommitRequest.OffsetCommitRequestTopic topic = commit.Topics.Add();
                topic.Name = "t";
                for (int i = 0; i < 3; i++)
                {
                    OffsetCommitRequest.OffsetCommitRequestPartition partition = topic.Partitions.Add();
                    (partition.PartitionIndex, partition.CommittedOffset) = (i, 2);
                }

                if ((await client.AskAsync(commit, 8)).Topics[0].Partitions[0].ErrorCode == 0)
                    return;
            }

            await world.World.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
        }

        Assert.Fail("no node has accepted the offsets");
    }

    private static async Task<IReadOnlyList<ScrapedMetrics>> ScrapeAllAsync(ClusterWorld world)
    {
        List<ScrapedMetrics> scrapes = [];
        for (int node = 1; node <= 3; node++)
            scrapes.Add(
                new ScrapedMetrics(
                    (await new HttpClientOfWorld(world.World.Driver.Transport, $"node{node}", 9404).GetAsync("/metrics")).Body
                )
            );
        return scrapes;
    }

    [GeneratedRegex(@"\b(?:kafka|moldau|process|dotnet)_[a-z0-9_]+\b")]
    private static partial Regex Metric();

    [GeneratedRegex("""^\s*"?expr"?:""")]
    private static partial Regex Query();

    [GeneratedRegex(@"\b(kafka_(cluster_partition|controller|coordinator|log|network|server|tier)|jvm|process)_\w*")]
    private static partial Regex PublicMetric();
}
