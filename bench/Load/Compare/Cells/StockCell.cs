using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Runs;
using Moldau.Load.Compare.Stock;
using Moldau.Load.Compare.Wire;

namespace Moldau.Load.Compare.Cells;

/// <summary>What a cell of the replayer does, done by a stock client, with fewer bytes: most of the time goes by in the client.</summary>
/// <param name="clientName">Begins the cell's name.</param>
/// <param name="load">What is moved, but for the number of records.</param>
/// <param name="partitions">Partitions of the topic.</param>
/// <param name="isConsumer">Whether it reads, what the replayer then writes before.</param>
/// <param name="prefix">Stands before the name.</param>
internal sealed class StockCell(string clientName, StockLoad load, int partitions, bool isConsumer, string prefix = "")
    : ServedCell(
        $"{prefix}{clientName}-{(isConsumer ? "consume" : "produce")}-{(IsSmall(load) ? "small" : "big")}",
        $"{(clientName == "java" ? "Java" : clientName)} {(isConsumer ? "reads" : "writes")} {load.RecordBytes} B records in {load.BatchBytes / 1024} KiB batches, "
            + $"{partitions} partition{(partitions == 1 ? "" : "s")}{(isConsumer ? "" : load.Acks == 1 ? ", acks=1" : ", acks=all")}",
        FlushTier.Defaults,
        [new(IsSmall(load) ? "records/s" : "MB/s"), new("CPU-s per GB")]
    )
{
    private const int SmallRecordMax = 512;

    // A client has read the topic within a second or two. That is too short for a figure: its threads and the broker's share the processors
    // differently each time.
    private const int Readings = 3;

    public override bool HasStockClients => true;

    public override async Task<double[]> MeasureAsync(BrokerUnderTest broker, CellScale scale)
    {
        StockClient client =
            clientName == "java"
                ? new JavaTools(scale.Tools ?? throw new ReplayException("Apache Kafka's tools are not here: name them by --peer"))
                : new LibrdkafkaClient();
        BatchTemplate template = BatchTemplate.OfBytes(load.BatchBytes, load.RecordBytes);
        await using TestTopic topic = await TestTopic.CreateAsync(broker, Name, partitions);
        var ledger = new PartitionLedger(partitions);
        if (isConsumer)
            await Filling.WriteAsync(topic, template, ledger, Bytes(scale));
        int records = isConsumer ? (int)ledger.Total : (int)(Bytes(scale) / load.RecordBytes);
        Disk.Settle();
        if (!isConsumer)
            Ballast.Recycle(broker.Folder, Bytes(scale) * broker.Nodes);

        TimeSpan before = broker.ProcessorTime;
        StockLoad whole = load with { Records = records };
        TimeSpan elapsed = isConsumer ? await ReadAsync(client, topic, whole) : await client.ProduceAsync(topic, whole);
        var effort = new Effort(elapsed, broker.ProcessorTime - before);
        await StockReadback.RequireAllAsync(topic, records);
        long moved = isConsumer ? (long)records * Readings : records,
            bytes = moved * load.RecordBytes;
        return [IsSmall(load) ? effort.PerSecond(moved) : effort.MegabytesPerSecond(bytes), effort.SecondsPerGigabyte(bytes)];
    }

    private static async Task<TimeSpan> ReadAsync(StockClient client, TestTopic topic, StockLoad load)
    {
        TimeSpan elapsed = TimeSpan.Zero;
        for (int i = 0; i < Readings; i++)
            elapsed += await client.ConsumeAsync(topic, load);
        return elapsed;
    }

    // Enough for a second and more of any client; small records take it several times as long for each byte.
    private long Bytes(CellScale scale) => IsSmall(load) ? scale.SmallBytes : scale.BigBytes / 2;

    private static bool IsSmall(StockLoad load) => load.RecordBytes <= SmallRecordMax;
}
