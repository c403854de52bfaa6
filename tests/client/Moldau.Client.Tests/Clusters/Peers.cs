using Moldau.Client.Tests.Simulated;
using Moldau.Processes;
using Moldau.Testing;

namespace Moldau.Client.Tests.Clusters;

/// <summary>Runs a node of Moldau in this process and one of Apache Kafka beside it, each from the first test that asks for it.</summary>
public sealed class Peers : IAsyncLifetime
{
    /// <summary>The names that tests are run with.</summary>
    public static readonly string[] Names = ["moldau", "kafka"];

    private static readonly Dictionary<string, string> Settings = new()
    {
        ["num.partitions"] = "3",
        // Tests write records with times of years ago, which the first check of the retention would delete.
        ["log.initial.task.delay.ms"] = "3600000",
        // Coordinators that are responsible for some groups only.
        ["offsets.topic.num.partitions"] = "2",
        ["transaction.state.log.num.partitions"] = "2",
        ["share.coordinator.state.topic.num.partitions"] = "2",
    };

    private readonly Lazy<Task<TestKafka>> moldau = new(static () =>
        TestKafka.StartAsync(new TestKafkaOptions { Configuration = Settings })
    );
    private readonly TemporaryNode kafka = new();
    private readonly Lazy<Task> kafkaStart;

    public Peers() =>
        kafkaStart = new(() =>
            kafka.LaunchAsync(new Dictionary<string, string>(Settings) { ["group.initial.rebalance.delay.ms"] = "0" }, KafkaPeer.Require())
        );

    /// <summary>Gets the clusters for a test that waits for a timeout. Only Apache Kafka needs real time.</summary>
    public static TheoryData<string> Timed => ["simulated", new TheoryDataRow<string>("kafka").WithTrait("category", "full")];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    /// <summary>Returns a client of a cluster. Skips the test if the cluster is Apache Kafka, and that is missing.</summary>
    internal async Task<KafkaClient> ClientAsync(string name, Func<ClientOptions, ClientOptions>? change = null)
    {
        ClientOptions options = ClientOptions.For(await BootstrapAsync(name));
        return KafkaClient.Create(change is null ? options : change(options), TimeProvider.System);
    }

    /// <summary>Runs a scenario with a client of one of <see cref="Timed"/>.</summary>
    internal async Task RunAsync(string name, Func<KafkaClient, Task> scenario)
    {
        if (name == "simulated")
        {
            SimulatedCluster.Run(async cluster =>
            {
                await using KafkaClient simulated = cluster.Client();
                await scenario(simulated);
            });
            return;
        }

        await using KafkaClient client = await ClientAsync(name);
        await scenario(client);
    }

    public async ValueTask DisposeAsync()
    {
        await kafka.DisposeAsync();
        if (moldau.IsValueCreated)
            await (await moldau.Value).DisposeAsync();
    }

    private async Task<string> BootstrapAsync(string name)
    {
        if (name != "kafka")
            return (await moldau.Value).BootstrapServers;
        await kafkaStart.Value;
        return kafka.Node.Setup.Bootstrap;
    }
}
