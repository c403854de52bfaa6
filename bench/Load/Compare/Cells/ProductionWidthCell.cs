using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Stock;
using Moldau.Load.Compare.Wire;

namespace Moldau.Load.Compare.Cells;

/// <summary>Measures a broker with as many partitions and groups as production has, of which few are busy.</summary>
internal sealed class ProductionWidthCell(string name)
    : ServedCell(
        name,
        $"Java clients, 3,000 partitions, every {BusyEvery}th busy, {Rate} JSON records/s of 500 B with lz4, {Groups} consumer groups",
        FlushTier.Defaults,
        [new("CPU-µs per record"), new("end-to-end p50 ms"), new("end-to-end p99 ms")]
    )
{
    public const string OneNode = "width",
        ThreeNodes = "cluster-width";

    private const int Groups = 10,
        BusyEvery = 20,
        Rate = 1000;

    // Thousands of partitions take long to create and to delete, so they stay until the broker ends.
    private readonly Dictionary<BrokerUnderTest, TestTopic[]> topics = [];

    public override bool HasStockClients => true;

    // Three JVMs do not get warm on a small machine. A cluster is compared with another build of Moldau.
    public override bool NeedsPeer => Nodes == 1;

    public override IReadOnlyDictionary<string, string> OwnBroker { get; } = new Dictionary<string, string>();

    public override WarmupLoad WarmUp => MeasureAsync;

    public override async Task<double[]> MeasureAsync(BrokerUnderTest broker, CellScale scale)
    {
        JavaProgram clients = JavaProgram.Of(scale, "WidthClients");
        if (!topics.TryGetValue(broker, out TestTopic[]? own))
        {
            own = await CreateAsync(broker, scale.WidthPartitions / Groups);
            topics.Add(broker, own);
        }

        await clients.AskAsync($"open {broker.Bootstrap} {BusyEvery} {string.Join(',', own.Select(static topic => topic.Name))}");
        await RunAsync(scale.LatencyTime / 2);
        TimeSpan before = broker.ProcessorTime;
        // Long enough for two automatic commits of each group.
        double[] result = await RunAsync(2 * scale.LatencyTime);
        TimeSpan used = broker.ProcessorTime - before;
        await clients.AskAsync("close");
        if (result[0] != result[1])
            throw new LostRecordsException($"{result[0]} records were acknowledged and {result[1]} consumed");
        return [used.TotalMicroseconds / result[0], result[2], result[3]];

        Task<double[]> RunAsync(TimeSpan time) => clients.AskAsync($"run {Rate} {(long)time.TotalMilliseconds}");
    }

    private async Task<TestTopic[]> CreateAsync(BrokerUnderTest broker, int partitions)
    {
        var created = new TestTopic[Groups];
        for (int i = 0; i < Groups; i++)
        {
            created[i] = await TestTopic.CreateAsync(broker, TestTopic.Unique(Name), partitions);
            await created[i].InSyncAsync();
        }

        return created;
    }
}
