using Moldau.Broker.Tests.Node;
using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using static Moldau.Broker.Coordination.Runtime.KeyPartitioner;

namespace Moldau.Broker.Tests.Coordination;

/// <summary>
/// Tests with whole nodes that a partition whose follower, node 3, has stopped delays no other one. Node 1 leads the healthy partition 0
/// and the sick partition 1 of a topic.
/// </summary>
public sealed class SlowShardTests
{
    private static readonly int[][] HealthyAndSick =
    [
        [1, 2],
        [1, 3],
    ];
    private static readonly (string, string) BothReplicas = ("min.insync.replicas", "2");
    private static readonly string Healthy = KeyOf(0, static name => name),
        Sick = KeyOf(1, static name => name);

    [Fact]
    public void Records_are_verified_while_another_shard_of_their_coordinator_cannot_commit() =>
        Play(async cluster =>
        {
            (InitProducerIdResponse healthy, InitProducerIdResponse sick) = await StopFollowerOfShardAsync(cluster);
            Task<ErrorCode> waiting = ProduceAsync(cluster, Sick, sick);
            await PassAsync(cluster, 100);
            Assert.Equal(ErrorCode.None, await AtOnceAsync(cluster, () => ProduceAsync(cluster, Healthy, healthy)));
            Assert.Equal(ErrorCode.ConcurrentTransactions, await waiting);
            Assert.Equal(ErrorCode.ConcurrentTransactions, await AtOnceAsync(cluster, () => ProduceAsync(cluster, Sick, sick)));
        });

    [Theory]
    [InlineData(1, ErrorCode.CoordinatorNotAvailable)]
    [InlineData(3, ErrorCode.CoordinatorLoadInProgress)]
    [InlineData(4, ErrorCode.ConcurrentTransactions)]
    public void Offsets_of_a_transaction_that_is_not_committed_get_an_error_that_their_producer_repeats(
        short version,
        ErrorCode expected
    ) =>
        Play(async cluster =>
        {
            await cluster.CreateTopicAsync(
                TopicNames.ConsumerOffsets,
                [
                    [2],
                    [2],
                ]
            );
            (_, InitProducerIdResponse sick) = await StopFollowerOfShardAsync(cluster);
            Assert.Equal(ErrorCode.ConcurrentTransactions, await ProduceAsync(cluster, Sick, sick));
            var offsets = new TxnOffsetCommitRequest
            {
                TransactionalId = Sick,
                GroupId = "g",
                ProducerId = sick.ProducerId,
                ProducerEpoch = sick.ProducerEpoch,
                Topics = [new() { Name = "t", Partitions = [new() { CommittedOffset = 5 }] }],
            };
            Assert.Equal(expected, (ErrorCode)(await cluster.AskAsync(2, offsets, version)).Topics[0].Partitions[0].ErrorCode);
        });

    [Fact]
    public void The_request_of_a_broker_for_several_shards_does_not_wait_for_the_slow_one() =>
        Play(async cluster =>
        {
            (InitProducerIdResponse healthy, InitProducerIdResponse sick) = await StopFollowerOfShardAsync(cluster);
            var request = new AddPartitionsToTxnRequest { Transactions = [Adding(Sick, sick, "t", 0), Adding(Healthy, healthy, "t", 0)] };
            foreach (int limitMs in (int[])[1500, 500])
            {
                AddPartitionsToTxnResponse response = await AtOnceAsync(cluster, () => cluster.AskAsync(1, request, 5), limitMs);
                Assert.Equal([ErrorCode.ConcurrentTransactions, ErrorCode.None], response.ResultsByTransaction.Select(ErrorOf));
            }
        });

    [Fact]
    public void A_shard_answers_at_once_while_too_few_replicas_are_in_sync_and_goes_on_afterwards() =>
        Play(async cluster =>
        {
            (_, InitProducerIdResponse sick) = await StopFollowerOfShardAsync(cluster);
            var again = new InitProducerIdRequest
            {
                TransactionalId = Sick,
                TransactionTimeoutMs = 60_000,
                ProducerId = sick.ProducerId,
                ProducerEpoch = sick.ProducerEpoch,
            };
            Task<InitProducerIdResponse> waiting = cluster.AskAsync(1, again, 4);
            await PassAsync(cluster, 100);
            Assert.Equal(
                ErrorCode.ConcurrentTransactions,
                (ErrorCode)(await AtOnceAsync(cluster, () => cluster.AskAsync(1, again, 4))).ErrorCode
            );

            await cluster.UntilAsync(() => !cluster.Replica(1, TopicNames.TransactionState, 1)!.Replicas.IsInSync(3));
            Assert.Equal(ErrorCode.CoordinatorNotAvailable, (ErrorCode)(await AtOnceAsync(cluster, () => waiting)).ErrorCode);
            Assert.Equal(
                ErrorCode.CoordinatorNotAvailable,
                (ErrorCode)(await AtOnceAsync(cluster, () => cluster.AskAsync(1, again, 4))).ErrorCode
            );

            cluster.Machines[2].Resume();
            await cluster.UntilAsync(() => cluster.Replica(1, TopicNames.TransactionState, 1)!.HighWatermark == 2);
            InitProducerIdResponse continued = await cluster.AskAsync(1, again, 4);
            Assert.Equal((ErrorCode.None, 1), ((ErrorCode)continued.ErrorCode, (int)continued.ProducerEpoch));
        });

    [Theory]
    [InlineData(1, "t")]
    [InlineData(2, "t")]
    [InlineData(1, TopicNames.ConsumerOffsets)]
    [InlineData(2, TopicNames.ConsumerOffsets)]
    public void Markers_are_written_while_another_partition_of_their_leader_cannot_commit(int coordinator, string topic) =>
        Play(async cluster =>
        {
            await cluster.CreateTopicAsync(topic, HealthyAndSick, BothReplicas);
            await cluster.CreateTopicAsync(
                TopicNames.TransactionState,
                [
                    [coordinator],
                    [coordinator],
                ]
            );
            InitProducerIdResponse healthy = await InitAsync(cluster, Healthy),
                sick = await InitAsync(cluster, Sick);
            cluster.Machines[2].Pause();
            await CommitAsync(cluster, coordinator, Adding(Sick, sick, topic, 0, 1));
            await PassAsync(cluster, 200);
            Assert.Equal((1, 0), (cluster.Replica(1, topic, 0)!.HighWatermark, cluster.Replica(1, topic, 1)!.HighWatermark));

            await CommitAsync(cluster, coordinator, Adding(Healthy, healthy, topic, 0));
            await PassAsync(cluster, 200);
            var describe = new DescribeTransactionsRequest { TransactionalIds = [Healthy, Sick] };
            Assert.Equal(["CompleteCommit", "PrepareCommit"], await StatesAsync());

            await cluster.UntilAsync(() => !cluster.Replica(1, topic, 1)!.Replicas.IsInSync(3));
            cluster.Machines[2].Resume();
            await cluster.UntilAsync(() => cluster.Replica(1, topic, 1)!.Replicas.IsInSync(3));
            await PassAsync(cluster, 1000);
            Assert.Equal(["CompleteCommit", "CompleteCommit"], await StatesAsync());

            async Task<IEnumerable<string>> StatesAsync() =>
                (await cluster.AskAsync(coordinator, describe, 0)).TransactionStates.Select(static state => state.TransactionState);
        });

    [Fact]
    public void Share_state_is_written_while_another_shard_of_its_coordinator_cannot_commit() =>
        Play(async cluster =>
        {
            Uuid topic = await cluster.CreateTopicAsync(
                "t",
                [
                    [2],
                ]
            );
            await cluster.CreateTopicAsync(TopicNames.ShareGroupState, HealthyAndSick, BothReplicas);
            await PassAsync(cluster, 500);
            cluster.Machines[2].Pause();
            Task<ErrorCode> waiting = InitializeAsync(shard: 1);
            await PassAsync(cluster, 100);
            Assert.Equal(ErrorCode.None, await AtOnceAsync(cluster, () => InitializeAsync(shard: 0)));
            Assert.Equal(ErrorCode.CoordinatorNotAvailable, await waiting);

            async Task<ErrorCode> InitializeAsync(int shard)
            {
                var key = new SharePartitionKey(KeyOf(shard, group => new SharePartitionKey(group, topic, 0).ToString()), topic, 0);
                ErrorCode error = ErrorCode.UnknownServerError;
                await cluster
                    .Machines[1]
                    .Process!.Scheduler.Start("ask", async () =>
                        error = (
                            await cluster.Node(2).Services.Coordinators.ShareStates.AskAsync(new InitializeShareState(key, 0, 0))
                        ).Error
                    );
                return error;
            }
        });

    private static void Play(Func<ClusterWorld, Task> scenario) =>
        ClusterWorld.RunSeparate(
            seed: 1,
            cluster =>
            {
                cluster.Calm();
                return scenario(cluster);
            },
            ("transaction.state.log.num.partitions", "2"),
            ("offsets.topic.num.partitions", "2"),
            ("share.coordinator.state.topic.num.partitions", "2")
        );

    private static string KeyOf(int shard, Func<string, string> keyOfName) =>
        Enumerable.Range(0, 100).Select(static i => $"name-{i}").First(name => Partition(keyOfName(name), 2) == shard);

    private static Task PassAsync(ClusterWorld cluster, int ms) => cluster.World.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(ms));

    private static async Task<T> AtOnceAsync<T>(ClusterWorld cluster, Func<Task<T>> ask, int limitMs = 500)
    {
        long before = cluster.World.NowTicks;
        T answer = await ask();
        Assert.InRange(TimeSpan.FromTicks(cluster.World.NowTicks - before).TotalMilliseconds, 0, limitMs);
        return answer;
    }

    // Node 2 leads the topic of the records.
    private static async Task<(InitProducerIdResponse Healthy, InitProducerIdResponse Sick)> StopFollowerOfShardAsync(ClusterWorld cluster)
    {
        await cluster.CreateTopicAsync(
            "t",
            [
                [2],
            ]
        );
        await cluster.CreateTopicAsync(TopicNames.TransactionState, HealthyAndSick, BothReplicas);
        (InitProducerIdResponse, InitProducerIdResponse) producers = (await InitAsync(cluster, Healthy), await InitAsync(cluster, Sick));
        cluster.Machines[2].Pause();
        return producers;
    }

    private static Task<InitProducerIdResponse> InitAsync(ClusterWorld cluster, string id) =>
        new CoordinatorClient(cluster, id, keyType: 1).AskAsync(
            new InitProducerIdRequest { TransactionalId = id, TransactionTimeoutMs = 60_000 },
            4,
            static answer => answer.ErrorCode
        );

    private static async Task<ErrorCode> ProduceAsync(ClusterWorld cluster, string id, InitProducerIdResponse producer)
    {
        long now = cluster.World.Driver.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();
        ProduceResponse response = await cluster.AskAsync(2, Batches.ProduceInTransaction("t", id, producer, now), 12);
        return (ErrorCode)response.Responses[0].PartitionResponses[0].ErrorCode;
    }

    private static AddPartitionsToTxnRequest.AddPartitionsToTxnTransaction Adding(
        string id,
        InitProducerIdResponse producer,
        string topic,
        params int[] partitions
    ) =>
        new()
        {
            TransactionalId = id,
            ProducerId = producer.ProducerId,
            ProducerEpoch = producer.ProducerEpoch,
            Topics = [new() { Name = topic, Partitions = [.. partitions] }],
        };

    private static ErrorCode ErrorOf(AddPartitionsToTxnResponse.AddPartitionsToTxnResult result) =>
        (ErrorCode)result.TopicResults[0].ResultsByPartition[0].PartitionErrorCode;

    private static async Task CommitAsync(
        ClusterWorld cluster,
        int coordinator,
        AddPartitionsToTxnRequest.AddPartitionsToTxnTransaction added
    )
    {
        var add = new AddPartitionsToTxnRequest { Transactions = [added] };
        Assert.Equal(ErrorCode.None, ErrorOf((await cluster.AskAsync(coordinator, add, 5)).ResultsByTransaction[0]));
        var end = new EndTxnRequest
        {
            TransactionalId = added.TransactionalId,
            ProducerId = added.ProducerId,
            ProducerEpoch = added.ProducerEpoch,
            Committed = true,
        };
        Assert.Equal(ErrorCode.None, (ErrorCode)(await cluster.AskAsync(coordinator, end, 5)).ErrorCode);
    }
}
