using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Runs;
using Moldau.Load.Compare.Stock;
using Moldau.Load.Compare.Wire;

namespace Moldau.Load.Compare.Cells;

/// <summary>
/// Apache Kafka's producer-perf without options: one partition, 1 KiB records in batches of 16 KiB, acks=all. Moldau flushes every batch
/// before it answers, Kafka none.
/// </summary>
internal sealed class DefaultsCell()
    : ServedCell(
        "producer-perf",
        "Java's producer-perf without options: 1 KiB records in 16 KiB batches, 1 partition, acks=all",
        FlushTier.Defaults,
        [new("MB/s"), new("CPU-s per GB")]
    )
{
    private const int RecordBytes = 1024;

    public override bool IsDefault => false;

    public override bool HasStockClients => true;

    public override async Task<double[]> MeasureAsync(BrokerUnderTest broker, CellScale scale)
    {
        var client = new JavaTools(scale.Tools ?? throw new ReplayException("Apache Kafka's tools are not here: name them by --peer"));
        int records = (int)(scale.BigBytes / 2 / RecordBytes);
        await using TestTopic topic = await TestTopic.CreateAsync(broker, Name, 1);
        Disk.Settle();
        TimeSpan before = broker.ProcessorTime;
        TimeSpan elapsed = await client.ProduceByDefaultAsync(topic, records, RecordBytes);
        var effort = new Effort(elapsed, broker.ProcessorTime - before);
        await StockReadback.RequireAllAsync(topic, records);
        return [effort.MegabytesPerSecond((long)records * RecordBytes), effort.SecondsPerGigabyte((long)records * RecordBytes)];
    }
}
