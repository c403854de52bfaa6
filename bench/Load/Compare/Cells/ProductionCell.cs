using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Stock;
using Moldau.Load.Compare.Wire;

namespace Moldau.Load.Compare.Cells;

/// <summary>Measures a cluster as production runs it: three nodes, TLS also between them, lz4 and Java clients.</summary>
internal sealed class ProductionCell()
    : ServedCell(
        "production",
        $"TLS also between the nodes, Java clients, keyed JSON records of 500 B with lz4, {Partitions} partitions, acks=all",
        FlushTier.Defaults,
        [
            new("produce: records/s"),
            new("produce: CPU-µs per record"),
            new("consume: records/s"),
            new("consume: CPU-µs per record"),
            new("end to end at 500 records/s: p50 ms"),
            new("end to end at 500 records/s: p99 ms"),
            new("offset commit: p50 ms"),
            new("transaction of 4 records and an offset: p50 ms"),
        ]
    )
{
    private const int Partitions = 12;

    public override bool HasStockClients => true;

    public override bool IsEncrypted => true;

    public override WarmupLoad WarmUp => MeasureAsync;

    public override async Task<double[]> MeasureAsync(BrokerUnderTest broker, CellScale scale)
    {
        JavaProgram clients = JavaProgram.Of(scale, "ProductionClients", EncryptedListener.Certificate.Replace('\n', '|'));
        await using TestTopic topic = await TestTopic.CreateAsync(broker, TestTopic.Unique(Name), Partitions);
        await topic.InSyncAsync();
        TimeSpan time = scale.LatencyTime,
            idle = broker.ProcessorTime;
        double[] produced = await RunAsync("produce", time);
        TimeSpan afterProduce = broker.ProcessorTime;
        double[] consumed = await RunAsync("consume", time / 2);
        TimeSpan afterConsume = broker.ProcessorTime;
        if (consumed[2] != produced[0])
            throw new LostRecordsException($"{produced[0]} records were acknowledged and {consumed[2]} consumed");
        return
        [
            produced[0] / produced[1],
            (afterProduce - idle).TotalMicroseconds / produced[0],
            consumed[0] / consumed[1],
            (afterConsume - afterProduce).TotalMicroseconds / consumed[0],
            .. await RunAsync("latency", time),
            .. await RunAsync("commits", time / 3),
            .. await RunAsync("transactions", time * 2 / 3),
        ];

        Task<double[]> RunAsync(string work, TimeSpan length) =>
            clients.AskAsync($"{work} {broker.EncryptedBootstrap} {topic.Name} {(long)length.TotalMilliseconds}");
    }
}
