using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Tests.Coordination;

/// <summary>Tests the transactions of three whole nodes.</summary>
public sealed class TransactionClusterTests
{
    [Fact]
    public void A_node_that_stops_answers_the_records_that_wait_for_their_verification() =>
        ClusterWorld.RunSeparate(
            seed: 1,
            async cluster =>
            {
                IScheduler scheduler = cluster.World.Driver.Scheduler;
                var transactions = new CoordinatorClient(cluster, "tx", keyType: 1);
                var init = new InitProducerIdRequest { TransactionalId = "tx", TransactionTimeoutMs = 60_000 };
                InitProducerIdResponse producer = await transactions.AskAsync(init, 4, static answer => answer.ErrorCode);
                Assert.Equal(ErrorCode.None, (ErrorCode)producer.ErrorCode);
                int leader = (transactions.Node % 3) + 1;
                RawClient client = await cluster.ConnectAsync(leader);
                var topics = new CreateTopicsRequest
                {
                    TimeoutMs = 30_000,
                    Topics =
                    [
                        new()
                        {
                            Name = "t",
                            NumPartitions = -1,
                            ReplicationFactor = -1,
                            Assignments = [new() { BrokerIds = [leader] }],
                        },
                    ],
                };
                Assert.Equal(ErrorCode.None, (ErrorCode)(await client.AskAsync(topics, 7)).Topics[0].ErrorCode);
                await scheduler.Delay(TimeSpan.FromSeconds(1));

                // The leader cannot reach the coordinator, so that the verification does not end.
                cluster.World.Network.Block(cluster.Machines[leader - 1], cluster.Machines[transactions.Node - 1]);
                ProduceRequest records = Batches.ProduceInTransaction(
                    "t",
                    "tx",
                    producer,
                    scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds()
                );
                Task<ProduceResponse> waiting = client.AskAsync(records, 12);
                await scheduler.Delay(TimeSpan.FromSeconds(1));
                Assert.False(waiting.IsCompleted);

                // If the request went on waiting, the node would close its connection after 5 seconds, without an answer.
                long before = scheduler.Time.GetTimestamp();
                await cluster.StopAsync(leader);
                Assert.InRange(scheduler.Time.GetElapsedTime(before), TimeSpan.Zero, TimeSpan.FromSeconds(4));
                Assert.Equal(ErrorCode.NotEnoughReplicas, (ErrorCode)(await waiting).Responses[0].PartitionResponses[0].ErrorCode);
            },
            ("transaction.state.log.num.partitions", "1")
        );
}
