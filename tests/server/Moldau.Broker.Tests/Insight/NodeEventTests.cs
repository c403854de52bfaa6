using Moldau.Broker.Tests.Coordination;
using Moldau.Broker.Tests.Handlers.Permissions;
using Moldau.Broker.Tests.Metrics;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Sharing;
using Moldau.Insight;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Insight;

/// <summary>Tests the events of a whole node, its log, and the metrics that follow from them.</summary>
public sealed class NodeEventTests
{
    private static readonly (string, string)[] Transactions =
    [
        ("moldau.metrics.listener", "node:9404"),
        ("transaction.state.log.num.partitions", "1"),
        ("transaction.state.log.replication.factor", "1"),
        ("transaction.state.log.min.isr", "1"),
    ];

    [Fact]
    public void The_error_of_a_client_names_the_topic_or_group_that_it_waits_for() =>
        NodeWorld.Run(
            async world =>
            {
                RawClient client = await world.ConnectAsync();
                var metadata = new MetadataRequest { Topics = [], AllowAutoTopicCreation = false };
                metadata.Topics.Add().Name = "ordres";
                await client.AskAsync(metadata, 9, "shop");
                await client.AskAsync(new FindCoordinatorRequest { Key = "billing" }, 3, "shop");
                await client.AskAsync(new FindCoordinatorRequest { KeyType = 1, CoordinatorKeys = ["pay-7"] }, 4, "till");

                Assert.Equal(
                    ["group billing", "topic ordres"],
                    (await world.ClientAsync("shop")).Errors.Select(static each => each.Subject).Order()
                );
                Assert.Equal("transactional id pay-7", Assert.Single((await world.ClientAsync("till")).Errors).Subject);
            },
            ("offsets.topic.replication.factor", "3")
        );

    [Fact]
    public void Refused_records_are_logged_once_and_then_counted() =>
        NodeWorld.Prepare(async world =>
        {
            var log = new LoggedLines();
            world.Loggers = log;
            await world.StartNodeAsync();
            await world.CreateTopicAsync("t", 1, ("max.message.bytes", "1000"));
            RawClient client = await world.ConnectAsync();
            byte[] batch = Batches.Of(world.Now(), new string('x', 1000), "y");
            for (int i = 0; i < 20; i++)
                await client.AskAsync(Batches.Produce("t", 0, batch), 9, "shop\nforged");

            ClientActivity shop = await world.ClientAsync("shop\nforged");
            string line = Assert.Single(log.Of(EventCatalog.RecordsRefused.Id));
            Assert.StartsWith(
                $"Topic t: partition 0 refused a batch (records: 2, bytes: {batch.Length}) of client shop?forged (user ANONYMOUS, {shop.Identity.Address}): MESSAGE_TOO_LARGE",
                line,
                StringComparison.Ordinal
            );
            Assert.Equal(20, Assert.Single(await world.EventsAsync(EventCatalog.RecordsRefused)).Count);
            RecordRefusal refusal = Assert.Single(shop.Refusals);
            Assert.Equal(("t", 40L, "max.message.bytes", "1000"), (refusal.Topic, refusal.Records, refusal.Setting, refusal.Limit));

            await world.Scheduler.Delay(TimeSpan.FromSeconds(91));
            Assert.Equal([line, $"{line} (19 times since the last such line)"], log.Of(EventCatalog.RecordsRefused.Id));

            // A single repeat that was held back does not pass for one that has just happened.
            await world.Scheduler.Delay(TimeSpan.FromSeconds(60));
            await client.AskAsync(Batches.Produce("t", 0, batch), 9, "shop\nforged");
            await client.AskAsync(Batches.Produce("t", 0, batch), 9, "shop\nforged");
            await world.Scheduler.Delay(TimeSpan.FromSeconds(91));
            Assert.Matches(@"\(\d\d s ago\)$", log.Of(EventCatalog.RecordsRefused.Id).Last());

            // The stop logs what has been counted since.
            for (int i = 0; i < 3; i++)
                await client.AskAsync(Batches.Produce("t", 0, batch), 9, "shop\nforged");
            await world.StopNodeAsync();
            Assert.Equal($"{line} (3 times since the last such line)", log.Of(EventCatalog.RecordsRefused.Id).Last());
        });

    [Theory]
    [InlineData("cleanup.policy", "compact", 0, "INVALID_RECORD")]
    [InlineData("message.timestamp.after.max.ms", "1000", 60_000, "INVALID_TIMESTAMP")]
    public void A_refusal_names_the_setting_of_the_topic(string setting, string value, int aheadMs, string error) =>
        NodeWorld.Run(async world =>
        {
            await world.CreateTopicAsync("t", 1, (setting, value));
            RawClient client = await world.ConnectAsync();
            // Without a response, the event is all that tells of the loss.
            await client.SendAsync(Batches.Produce("t", 0, Batches.Of(world.Now() + aheadMs, "a"), acks: 0), 9);
            Assert.Null(await client.ReadFrameAsync());
            ClusterEvent refused = Assert.Single(await world.EventsAsync(EventCatalog.RecordsRefused));
            Assert.Equal(
                (error, setting, value),
                (refused.Text(EventField.Error), refused.Text(EventField.Setting), refused.Text(EventField.Limit))
            );
            Assert.NotNull(refused.Text(EventField.Reason));
        });

    [Fact]
    public void Forbidden_records_are_an_event_and_a_missing_partition_is_none() =>
        GuardedNode.Run(async node =>
        {
            await node.World.CreateTopicAsync("t");
            byte[] batch = Batches.Of(node.World.Now(), "a");
            await node.Admin.AskAsync(Batches.Produce("t", 5, batch), 9);
            await node.Client.AskAsync(Batches.Produce("t", 0, batch), 9);
            ClusterEvent refused = Assert.Single(
                InsightTag.ReportOf(await node.Admin.AskAsync(InsightTag.Ask(InsightParts.Events), 2))!.Events,
                static each => !each.Is(EventCatalog.AccessRefused)
            );
            Assert.Equal(("ANONYMOUS", "TOPIC_AUTHORIZATION_FAILED"), (refused.Text(EventField.User), refused.Text(EventField.Error)));
        });

    [Fact]
    public void Changes_of_a_topic_name_who_made_them() =>
        NodeWorld.Run(async world =>
        {
            RawClient client = await world.ConnectAsync();
            await client.AskAsync(
                new CreateTopicsRequest
                {
                    Topics =
                    [
                        new()
                        {
                            Name = "t",
                            NumPartitions = 1,
                            ReplicationFactor = 1,
                        },
                    ],
                },
                7,
                "ops"
            );
            await client.AskAsync(Retention("1", validateOnly: true), 1, "ops");
            await client.AskAsync(Retention("never", validateOnly: false), 1, "ops");
            await client.AskAsync(Retention("1000", validateOnly: false), 1, "ops");
            await client.AskAsync(new AlterConfigsRequest { Resources = [new() { ResourceType = 2, ResourceName = "t" }] }, 2, "ops");
            await client.AskAsync(
                new CreatePartitionsRequest
                {
                    TimeoutMs = 5000,
                    Topics =
                    [
                        new()
                        {
                            Name = "t",
                            Count = 3,
                            Assignments = null,
                        },
                    ],
                },
                3,
                "ops"
            );
            await client.AskAsync(
                new AlterPartitionReassignmentsRequest { Topics = [new() { Name = "t", Partitions = [new() { Replicas = [1] }] }] },
                0,
                "ops"
            );
            await client.AskAsync(
                new DeleteRecordsRequest { TimeoutMs = 5000, Topics = [new() { Name = "t", Partitions = [new()] }] },
                2,
                "ops"
            );
            await client.AskAsync(new DeleteTopicsRequest { TimeoutMs = 5000, TopicNames = ["t", "missing"] }, 5, "ops");

            IReadOnlyList<ClusterEvent> events = (await world.ReportAsync()).Events;
            Assert.All(events, static each =>
                Assert.Equal(("t", "ops", "ANONYMOUS"), (each.Subject, each.Text(EventField.Client), each.Text(EventField.User)))
            );
            Assert.Equal(
                [
                    "topic-created partitions: 1, replicas: 1",
                    "topic-deleted ",
                    "topic-changed retention.ms=1000",
                    "topic-changed all settings replaced by none",
                    "topic-changed partitions: 3",
                    "topic-changed moves of partitions: 0 to brokers 1",
                    "records-deleted 0 before offset 0",
                ],
                events.Select(static each => $"{each.Kind} {each.Text(EventField.Change)}{each.Text(EventField.Partitions)}")
            );
        });

    [Fact]
    public void A_topic_that_is_created_automatically_names_who_asked_for_it() =>
        NodeWorld.Run(async world =>
        {
            RawClient client = await world.ConnectAsync();
            await client.AskAsync(new MetadataRequest { Topics = [new() { Name = "tpyo" }], AllowAutoTopicCreation = true }, 9, "shop");
            await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
            ClusterEvent created = Assert.Single(await world.EventsAsync(EventCatalog.TopicCreated));
            Assert.Equal(("tpyo", "shop"), (created.Subject, created.Text(EventField.Client)));
        });

    [Fact]
    public void A_topic_is_one_event_whichever_node_creates_it_automatically() => ClusterWorld.Run(1, async cluster =>
        {
            for (int id = 1; id <= 3; id++)
            {
                var request = new MetadataRequest { Topics = [new() { Name = $"t{id}" }], AllowAutoTopicCreation = true };
                await (await cluster.ConnectAsync(id)).AskAsync(request, 9, "shop");
            }

            await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(5));
            Assert.Equal(
                [(1, "t1", "shop"), (2, "t2", "shop"), (3, "t3", "shop")],
                Enumerable
                    .Range(1, 3)
                    .SelectMany(id => cluster.Node(id).Context.Events.Read())
                    .Select(static each => (each.Node, each.Subject, each.Text(EventField.Client)!))
            );
        });

    [Fact]
    public void The_events_of_a_group_are_kept_and_counted_as_metrics() =>
        NodeWorld.Run(
            async world =>
            {
                await world.CreateTopicAsync("t", partitions: 2);
                GroupApiClient group = await GroupApiClient.ConnectAsync(world);
                await group.JoinAsync(5, sessionMs: 1);
                JoinGroupResponse joined = await group.JoinAsMemberAsync(5);
                await group.SyncAsync(3, joined.MemberId, joined.GenerationId, []);
                await group.LeaveAsync(3, joined.MemberId);
                await group.CommitAsync(8, 1, partition: 0);
                await group.CommitAsync(8, 1, partition: 1);
                await group.DeleteOffsetsAsync("t");
                const string Rebalances = """kafka_consumergroup_group_rebalances_total{group="g"}""";
                Assert.Equal(1, (await ScrapeAsync(world))[Rebalances]);
                await world.Scheduler.Delay(TimeSpan.FromMinutes(2));

                Assert.Equal(
                    [
                        "member-joined",
                        "member-left",
                        "member-refused",
                        "rebalance-started",
                        "rebalance-completed",
                        "offsets-expired",
                        "offsets-deleted",
                        "group-deleted",
                        "offsets-reset",
                    ],
                    (await world.ReportAsync()).Events.Select(static each => each.Kind)
                );
                ScrapedMetrics metrics = await ScrapeAsync(world);
                Assert.DoesNotContain(Rebalances, metrics.Names);
                Assert.Equal(1, metrics["kafka_server_group_coordinator_metrics_offset_expiration_count_total"]);
                Assert.Equal(1, metrics["kafka_server_group_coordinator_metrics_offset_deletion_count_total"]);
            },
            ("moldau.metrics.listener", "node:9404"),
            ("offsets.retention.minutes", "1"),
            ("offsets.retention.check.interval.ms", "10000")
        );

    [Fact]
    public void A_deleted_group_names_who_deleted_it() =>
        NodeWorld.Run(async world =>
        {
            await world.CreateTopicAsync("t");
            GroupApiClient group = await GroupApiClient.ConnectAsync(world);
            await group.CommitAsync(8, 1);
            await group.DeleteAsync(2);
            Assert.Equal("test", Assert.Single(await world.EventsAsync(EventCatalog.GroupDeleted)).Text(EventField.Client));
        });

    [Fact]
    public void An_invalid_topology_is_an_event() =>
        NodeWorld.Run(
            async world =>
            {
                var request = new StreamsGroupHeartbeatRequest
                {
                    GroupId = "app",
                    MemberId = "a",
                    Topology = new() { Subtopologies = [new() { SubtopologyId = "0", SourceTopics = ["__consumer_offsets"] }] },
                };
                await (await world.ConnectAsync()).AskAsync(request, 0);
                ClusterEvent refused = Assert.Single(await world.EventsAsync(EventCatalog.TopologyRefused));
                Assert.Equal(("app", "STREAMS_INVALID_TOPOLOGY"), (refused.Subject, refused.Text(EventField.Error)));
            },
            [.. ShareWorld.NodeSettings]
        );

    [Fact]
    public void A_transaction_leads_to_its_client_and_its_timeout_to_a_fenced_producer() =>
        NodeWorld.Run(
            async world =>
            {
                await world.CreateTopicAsync("t");
                RawClient client = await world.ConnectAsync();
                await new GroupApiClient(client, "").FindCoordinatorAsync(4, 1, "pay");
                InitProducerIdResponse producer = await client.AskAsync(
                    new InitProducerIdRequest { TransactionalId = "pay", TransactionTimeoutMs = 5000 },
                    4
                );
                await client.AskAsync(Batches.ProduceInTransaction("t", "pay", producer, world.Now()), 12);
                Assert.Equal(["pay"], (await world.ClientAsync()).TransactionalIds);

                await world.Scheduler.Delay(TimeSpan.FromSeconds(20));
                Assert.Equal("t-0", Assert.Single(await world.EventsAsync(EventCatalog.TransactionTimedOut)).Text(EventField.Partitions));
                var commit = new EndTxnRequest
                {
                    TransactionalId = "pay",
                    ProducerId = producer.ProducerId,
                    ProducerEpoch = producer.ProducerEpoch,
                    Committed = true,
                };
                await client.AskAsync(commit, 4);
                ClusterEvent fenced = Assert.Single(await world.EventsAsync(EventCatalog.ProducerFenced));
                Assert.Equal(("pay", "test"), (fenced.Subject, fenced.Text(EventField.Client)));

                ScrapedMetrics metrics = await ScrapeAsync(world);
                Assert.Equal(0, metrics["kafka_coordinator_transaction_transactionmarkerchannelmanager_unknowndestinationqueuesize"]);
                Assert.Equal(0, metrics["kafka_coordinator_transaction_transactionmarkerchannelmanager_logappendretryqueuesize"]);
            },
            Transactions
        );

    [Fact]
    public void A_transaction_that_no_coordinator_ends_becomes_late() =>
        NodeWorld.Run(
            async world =>
            {
                const string Late = "kafka_server_replicamanager_partitionswithlatetransactionscount";
                await world.CreateTopicAsync("t");
                RawClient client = await world.ConnectAsync();
                var unknown = new InitProducerIdResponse { ProducerId = 7, ProducerEpoch = 0 };
                await client.AskAsync(Batches.ProduceInTransaction("t", "pay", unknown, world.Now()), 11);
                await world.Scheduler.Delay(TimeSpan.FromSeconds(350));
                ScrapedMetrics metrics = await ScrapeAsync(world);
                Assert.Equal((0.0, 1.0), (metrics[Late], metrics["kafka_server_replicamanager_produceridcount"]));
                await world.Scheduler.Delay(TimeSpan.FromSeconds(20));
                Assert.Equal(1, (await ScrapeAsync(world))[Late]);
            },
            [.. Transactions, ("transaction.partition.verification.enable", "false"), ("transaction.max.timeout.ms", "60000")]
        );

    private static async Task<ScrapedMetrics> ScrapeAsync(NodeWorld world) =>
        new((await new HttpClientOfWorld(world.World.Driver.Transport, "node", 9404).GetAsync("/metrics")).Body);

    private static IncrementalAlterConfigsRequest Retention(string value, bool validateOnly) =>
        new()
        {
            ValidateOnly = validateOnly,
            Resources =
            [
                new()
                {
                    ResourceType = 2,
                    ResourceName = "t",
                    Configs = [new() { Name = "retention.ms", Value = value }],
                },
            ],
        };
}
