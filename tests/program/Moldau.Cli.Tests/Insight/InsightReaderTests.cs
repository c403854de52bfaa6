using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Operations.Insight;
using Moldau.Protocol;
using Moldau.Testing;
using Moldau.Web.Visitors;

namespace Moldau.Cli.Tests.Insight;

public sealed class InsightReaderTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private static readonly ClientIdentity Shop = new("alice", "shop", "10.0.0.1", "java", "4");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task All_brokers_are_read_through_one_and_those_without_a_report_are_named()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(nodes: 3);
        await using var access = new ServerAccess(
            ClientOptions.For(kafka.BootstrapServers.Split(',')[0]) with
            {
                ClientId = "reader",
            },
            TimeProvider.System,
            Cancellation
        );
        await kafka.CreateTopicAsync("t", partitions: 3);
        await kafka.ProduceAsync("t", "key", "value");

        ClusterInsight all = await InsightReader.ReadAsync(access, InsightParts.All, Patience);
        Assert.Empty(all.Gaps);
        Assert.Equal(3, Assert.Single(all.Clients, static client => client.Identity.ClientId == "reader").Nodes.Count);
        Assert.All(all.Clients, static client =>
            Assert.Equal(client.Identity.ClientId.StartsWith("broker-", StringComparison.Ordinal), client.IsNode)
        );
        Assert.Single(all.Events, static each => each.Is(EventCatalog.TopicCreated));
        Assert.Equal(1, Assert.Single(all.Partitions).Records.RecordsIn);

        ClusterDescription cluster = await access.Admin.Cluster.DescribeAsync(Cancellation);
        kafka.FailNext(ApiKey.DescribeCluster, ErrorCode.ClusterAuthorizationFailed);
        ClusterInsight partial = await InsightReader.ReadAsync(access, cluster, InsightParts.Events, Patience);
        Assert.Equal((2, SilenceCause.Forbidden), (partial.Reports.Count, Assert.Single(partial.Silent).Cause));

        kafka.DelayAnswers(TimeSpan.FromSeconds(20), ApiKey.DescribeCluster);
        ClusterInsight late = await InsightReader.ReadAsync(access, cluster, InsightParts.Events, TimeSpan.FromMilliseconds(100));
        Assert.Equal(["Brokers 1, 2, 3 are left out: no answer within 0.1 s."], late.Gaps);
    }

    [Fact]
    public void A_broker_that_went_down_is_listed_once_although_all_others_saw_it()
    {
        NodeReport Saw(int node, long times) =>
            Report(node, 0, 0) with
            {
                Events =
                [
                    new ClusterEvent
                    {
                        Node = node,
                        Kind = EventCatalog.BrokerDown.Name,
                        Subject = "3",
                        Count = times,
                    },
                    new ClusterEvent
                    {
                        Node = node,
                        Kind = EventCatalog.TopicChanged.Name,
                        Subject = "t",
                        Count = 1,
                    },
                ],
            };

        Assert.Equal(
            ["broker-down 2", "topic-changed 1", "topic-changed 2"],
            new ClusterInsight([Saw(1, times: 1), Saw(2, times: 4)], []).Events.Select(static each => $"{each.Kind} {each.Node}").Order()
        );
    }

    [Fact]
    public void Rates_between_two_readings_are_summed_over_the_brokers()
    {
        var earlier = new ClusterInsight([Report(1, nowMs: 1_000, records: 100), Report(2, nowMs: 5_000, records: 900)], []);
        // Broker 2 has started again, and counts from 0.
        var later = new ClusterInsight([Report(1, nowMs: 3_000, records: 140), Report(2, nowMs: 7_000, records: 10)], []);
        ClusterInsight measured = ActivityRates.Between(earlier, later);
        ClientActivity client = Assert.Single(measured.Clients);
        Assert.Equal(
            (150.0, 25.0, 25.0),
            (client.Records.RecordsIn, client.RecordsPerSecond.RecordsIn, Assert.Single(client.Topics).PerSecond.RecordsIn)
        );
        Assert.Equal(25, Assert.Single(measured.Partitions).PerSecond.RecordsIn);
    }

    private static NodeReport Report(int node, long nowMs, int records)
    {
        var flow = new RecordFlow { RecordsIn = records };
        return new NodeReport
        {
            Node = node,
            NowMs = nowMs,
            Clients =
            [
                new ClientActivity(Shop)
                {
                    Nodes = [node],
                    Records = flow,
                    Topics = [new TopicActivity("t", flow)],
                },
            ],
            Partitions = [new PartitionActivity("t", 0) { Records = flow }],
        };
    }
}
