using Moldau.Broker.Partitions;
using Moldau.Broker.Sharing;
using Moldau.Broker.Tests.Coordination;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Sharing;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Storage;
using Moldau.Storage.Integrity;

namespace Moldau.Broker.Tests.Handlers;

/// <summary>Tests what the APIs do with a mirror topic. The test plays the mirror (docs/design/mirrors-and-tables.md#write-mode).</summary>
public sealed class WriteModeTests
{
    private const string Mode = "moldau.write.mode",
        Source = "moldau.mirror.source";

    private const long Copied = (1L << 56) + 5;

    [Fact]
    public void Produce_and_DeleteRecords_are_refused_and_can_be_repeated_once_the_topic_is_sealed() =>
        Play(
            static async (world, client, node) =>
            {
                Assert.Contains(
                    "'moldau mirror promote prod'",
                    (await ProduceAsync(world, client, "m")).ErrorMessage,
                    StringComparison.Ordinal
                );
                await AssertAnswersAsync(ErrorCode.PolicyViolation);
                await SealAsync(node);
                await AssertAnswersAsync(ErrorCode.NotLeaderOrFollower);
                await OpenAsync(node);
                await AssertAnswersAsync(ErrorCode.None);

                async Task AssertAnswersAsync(ErrorCode expected)
                {
                    var trim = new DeleteRecordsRequest { TimeoutMs = 5000, Topics = [new() { Name = "m", Partitions = [new()] }] };
                    Assert.Equal(expected, (ErrorCode)(await ProduceAsync(world, client, "m")).ErrorCode);
                    Assert.Equal(expected, (ErrorCode)(await client.AskAsync(trim, 2)).Topics[0].Partitions[0].ErrorCode);
                }
            }
        );

    [Fact]
    public void No_client_creates_or_writes_the_topic_of_the_mirrors() =>
        Play(
            static async (world, client, node) =>
            {
                await client.AskAsync(
                    new MetadataRequest { AllowAutoTopicCreation = true, Topics = [new() { Name = TopicNames.Mirrors }] },
                    12
                );
                await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
                Assert.Equal(ErrorCode.PolicyViolation, await CreateAsync(client, TopicNames.Mirrors, (Mode, "mirror")));
                Assert.Equal(ErrorCode.None, await CreateAsync(node, TopicNames.Mirrors, (Mode, "mirror"), ("cleanup.policy", "compact")));
                Assert.StartsWith(
                    "only the nodes write",
                    (await ProduceAsync(world, client, TopicNames.Mirrors)).ErrorMessage,
                    StringComparison.Ordinal
                );
            }
        );

    [Fact]
    public void The_controller_tells_a_node_from_a_user_behind_a_broker_without_an_authorizer() =>
        ClusterWorld.RunSeparate(1, static async cluster =>
        {
            int broker = cluster.Node(1).Context.Metadata.Image.Cluster.Brokers.Keys.First();
            RawClient user = await cluster.ConnectAsync(broker),
                node = await AsNodeAsync(await cluster.ConnectAsync(broker), cluster.Node(broker));
            Assert.Equal(ErrorCode.InvalidConfig, await CreateMirroredAsync(user));
            Assert.Equal(ErrorCode.None, await CreateMirroredAsync(node));
            Assert.Equal(ErrorCode.InvalidConfig, await AlterAsync(user, (Mode, "sealed")));
            await SealAsync(node);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_transaction_with_a_refused_write_ends_without_a_marker(bool isSealed) =>
        Play(
            async (world, client, node) =>
            {
                await (isSealed ? SealAsync(node) : Task.CompletedTask);
                await new GroupApiClient(client, "").FindCoordinatorAsync(4, 1, "tx");
                InitProducerIdResponse producer = await BeginAsync();
                var add = new AddPartitionsToTxnRequest
                {
                    V3AndBelowTransactionalId = "tx",
                    V3AndBelowProducerId = producer.ProducerId,
                    V3AndBelowProducerEpoch = producer.ProducerEpoch,
                    V3AndBelowTopics = [new() { Name = "m", Partitions = [0] }],
                };
                Assert.Equal(0, (await client.AskAsync(add, 3)).ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode);
                ProduceResponse refused = await client.AskAsync(Batches.ProduceInTransaction("m", "tx", producer, world.Now()), 11);
                Assert.Equal(
                    isSealed ? ErrorCode.NotLeaderOrFollower : ErrorCode.PolicyViolation,
                    (ErrorCode)refused.Responses[0].PartitionResponses[0].ErrorCode
                );

                // That aborts the transaction, and succeeds when it has ended.
                Assert.True((await BeginAsync()).ProducerEpoch > producer.ProducerEpoch);
                Assert.Equal(0, Partition(world).LogEndOffset);

                async Task<InitProducerIdResponse> BeginAsync()
                {
                    for (int attempt = 0; ; attempt++)
                    {
                        var request = new InitProducerIdRequest { TransactionalId = "tx", TransactionTimeoutMs = 60_000 };
                        if (await client.AskAsync(request, 2) is { ErrorCode: 0 } answer)
                            return answer;
                        Assert.True(attempt < 50);
                        await world.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
                    }
                }
            }
        );

    [Fact]
    public void An_administrator_cannot_abort_a_copied_transaction() =>
        Play(
            static async (world, client, _) =>
            {
                var options = new RecordBatchOptions
                {
                    LeaderEpoch = new LeaderEpoch(0),
                    ProducerId = new ProducerId(Copied),
                    ProducerEpoch = 0,
                    BaseSequence = 0,
                    IsTransactional = true,
                };
                await CopyAsync(world, Batches.Of(options, world.Now(), "a"));
                var abort = new WriteTxnMarkersRequest
                {
                    Markers = [new() { ProducerId = Copied, Topics = [new() { Name = "m", PartitionIndexes = [0] }] }],
                };
                Assert.Equal(
                    ErrorCode.PolicyViolation,
                    (ErrorCode)(await client.AskAsync(abort, 1)).Markers[0].Topics[0].Partitions[0].ErrorCode
                );
                Assert.Equal((1, 0), (Partition(world).LogEndOffset, Partition(world).LastStableOffset));
            }
        );

    [Fact]
    public void A_mirror_commits_offsets_only_of_topics_that_it_still_copies() =>
        Play(
            static async (world, client, node) =>
            {
                await GroupApiClient.ConnectAsync(world);
                Assert.Equal([ErrorCode.None, ErrorCode.PolicyViolation], await CommitAsync(isMirrored: true));
                await SealAsync(node);
                Assert.Equal([ErrorCode.PolicyViolation, ErrorCode.PolicyViolation], await CommitAsync(isMirrored: true));
                Assert.Equal([ErrorCode.None, ErrorCode.None], await CommitAsync(isMirrored: false));

                async Task<ErrorCode[]> CommitAsync(bool isMirrored)
                {
                    var request = new OffsetCommitRequest
                    {
                        GroupId = "g",
                        GenerationIdOrMemberEpoch = -1,
                        Topics = [new() { Name = "m", Partitions = [new()] }, new() { Name = "t", Partitions = [new()] }],
                        IsMirrored = isMirrored,
                    };
                    OffsetCommitResponse answer = await client.AskAsync(request, 9);
                    return
                    [
                        .. answer
                            .Topics.OrderBy(static each => each.Name, StringComparer.Ordinal)
                            .Select(static each => (ErrorCode)each.Partitions[0].ErrorCode),
                    ];
                }
            }
        );

    [Fact]
    public void Empty_batches_are_neither_delivered_to_a_share_group_nor_counted() =>
        Play(
            static async (world, _, _) =>
            {
                const long Next = 2_000_000_000;
                Uuid topic = Partition(world).TopicId;
                await ShareMember.InitializeAsync(world, topic, groupId: "other");
                await CopyAsync(world, GapBatch.Create(0, Next, new LeaderEpoch(0)));
                await CopyAsync(
                    world,
                    Batches.Of(new RecordBatchOptions { BaseOffset = (Offset)Next, LeaderEpoch = new(0) }, world.Now(), "a")
                );
                ShareMember member = await ShareMember.ConnectAsync(world, "a", "other");
                Assert.Equal($"{Next}-{Next} x1", ShareMember.Acquired(await member.FetchAsync(topic, maxWaitMs: 500)));
                long[] traffic = new long[PartitionTraffic.Kinds];
                Partition(world).Traffic.AddTo(traffic);
                Assert.Equal(1, traffic[(int)TrafficKind.MessagesIn]);
            }
        );

    [Fact]
    public void A_mirror_topic_is_no_dead_letter_topic() =>
        Play(
            static async (world, _, node) =>
            {
                await CreateMirroredAsync(node, "dlq.m");
                string? objection = DeadLetterTopics.Objection("dlq.m", world.Node.Options.Values, world.Node.Context.Metadata.Image);
                Assert.Contains("read-only", objection, StringComparison.Ordinal);
            }
        );

    // The scenario gets the connections of a user and of a node. "m" is a mirror topic, and "t" is none.
    private static void Play(Func<NodeWorld, RawClient, RawClient, Task> scenario) =>
        ShareWorld.Run(
            async (world, _) =>
            {
                RawClient node = await AsNodeAsync(await world.ConnectAsync(), world.Node);
                Assert.Equal(ErrorCode.None, await CreateMirroredAsync(node));
                await scenario(world, await world.ConnectAsync(), node);
            },
            ("transaction.state.log.num.partitions", "1"),
            ("transaction.state.log.replication.factor", "1"),
            ("transaction.state.log.min.isr", "1")
        );

    private static HostedPartition Partition(NodeWorld world) =>
        world.Node.Services.Partitions.All.Single(static each => each.Name.Topic == "m");

    private static Task CopyAsync(NodeWorld world, byte[] batch) => world.Machine.Process!.Scheduler.Start("copy", async () =>
        {
            HostedPartition partition = Partition(world);
            Assert.Equal(ErrorCode.None, partition.Writer.AppendCopied(batch, new LeaderEpoch(0), WriteMode.Mirror).Error);
            while (partition.HighWatermark < partition.LogEndOffset)
                await world.Machine.Process!.Scheduler.Delay(TimeSpan.FromMilliseconds(1));
        });

    private static async Task<RawClient> AsNodeAsync(RawClient client, BrokerNode node)
    {
        await client.AskAsync(
            new ApiVersionsRequest
            {
                ClientSoftwareName = "moldau",
                ClientSoftwareVersion = "1",
                Sender = node.Context.Introduction.Sender,
            },
            4
        );
        return client;
    }

    private static async Task<ProduceResponse.PartitionProduceResponse> ProduceAsync(NodeWorld world, RawClient client, string topic) =>
        (await client.AskAsync(Batches.Produce(topic, 0, Batches.Of(world.Now(), "a")), 9)).Responses[0].PartitionResponses[0];

    private static Task<ErrorCode> CreateMirroredAsync(RawClient client, string name = "m") =>
        CreateAsync(client, name, (Mode, "mirror"), (Source, $"prod/{Uuid.Zero}/1/old"));

    private static async Task<ErrorCode> CreateAsync(RawClient client, string name, params (string Key, string Value)[] configs)
    {
        var request = new CreateTopicsRequest
        {
            TimeoutMs = 10_000,
            Topics =
            [
                new()
                {
                    Name = name,
                    NumPartitions = 1,
                    ReplicationFactor = 1,
                },
            ],
        };
        foreach ((string key, string value) in configs)
            request.Topics[0].Configs.Add(new() { Name = key, Value = value });
        return (ErrorCode)(await client.AskAsync(request, 7)).Topics[0].ErrorCode;
    }

    private static async Task SealAsync(RawClient node) => Assert.Equal(ErrorCode.None, await AlterAsync(node, (Mode, "sealed")));

    private static async Task OpenAsync(RawClient node) =>
        Assert.Equal(ErrorCode.None, await AlterAsync(node, (Mode, null), (Source, null)));

    private static async Task<ErrorCode> AlterAsync(RawClient client, params (string Key, string? Value)[] changes)
    {
        var request = new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = 2, ResourceName = "m" }] };
        foreach ((string key, string? value) in changes)
            request
                .Resources[0]
                .Configs.Add(
                    new()
                    {
                        Name = key,
                        Value = value,
                        ConfigOperation = (sbyte)(value is null ? 1 : 0),
                    }
                );
        return (ErrorCode)(await client.AskAsync(request, 1)).Responses[0].ErrorCode;
    }
}
