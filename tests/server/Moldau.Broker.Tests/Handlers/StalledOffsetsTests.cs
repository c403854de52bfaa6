using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Moldau.Broker.Handlers;
using Moldau.Broker.Publishing;
using Moldau.Broker.Tests.Node;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Handlers;

/// <summary>Node 2 coordinates the transaction, and node 3 the group.</summary>
public sealed class StalledOffsetsTests
{
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(20);

    [Theory]
    [InlineData("confluent-kafka-dotnet", true)]
    [InlineData("streamiz-dotnet", true)]
    [InlineData("apache-kafka-java", false)]
    public void Only_librdkafka_is_disconnected_if_its_offsets_do_not_arrive(string software, bool isClosed) =>
        ClusterWorld.Run(1, async cluster =>
        {
            (RawClient client, InitProducerIdResponse producer) = await BeginAsync(cluster, software);
            await cluster.StopAsync(1);

            await AddOffsetsAsync(client, producer);

            Assert.True(await client.IsSilentForAsync(TimeSpan.FromSeconds(1)));
            Assert.Equal(!isClosed, await client.IsSilentForAsync(Long));
            await CommitAsync(await cluster.ConnectAsync(2), producer);
        });

    [Fact]
    public void A_producer_that_ends_its_transaction_stays_connected() => ClusterWorld.Run(1, async cluster =>
        {
            (RawClient client, InitProducerIdResponse producer) = await BeginAsync(cluster, "librdkafka");
            await cluster.StopAsync(1);

            await AddOffsetsAsync(client, producer);
            await AddOffsetsAsync(client, producer);
            await CommitAsync(client, producer);

            Assert.True(await client.IsSilentForAsync(Long));
        });

    [Theory]
    [InlineData("true")]
    [InlineData("false")]
    public void A_producer_whose_offsets_have_arrived_may_work_for_long_before_its_commit(string areVerified) =>
        ClusterWorld.Run(
            1,
            async cluster =>
            {
                (RawClient client, InitProducerIdResponse producer) = await BeginAsync(cluster, "librdkafka");
                await cluster.StopAsync(1);
                RawClient group = await cluster.ConnectAsync(3);

                // Two transactions, each of which sends offsets twice.
                for (int sent = 1; sent <= 4; sent++)
                {
                    await AddOffsetsAsync(client, producer);
                    await SendOffsetsAsync(group, producer);
                    Assert.True(await client.IsSilentForAsync(Long));
                    if (sent % 2 == 0)
                        await CommitAsync(client, producer);
                }
            },
            ("transaction.partition.verification.enable", areVerified)
        );

    [Fact]
    public void A_producer_is_woken_once_for_each_change_of_the_brokers() => ClusterWorld.Run(1, async cluster =>
        {
            (RawClient client, InitProducerIdResponse producer) = await BeginAsync(cluster, "librdkafka");
            await cluster.StopAsync(1);
            await AddOffsetsAsync(client, producer);
            Assert.False(await client.IsSilentForAsync(Long));
            client = await ConnectAsync(cluster, "librdkafka");
            await CommitAsync(client, producer);

            await AddOffsetsAsync(client, producer);

            Assert.True(await client.IsSilentForAsync(Long));
            await cluster.StartAsync(1);
            Assert.False(await client.IsSilentForAsync(Long));
        });

    [Fact]
    public void A_producer_is_woken_only_when_its_group_has_a_coordinator() => ClusterWorld.Run(1, async cluster =>
        {
            (RawClient client, InitProducerIdResponse producer) = await BeginAsync(cluster, "librdkafka");
            await cluster.StopAsync(3);

            await AddOffsetsAsync(client, producer);

            Assert.True(await client.IsSilentForAsync(Long));
            await cluster.StartAsync(3);
            Assert.False(await client.IsSilentForAsync(Long));
            Assert.Null(await client.ReadFrameAsync());
        });

    [Theory]
    [InlineData(959, true)]
    [InlineData(960, false)]
    public void Producers_are_woken_for_sixteen_minutes_after_a_change_of_the_brokers(int seconds, bool isDue) =>
        ClusterWorld.Run(1, async cluster =>
        {
            await BeginAsync(cluster, "librdkafka");
            MetadataCache metadata = cluster.Node(2).Context.Metadata;
            MetadataImage running = metadata.Image;
            await cluster.StopAsync(1);
            await metadata.WaitUntilAsync(static image => image.Cluster.Broker(1)!.Fenced);

            // The empty image is that of a node that has just started.
            foreach (MetadataImage before in (MetadataImage[])[running, MetadataImage.Empty])
            {
                var time = new FakeTimeProvider();
                var stalled = new StalledOffsets(metadata, static () => true, time, NullLogger.Instance);
                Assert.False(stalled.IsDue(0));
                stalled.MetadataChanged(new MetadataDelta(before), metadata.Image);
                time.Advance(TimeSpan.FromSeconds(seconds));
                Assert.Equal(isDue, stalled.IsDue(0));
            }
        });

    private static async Task<(RawClient, InitProducerIdResponse)> BeginAsync(ClusterWorld cluster, string software)
    {
        await cluster.CreateTopicAsync(
            "__transaction_state",
            [
                [2],
            ]
        );
        await cluster.CreateTopicAsync(
            "__consumer_offsets",
            [
                [3],
            ]
        );
        RawClient client = await ConnectAsync(cluster, software);
        await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
        var init = new InitProducerIdRequest { TransactionalId = "tx", TransactionTimeoutMs = 600_000 };
        InitProducerIdResponse producer = await client.AskAsync(init, 2);
        Assert.Equal(ErrorCode.None, (ErrorCode)producer.ErrorCode);
        return (client, producer);
    }

    private static async Task<RawClient> ConnectAsync(ClusterWorld cluster, string software)
    {
        RawClient client = await cluster.ConnectAsync(2);
        await client.AskAsync(new ApiVersionsRequest { ClientSoftwareName = software, ClientSoftwareVersion = "1" }, 3);
        return client;
    }

    private static async Task SendOffsetsAsync(RawClient group, InitProducerIdResponse producer)
    {
        var commit = new TxnOffsetCommitRequest
        {
            TransactionalId = "tx",
            ProducerId = producer.ProducerId,
            ProducerEpoch = producer.ProducerEpoch,
            GroupId = "billing",
            Topics = [new() { Name = "__transaction_state", Partitions = [new() { CommittedOffset = 1 }] }],
        };
        Assert.Equal(ErrorCode.None, (ErrorCode)(await group.AskAsync(commit, 3)).Topics[0].Partitions[0].ErrorCode);
    }

    private static async Task AddOffsetsAsync(RawClient client, InitProducerIdResponse producer)
    {
        var add = new AddOffsetsToTxnRequest
        {
            TransactionalId = "tx",
            ProducerId = producer.ProducerId,
            ProducerEpoch = producer.ProducerEpoch,
            GroupId = "billing",
        };
        Assert.Equal(ErrorCode.None, (ErrorCode)(await client.AskAsync(add, 0)).ErrorCode);
    }

    private static async Task CommitAsync(RawClient client, InitProducerIdResponse producer)
    {
        var end = new EndTxnRequest
        {
            TransactionalId = "tx",
            ProducerId = producer.ProducerId,
            ProducerEpoch = producer.ProducerEpoch,
            Committed = true,
        };
        Assert.Equal(ErrorCode.None, (ErrorCode)(await client.AskAsync(end, 1)).ErrorCode);
    }
}
