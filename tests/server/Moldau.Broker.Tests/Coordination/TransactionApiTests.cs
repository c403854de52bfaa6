using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Coordination;

/// <summary>Tests the APIs of transactions over the network.</summary>
public sealed class TransactionApiTests
{
    private const long Producer = 44;

    [Fact]
    public void A_marker_for_offsets_that_the_node_does_not_coordinate_gets_the_error_of_a_partition() =>
        NodeWorld.Run(async world =>
        {
            RawClient client = await world.ConnectAsync();
            Assert.Equal(ErrorCode.NotLeaderOrFollower, await CommitOffsetsAsync(client));
        });

    // KAFKA-17507.
    [Fact]
    public void The_offsets_of_a_transaction_are_there_when_their_marker_is_acknowledged() =>
        NodeWorld.Run(
            async world =>
            {
                await world.CreateTopicAsync("t");
                GroupApiClient group = await GroupApiClient.ConnectAsync(world);
                RawClient client = await world.ConnectAsync();
                var offsets = new TxnOffsetCommitRequest
                {
                    TransactionalId = "tx",
                    GroupId = "g",
                    ProducerId = Producer,
                    Topics = [new() { Name = "t", Partitions = [new() { CommittedOffset = 5 }] }],
                };
                Assert.Equal(ErrorCode.None, (ErrorCode)(await client.AskAsync(offsets, 3)).Topics[0].Partitions[0].ErrorCode);
                Assert.Equal((-1L, ErrorCode.None), await group.FetchAsync(9));
                Assert.Equal(ErrorCode.None, await CommitOffsetsAsync(client));
                Assert.Equal((5L, ErrorCode.None), await group.FetchAsync(9));
            },
            ("offsets.topic.num.partitions", "1"),
            ("transaction.partition.verification.enable", "false")
        );

    [Theory]
    [InlineData("cleanup.policy", "compact")]
    [InlineData("segment.bytes", "2000000")]
    [InlineData("min.insync.replicas", "2")]
    [InlineData("compression.type", "uncompressed")]
    public void The_topic_of_transactions_has_the_configuration_of_its_coordinator(string key, string expected) =>
        NodeWorld.Run(
            async world =>
            {
                RawClient client = await world.ConnectAsync();
                await new GroupApiClient(client, "").FindCoordinatorAsync(4, 1, "tx");
                var configs = new DescribeConfigsRequest
                {
                    Resources =
                    [
                        new()
                        {
                            ResourceType = 2,
                            ResourceName = "__transaction_state",
                            ConfigurationKeys = [key],
                        },
                    ],
                };
                Assert.Equal(expected, (await client.AskAsync(configs, 4)).Results[0].Configs[0].Value);
            },
            ("transaction.state.log.num.partitions", "1"),
            ("transaction.state.log.replication.factor", "1"),
            ("transaction.state.log.min.isr", "2"),
            ("transaction.state.log.segment.bytes", "2000000")
        );

    private static async Task<ErrorCode> CommitOffsetsAsync(RawClient client)
    {
        var markers = new WriteTxnMarkersRequest
        {
            Markers =
            [
                new()
                {
                    ProducerId = Producer,
                    TransactionResult = true,
                    Topics = [new() { Name = "__consumer_offsets", PartitionIndexes = [0] }],
                },
            ],
        };
        return (ErrorCode)(await client.AskAsync(markers, 1)).Markers[0].Topics[0].Partitions[0].ErrorCode;
    }
}
