using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Client.Consuming;
using Moldau.Client.Tests.Scripted;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Metadata;

/// <summary>Tests a client of node 1, whose address changes from the first host to the second one. Node 3 keeps its address.</summary>
public sealed class MovedBrokerTests
{
    [Fact]
    public void A_broker_whose_address_has_changed_is_reached_only_at_the_new_one() =>
        Run(
            async (cluster, client) =>
            {
                ScriptedPartition log = cluster.Add("t").Partitions[0];
                log.Append();
                await using var consumer = new Consumer(client, new ConsumerOptions { OffsetReset = OffsetReset.Earliest, GroupId = "g" });
                consumer.Subscribe(["t"]);
                Assert.Single(await consumer.PollAsync(TimeSpan.FromSeconds(5)));
                Assert.NotEqual(0, cluster.Brokers[0].Connections);
                Move(cluster);
                await client.Cluster.RefreshAsync(CancellationToken.None);
                // Longer than a heartbeat and an automatic commit take to come.
                Assert.Empty(await consumer.PollAsync(TimeSpan.FromSeconds(10)));
                Assert.Equal(0, cluster.Brokers[0].Connections);
                log.Append();
                Assert.Single(await consumer.PollAsync(TimeSpan.FromSeconds(1)));
                Assert.Contains(cluster.Asked, static asked => asked is (2, HeartbeatRequest));
            }
        );

    [Fact]
    public void A_request_in_flight_gets_its_response_when_the_address_changes() =>
        Run(
            async (cluster, client) =>
            {
                KafkaConnection connection = await client.Cluster.BrokerAsync(1, CancellationToken.None);
                cluster.Brokers[0].IsSilent = true;
                Task answer = connection.SendAsync(new HeartbeatRequest());
                Move(cluster);
                await client.Cluster.RefreshAsync(CancellationToken.None);
                Assert.False(connection.IsClosed);
                Assert.NotSame(connection, await client.Cluster.BrokerAsync(1, CancellationToken.None));
                cluster.Brokers[0].IsSilent = false;
                await answer;
            }
        );

    [Fact]
    public void A_closed_consumer_leaves_no_connection_to_the_old_address() =>
        Run(
            async (cluster, client) =>
            {
                await client.Cluster.RefreshAsync(CancellationToken.None);
                int owner = client.Cluster.NextOwner();
                KafkaConnection connection = await client.Cluster.Links.ConnectAsync(
                    client.Cluster.Snapshot.Broker(1)!,
                    LinkPurpose.Group,
                    owner,
                    CancellationToken.None
                );
                cluster.Brokers[0].IsSilent = true;
                Task answer = connection.SendAsync(new HeartbeatRequest());
                Move(cluster);
                await client.Cluster.RefreshAsync(CancellationToken.None);
                Assert.False(connection.IsClosed);
                await client.Cluster.Links.CloseAsync(owner);
                Assert.True(connection.IsClosed);
                await Assert.ThrowsAsync<KafkaConnectionException>(() => answer);
            }
        );

    private static void Move(ScriptedCluster cluster) => cluster.Brokers[0].Address = cluster.Brokers[1].Address;

    private static void Run(Func<ScriptedCluster, KafkaClient, Task> scenario)
    {
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world, brokers: 3);
        cluster.Brokers[1].IsAlive = false;
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world, static options =>
                options with
                {
                    BootstrapServers = [$"broker-3:{ScriptedCluster.Port}"],
                }
            );
            await scenario(cluster, client);
        });
    }
}
