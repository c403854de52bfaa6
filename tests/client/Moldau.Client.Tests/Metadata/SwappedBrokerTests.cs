using Moldau.Client.Clusters;
using Moldau.Protocol;
using Moldau.Testing;

namespace Moldau.Client.Tests.Metadata;

/// <summary>Tests a client that has the address of one broker for another one (KIP-1242).</summary>
public sealed class SwappedBrokerTests
{
    [Theory, InlineData(true), InlineData(false)]
    public Task A_connection_to_the_wrong_node_is_refused_and_the_metadata_is_refreshed(bool checks) =>
        SimulatedKafka.RunAsync(
            seed: 1,
            async kafka =>
            {
                await using KafkaClient client = kafka.CreateClient(ClientOptions.For("any:1") with { ClusterCheck = checks });
                await client.Cluster.RefreshAsync(CancellationToken.None);
                ClusterSnapshot before = client.Snapshot;
                BrokerEndpoint outdated = before.Broker(2)! with { Id = 1 };
                Exception? failure = await Record.ExceptionAsync(() =>
                    client.Cluster.Links.ConnectAsync(outdated, LinkPurpose.Produce, client.Cluster.NextOwner(), CancellationToken.None)
                );
                await kafka.AdvanceAsync(TimeSpan.FromSeconds(5));
                Assert.Equal(checks, failure is KafkaConnectionException { Code: ErrorCode.RebootstrapRequired, IsRetriable: true });
                Assert.Equal(checks, !ReferenceEquals(before, client.Snapshot));
            },
            new SimulatedKafkaOptions { Nodes = 3, LosesConnections = false }
        );
}
