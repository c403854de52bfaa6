using Moldau.Client;
using Moldau.Processes;

namespace Moldau.Web.Tests.Clusters;

/// <summary>
/// Runs one broker of Apache Kafka for all tests of <see cref="KafkaTurns"/>, because a start takes many seconds. The first test starts
/// it, and each test finds it emptied.
/// </summary>
public sealed class SharedKafka : ClusterSource, IAsyncDisposable
{
    private readonly TemporaryNode broker = new();
    private Task? start;

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => broker.DisposeAsync();

    /// <inheritdoc/>
    internal override NodeProgram RequireWorker() => ConnectProcess.RequireJava();

    /// <inheritdoc/>
    private protected override async Task<(ClientOptions Client, IAsyncDisposable[] Owned)> OpenAsync()
    {
        Dictionary<string, string> settings = new(Authorization)
        {
            ["group.initial.rebalance.delay.ms"] = "0",
            ["offsets.topic.num.partitions"] = "1",
            ["transaction.state.log.num.partitions"] = "1",
            ["share.coordinator.state.topic.num.partitions"] = "1",
            // The default takes half of the heap.
            ["log.cleaner.dedupe.buffer.size"] = "4194304",
        };
        start ??= broker.LaunchAsync(settings, KafkaPeer.Require());
        await start;
        ClientOptions options = ClientOptions.For(broker.Node.Setup.Bootstrap);
        await using KafkaClient client = KafkaClient.Create(options);
        await new ClusterSweep(client.Admin).RunAsync();
        return (options, []);
    }
}

/// <summary>Makes the tests that share a broker of Apache Kafka run one after the other.</summary>
[CollectionDefinition]
public sealed class KafkaTurns : ICollectionFixture<SharedKafka>;
