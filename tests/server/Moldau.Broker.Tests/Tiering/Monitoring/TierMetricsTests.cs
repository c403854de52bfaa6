using Moldau.Broker.Tests.Insight;
using Moldau.Broker.Tests.Metrics;
using Moldau.Broker.Tests.Node;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Tiering.Monitoring;

/// <summary>Tests the metrics and the report of a node with a tiered topic, each of whose batches fills a segment.</summary>
public sealed class TierMetricsTests
{
    private const string Topics = "kafka_server_brokertopicmetrics_",
        OfTopic = "{topic=\"t\"}";

    private static readonly (string, string)[] Settings =
    [
        ("remote.log.storage.system.enable", "true"),
        ("rlmm.config.remote.log.metadata.topic.num.partitions", "1"),
        ("rlmm.config.remote.log.metadata.topic.replication.factor", "1"),
        ("log.retention.check.interval.ms", "10000"),
        ("transaction.state.log.num.partitions", "1"),
        ("transaction.state.log.replication.factor", "1"),
        ("transaction.state.log.min.isr", "1"),
    ];

    private static readonly string Value = new('x', 2000);
    private static readonly int SegmentBytes = Batches.Of(0, Value).Length;

    [Fact]
    public void A_node_without_a_store_has_no_metric_of_the_tier() =>
        NodeWorld.Run(static async world =>
        {
            Assert.DoesNotContain((await MetricsAsync(world)).Names, static name =>
                name.Contains("_remote", StringComparison.Ordinal) && name.StartsWith("kafka_server", StringComparison.Ordinal)
                || name.StartsWith("moldau_tier", StringComparison.Ordinal)
            );
            Assert.Null((await world.ReportAsync()).Tier!.Store);
        });

    [Fact]
    public void Copies_reads_and_deletions_are_counted_and_stay_counted_when_the_topic_is_gone() =>
        NodeWorld.Run(
            static async world =>
            {
                await CreateAsync(world, ("local.retention.bytes", "1"), ("retention.bytes", $"{4 * SegmentBytes}"));
                await WriteAsync(world, 6, TimeSpan.FromMinutes(2));
                RawClient client = await world.ConnectAsync();
                await client.AskAsync(Batches.Fetch("t", 0, 2, maxWaitMs: 1000), 12);

                ScrapedMetrics metrics = await MetricsAsync(world);
                string[] names = ["copyrequests_total", "copybytes_total", "copyerrors_total", "deleterequests_total", "fetchbytes_total"];
                double[] expected = [5, 5 * SegmentBytes, 0, 2, SegmentBytes];
                Assert.Equal(expected, names.Select(name => metrics[$"{Topics}remote{name}{OfTopic}"]));
                Assert.Equal(3 * SegmentBytes, metrics[$"{Topics}remotelogsizebytes{OfTopic}"]);
                Assert.Equal(3, metrics[$"{Topics}remotelogmetadatacount"]);
                Assert.Equal(0, metrics[$"{Topics}remotecopylagsegments"] + metrics[$"{Topics}remotedeletelagsegments"]);
                Assert.Equal(1, metrics["moldau_tier_cache_misses_total"]);
                Assert.InRange(metrics["moldau_tier_cache_bytes"], SegmentBytes, double.MaxValue);

                await client.AskAsync(new DeleteTopicsRequest { TopicNames = ["t"], TimeoutMs = 5000 }, 5);
                metrics = await MetricsAsync(world);
                Assert.Equal(expected, names.Select(name => metrics[$"{Topics}remote{name}"]));
                Assert.DoesNotContain($"{Topics}remotecopybytes_total{OfTopic}", metrics.Names);
            },
            Settings
        );

    [Fact]
    public void The_age_of_a_backlog_counts_from_when_it_was_due_and_not_from_its_timestamps() =>
        NodeWorld.Run(
            static async world =>
            {
                await CreateAsync(world);
                await WriteAsync(world, 6, TimeSpan.FromMinutes(5));

                ScrapedMetrics metrics = await MetricsAsync(world);
                Assert.InRange(metrics[TierReport.BacklogSeconds], 285, 300);
                Assert.Equal(4, metrics[$"{Topics}remotecopylagsegments{OfTopic}"]);
                Assert.Equal(4 * SegmentBytes, metrics[$"{Topics}remotecopylagbytes"]);
                Assert.InRange(metrics["moldau_tier_copy_throttle_seconds_total"], 200, 300);
                Assert.InRange(metrics["kafka_server_remotelogmanager_remote_copy_throttle_time_max"], 1, double.MaxValue);
                Assert.Equal(1, (await world.ReportAsync()).Tier!.ReachedCopyQuota);
            },
            [.. Settings, ("remote.log.manager.copy.max.bytes.per.second", "1"), ("remote.log.manager.copy.quota.window.num", "1000")]
        );

    [Theory]
    [InlineData("remote.log.copy.disable", "true", "copying is disabled", 0)]
    [InlineData("remote.copy.lag.ms", "86400000", "remote.copy.lag.ms and .bytes are not reached", 2)]
    [InlineData("min.insync.replicas", "1", "a transaction is open", 3)]
    public void Segments_that_are_held_on_purpose_are_not_due(string key, string value, string hold, int lag) =>
        NodeWorld.Run(
            async world =>
            {
                await CreateAsync(world, (key, value));
                if (key == "min.insync.replicas")
                    await BeginTransactionAsync(world);
                await WriteAsync(world, 3, TimeSpan.FromMinutes(2));

                TieredLog log = Assert.Single((await world.ReportAsync()).Tier!.Logs);
                Assert.Equal((hold, null), (log.Hold, log.DueSeconds));
                ScrapedMetrics metrics = await MetricsAsync(world);
                Assert.Equal((0, lag), (metrics[TierReport.BacklogSeconds], metrics[$"{Topics}remotecopylagsegments"]));
            },
            Settings
        );

    private static async Task<ScrapedMetrics> MetricsAsync(NodeWorld world) =>
        new((await world.ReportAsync(InsightParts.Metrics)).Metrics!);

    private static Task<Uuid> CreateAsync(NodeWorld world, params (string, string)[] more) =>
        world.CreateTopicAsync("t", 1, [("remote.storage.enable", "true"), ("internal.segment.bytes", $"{SegmentBytes + 10}"), .. more]);

    // The records are an hour old.
    private static async Task WriteAsync(NodeWorld world, int batches, TimeSpan pause)
    {
        RawClient client = await world.ConnectAsync();
        for (int i = 0; i < batches; i++)
            await client.AskAsync(Batches.Produce("t", 0, Batches.Of(world.Now() - 3_600_000, Value)), 9);
        await world.Scheduler.Delay(pause);
    }

    private static async Task BeginTransactionAsync(NodeWorld world)
    {
        RawClient client = await world.ConnectAsync();
        InitProducerIdResponse producer;
        do
        {
            await client.AskAsync(new FindCoordinatorRequest { KeyType = 1, CoordinatorKeys = ["pay"] }, 4);
            await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
            producer = await client.AskAsync(new InitProducerIdRequest { TransactionalId = "pay", TransactionTimeoutMs = 600_000 }, 5);
        } while (producer.ErrorCode != 0);
        await client.AskAsync(Batches.ProduceInTransaction("t", "pay", producer, world.Now()), 12);
    }
}
