using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Runs;
using Moldau.Load.Compare.Stock;
using Moldau.Load.Compare.Wire;

namespace Moldau.Load.Compare.Cells;

/// <summary>
/// Apache Kafka's producer-perf without options: one partition, 1 KiB records in batches of 16 KiB, acks=all. Each broker is also asked as
/// it comes: Moldau syncs every batch to the disk before it answers, Kafka none.
/// </summary>
internal sealed class DefaultsCell(FlushTier tier)
    : ServedCell(
        tier == FlushTier.Synced ? "defaults-synced" : "defaults",
        "producer-perf with its defaults: 1 KiB records in 16 KiB batches, 1 partition, acks=all",
        tier,
        FiguresOf(tier)
    )
{
    private const int RecordBytes = 1024;

    public override bool IsDefault => false;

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
        double[] values = [effort.MegabytesPerSecond((long)records * RecordBytes), effort.SecondsPerGigabyte((long)records * RecordBytes)];
        return Tier == FlushTier.Synced ? [.. values, values[0]] : values;
    }

    private static IReadOnlyList<Figure> FiguresOf(FlushTier tier) =>
        tier == FlushTier.Synced
            ? [new("MB/s"), new("CPU-s per GB"), new("MB/s beside Kafka's at T0", Bar.AtLeast(0.8)) { Against = ("defaults", "MB/s") }]
            : [new("MB/s"), new("CPU-s per GB")];
}
