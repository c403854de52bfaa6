using System.Text;
using Moldau.Broker.Tests.Requests.Authentication;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Node;

/// <summary>
/// Three nodes that log in to each other with SCRAM: brokers to brokers, and voters to voters, also before the quorum has its first leader.
/// </summary>
public sealed class ScramClusterTests
{
    private const string Mechanism = "SCRAM-SHA-512",
        Login = "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"node\" password=\"secret\";";

    private static readonly (string Key, string Value)[] Settings =
    [
        ("listener.security.protocol.map", "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT"),
        ("inter.broker.listener.name", "PLAINTEXT"),
        ("sasl.enabled.mechanisms", Mechanism),
        ("sasl.mechanism.inter.broker.protocol", Mechanism),
        ("sasl.mechanism.controller.protocol", Mechanism),
        ("listener.name.plaintext.scram-sha-512.sasl.jaas.config", Login),
        ("listener.name.controller.scram-sha-512.sasl.jaas.config", Login),
    ];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void The_cluster_replicates_and_starts_again(ulong seed) =>
        ClusterWorld.Run(
            seed,
            3,
            0,
            async cluster =>
            {
                for (int id = 1; id <= 3; id++)
                    await cluster.FormatAsync(id, null, $"{Mechanism}=[name=node,password=secret]");
                await cluster.StartAllAsync(1, 2, 3);
                await ProduceAsync(cluster, "before");
                foreach (Task stop in (Task[])[.. Enumerable.Range(1, 3).Select(cluster.StopAsync)])
                    await stop;
                await cluster.StartAllAsync(1, 2, 3);
                await ProduceAsync(cluster, "after");
            },
            Settings
        );

    [Fact]
    public void After_a_power_cut_brokers_log_in_to_compare_their_logs_before_any_has_registered() =>
        ClusterWorld.Run(
            3,
            3,
            0,
            async cluster =>
            {
                cluster.Calm();
                for (int id = 1; id <= 3; id++)
                    await cluster.FormatAsync(id, null, $"{Mechanism}=[name=node,password=secret]");
                await cluster.StartAllAsync(1, 2, 3);
                await ProduceAsync(cluster, "before");
                var lines = new LoggedLines();
                cluster.Logs = _ => lines;
                foreach (SimulatedHost machine in cluster.Machines)
                    machine.PowerCut();
                await cluster.StartAllAsync(1, 2, 3);
                Assert.Equal((3, 0), (lines.Of(800).Count(), lines.Of(802).Count()));
            },
            Settings
        );

    private static async Task ProduceAsync(ClusterWorld cluster, string topic)
    {
        ClientOptions options = SaslWorld.Options("node", "secret", Mechanism, host: "node1", port: 9092);
        await using var client = new KafkaClient(options, cluster.World.Driver.Transport, cluster.World.Driver.Scheduler);
        await client.Admin.Topics.CreateAsync([new NewTopic(topic) { Partitions = 3, ReplicationFactor = 3 }]);
        await using var producer = new Producer(client);
        for (int i = 0; i < 10; i++)
            await producer.ProduceAsync(new ProducerRecord(topic, Encoding.UTF8.GetBytes($"{i}")));
    }
}
