using System.Text;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;

namespace Moldau.Broker.Tests.Node.Tls;

/// <summary>Three nodes that encrypt everything between them, and identify each other by their certificates.</summary>
public sealed class TlsClusterTests
{
    private readonly NodeStores stores = new();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void The_cluster_replicates_and_survives_its_controller(ulong seed) =>
        ClusterWorld.Run(
            seed,
            async cluster =>
            {
                await ProduceAsync(cluster, "before");
                int controller = cluster.Controller;
                await cluster.StopAsync(controller);
                await cluster.StartAsync(controller);
                await ProduceAsync(cluster, "after");
            },
            [
                ("listener.security.protocol.map", "PLAINTEXT:SSL,CONTROLLER:SSL"),
                ("inter.broker.listener.name", "PLAINTEXT"),
                ("ssl.client.auth", "required"),
                .. stores.Of(stores.Authority.Issue("CN=node", ["node1", "node2", "node3"])),
            ]
        );

    private async Task ProduceAsync(ClusterWorld cluster, string topic)
    {
        var options = new ClientOptions
        {
            BootstrapServers = ["node1:9092", "node2:9092"],
            Security = stores.Client(stores.Authority.Issue("CN=client")),
        };
        await using var client = new KafkaClient(options, cluster.World.Driver.Transport, cluster.World.Driver.Scheduler);
        await client.Admin.Topics.CreateAsync([new NewTopic(topic) { Partitions = 3, ReplicationFactor = 3 }]);
        await using var producer = new Producer(client);
        for (int i = 0; i < 10; i++)
            await producer.ProduceAsync(new ProducerRecord(topic, Encoding.UTF8.GetBytes($"{i}")));
    }
}
