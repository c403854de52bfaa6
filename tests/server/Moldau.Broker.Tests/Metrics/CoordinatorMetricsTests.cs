using Moldau.Broker.Tests.Coordination;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Sharing;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Metrics;

public sealed class CoordinatorMetricsTests
{
    private const string Verification = "kafka_server_addpartitionstotxnmanager_verification",
        Partitions = "kafka_server_transaction_coordinator_metrics_num_partitions";

    [Fact]
    public void A_scrape_contains_the_shards_of_coordinators_and_the_verifications() =>
        NodeWorld.Run(
            async world =>
            {
                await world.CreateTopicAsync("t");
                RawClient client = await world.ConnectAsync();
                FindCoordinatorResponse found = await new GroupApiClient(client, "").FindCoordinatorAsync(4, 1, "tx");
                Assert.Equal(ErrorCode.None, (ErrorCode)found.Coordinators[0].ErrorCode);
                var init = new InitProducerIdRequest { TransactionalId = "tx", TransactionTimeoutMs = 60_000 };
                InitProducerIdResponse producer = await client.AskAsync(init, 4);
                Assert.Equal(ErrorCode.None, (ErrorCode)producer.ErrorCode);

                // Before version 12 the producer has to add the partition itself.
                Assert.Equal(ErrorCode.TransactionAbortable, await ProduceAsync(world, client, producer, version: 11));
                Assert.Equal(ErrorCode.None, await ProduceAsync(world, client, producer, version: 12));

                (int status, string text) = await new HttpClientOfWorld(world.World.Driver.Transport, "node", 9404).GetAsync("/metrics");
                Assert.Equal(200, status);
                var metrics = new ScrapedMetrics(text);
                Assert.Equal(1, metrics[Verification + "failurerate_total"]);
                Assert.Equal(2, metrics[Verification + "timems_count"]);
                Assert.Equal(2, metrics[Partitions + """{state="active"}"""]);
                Assert.Equal(0, metrics[Partitions + """{state="loading"}"""]);
                Assert.Equal(0, metrics[Partitions + """{state="failed"}"""]);
                Assert.Equal(0, metrics["""kafka_server_group_coordinator_metrics_num_partitions{state="active"}"""]);
                Assert.Equal(0, metrics["""kafka_server_share_coordinator_metrics_num_partitions{state="active"}"""]);
            },
            ("moldau.metrics.listener", "node:9404"),
            ("transaction.state.log.num.partitions", "2"),
            ("transaction.state.log.replication.factor", "1"),
            ("transaction.state.log.min.isr", "1")
        );

    [Fact]
    public void A_scrape_contains_the_commits_and_rebalances_of_groups() =>
        NodeWorld.Run(
            async world =>
            {
                await world.CreateTopicAsync("t");
                GroupApiClient classic = await GroupApiClient.ConnectAsync(world, "classic");
                JoinGroupResponse joined = await classic.JoinAsMemberAsync(5);
                await classic.SyncAsync(3, joined.MemberId, joined.GenerationId, []);
                await classic.CommitAsync(8, 1, joined.MemberId, joined.GenerationId);
                await classic.CommitAsync(8, 2, joined.MemberId, joined.GenerationId);
                await classic.CommitAsync(8, 3, "refused", joined.GenerationId);
                await classic.LeaveAsync(3, joined.MemberId);

                RawClient client = await world.ConnectAsync();
                foreach (string member in (string[])["a", "b", "c"])
                {
                    var consumer = new ConsumerGroupHeartbeatRequest
                    {
                        GroupId = "consumer",
                        MemberId = member,
                        RebalanceTimeoutMs = 60_000,
                        SubscribedTopicNames = ["t"],
                        TopicPartitions = [],
                    };
                    Assert.Equal(0, (await client.AskAsync(consumer, 1)).ErrorCode);
                }

                var share = new ShareGroupHeartbeatRequest
                {
                    GroupId = "share",
                    MemberId = "a",
                    SubscribedTopicNames = ["missing"],
                };
                Assert.Equal(0, (await client.AskAsync(share, 1)).ErrorCode);
                var streams = new StreamsGroupHeartbeatRequest
                {
                    GroupId = "streams",
                    MemberId = "a",
                    RebalanceTimeoutMs = 60_000,
                    ProcessId = "p",
                    Topology = new() { Subtopologies = [new() { SubtopologyId = "0", SourceTopics = ["t"] }] },
                    ActiveTasks = [],
                    StandbyTasks = [],
                    WarmupTasks = [],
                };
                Assert.Equal(0, (await client.AskAsync(streams, 0)).ErrorCode);

                (_, string text) = await new HttpClientOfWorld(world.World.Driver.Transport, "node", 9404).GetAsync("/metrics");
                var metrics = new ScrapedMetrics(text);
                string[] counters =
                [
                    "offset_commit",
                    "group_completed_rebalance",
                    "consumer_group_rebalance",
                    "share_group_rebalance",
                    "streams_group_rebalance",
                ];
                Assert.Equal(
                    [2, 1, 3, 1, 1],
                    counters.Select(name => metrics[$"kafka_server_group_coordinator_metrics_{name}_count_total"])
                );
            },
            [("moldau.metrics.listener", "node:9404"), .. ShareWorld.NodeSettings]
        );

    private static async Task<ErrorCode> ProduceAsync(NodeWorld world, RawClient client, InitProducerIdResponse producer, short version)
    {
        ProduceRequest request = Batches.ProduceInTransaction("t", "tx", producer, world.Now());
        return (ErrorCode)(await client.AskAsync(request, version)).Responses[0].PartitionResponses[0].ErrorCode;
    }
}
