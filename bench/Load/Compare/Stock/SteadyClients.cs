using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Cells;
using Moldau.Load.Compare.Wire;
using Moldau.Processes;

namespace Moldau.Load.Compare.Stock;

/// <summary>Runs a <see cref="SteadyLoad"/> of each client on one topic, so that all see the same fault.</summary>
internal sealed class SteadyClients : IAsyncDisposable
{
    private readonly TestTopic topic;

    /// <summary>Starts the clients. Java is left out without Apache Kafka, which <c>--peer</c> or <c>KAFKA_HOME</c> names.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="scale">Has Apache Kafka's tools.</param>
    /// <param name="isImpatient">Whether librdkafka and Java get the timeouts for frozen brokers from docs/monitoring/tuning.md.</param>
    public SteadyClients(BrokerUnderTest cluster, TestTopic topic, CellScale scale, bool isImpatient)
    {
        this.topic = topic;
        Loads =
        [
            SteadyLoad.OfLibrdkafka(cluster.Bootstrap, topic, isImpatient),
            SteadyLoad.OfMoldau(cluster.Bootstrap, topic),
            .. (scale.Tools ?? KafkaPeer.Find()) is { } tools
                ? [SteadyLoad.OfJava(tools, cluster.Bootstrap, topic, isImpatient)]
                : Array.Empty<SteadyLoad>(),
        ];
    }

    /// <summary>Gets the names of the clients.</summary>
    public static IReadOnlyList<string> Names { get; } = ["librdkafka", "Moldau.Client", "Java"];

    /// <summary>Gets the loads, in the order of <see cref="Names"/>.</summary>
    public IReadOnlyList<SteadyLoad> Loads { get; }

    /// <summary>Completes when all clients have written for a while, at any moment between two heartbeats.</summary>
    public async Task WarmUpAsync(CellScale scale)
    {
        await Task.WhenAll(Loads.Select(static load => load.Begun)).WaitAsync(Limits.StockRun);
        await Task.Delay(scale.Warmup / 2 + TimeSpan.FromSeconds(2 * Random.Shared.NextDouble()));
        await topic.InSyncAsync();
    }

    /// <summary>Stops writing, waits for all acknowledgements, and compares their number with the end offsets.</summary>
    /// <param name="beforeComparing">Lets requests for offsets succeed.</param>
    public async Task EndAsync(Func<Task> beforeComparing)
    {
        int records = (await Task.WhenAll(Loads.Select(static load => load.EndAsync()))).Sum();
        await beforeComparing();
        if ((await topic.EndsAsync()).Sum() is var written && written != records)
            throw new LostRecordsException($"{records} records were acknowledged and partitions end at {written} in all");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (SteadyLoad load in Loads)
            await load.DisposeAsync();
    }
}
