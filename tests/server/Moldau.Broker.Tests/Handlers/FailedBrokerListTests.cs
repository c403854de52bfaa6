using Moldau.Broker.Tests.Node;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Handlers;

public sealed class FailedBrokerListTests
{
    [Theory]
    [InlineData("librdkafka", true)]
    [InlineData("confluent-kafka-dotnet", true)]
    [InlineData("streamiz-dotnet", true)]
    [InlineData("rdkafka-ruby", true)]
    [InlineData("apache-kafka-java", false)]
    public void Metadata_lists_a_failed_broker_for_two_more_seconds_only_to_librdkafka(string software, bool isListed) =>
        ClusterWorld.Run(1, async cluster =>
        {
            RawClient client = await cluster.ConnectAsync(2);
            await client.AskAsync(new ApiVersionsRequest { ClientSoftwareName = software, ClientSoftwareVersion = "1" }, 3);
            await cluster.Node(2).Context.Metadata.WaitUntilAsync(static image => image.Cluster.IsActive(1));

            cluster.Kill(1);
            await cluster.Node(2).Context.Metadata.WaitUntilAsync(static image => !image.Cluster.IsActive(1));

            MetadataResponse first = await client.AskAsync(new MetadataRequest(), 12);
            Assert.Equal(isListed, first.Brokers.Any(static broker => broker.NodeId == 1));
            Assert.Equal(2, first.ControllerId);
            await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(2));
            Assert.DoesNotContain((await client.AskAsync(new MetadataRequest(), 12)).Brokers, static broker => broker.NodeId == 1);
        });

    // So it is for a moment while all nodes stop.
    [Fact]
    public void A_node_lists_itself_if_all_brokers_are_fenced() => ClusterWorld.Run(1, brokers: 1, controllers: 1, static async cluster =>
        {
            await cluster.StartAllAsync(1, 2);
            RawClient client = await cluster.ConnectAsync(1),
                controller = await cluster.ConnectAsync(2, ClusterWorld.ControllerPort);
            var fence = new BrokerHeartbeatRequest
            {
                BrokerId = 1,
                BrokerEpoch = cluster.Node(1).Context.BrokerEpoch,
                WantFence = true,
            };
            Assert.True((await controller.AskAsync(fence, 0)).IsFenced);
            await cluster.Node(1).Context.Metadata.WaitUntilAsync(static image => image.Cluster.Broker(1)!.Fenced);

            MetadataResponse response = await client.AskAsync(new MetadataRequest { Topics = [new() { Name = "orders" }] }, 12);

            MetadataResponse.MetadataResponseBroker self = Assert.Single(response.Brokers);
            Assert.Equal((-1, 1, "node1", 9092), (response.ControllerId, self.NodeId, self.Host, self.Port));
        });

    // An admin client sends the same request as a producer, and its ListGroups would wait for the stopped broker.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_cluster_with_transactions_lists_a_stopped_broker_no_longer(bool isKilled) => ClusterWorld.Run(1, async cluster =>
        {
            RawClient client = await cluster.ConnectAsync(2);
            await client.AskAsync(new ApiVersionsRequest { ClientSoftwareName = "librdkafka", ClientSoftwareVersion = "1" }, 3);
            await client.AskAsync(new FindCoordinatorRequest { Key = "tx", KeyType = 1 }, 2);
            await cluster.Node(2).Context.Metadata.WaitUntilAsync(static image => image.Topics.Find("__transaction_state") is not null);
            if (isKilled)
                cluster.Kill(1);
            else
                await cluster.StopAsync(1);
            await cluster.Node(2).Context.Metadata.WaitUntilAsync(static image => image.Cluster.Broker(1)!.Fenced);
            await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(2));

            var request = new MetadataRequest { Topics = [new() { Name = "orders" }], AllowAutoTopicCreation = true };
            Assert.Equal([2, 3], (await client.AskAsync(request, 12)).Brokers.Select(static broker => broker.NodeId));
        });
}
