using System.Diagnostics;
using HdrHistogram;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Runs;
using Moldau.Load.Compare.Stock;

namespace Moldau.Load.Compare.Cells;

/// <summary>The latency of a <see cref="WideLoad"/>, and the writes that it costs the disks of the machine.</summary>
internal sealed class WideCell(int partitions, bool isWide)
    : ServedCell(
        $"wide-{partitions}",
        WideLoad.Describe(partitions),
        FlushTier.Defaults,
        [new("p50 ms"), new("p99 ms"), new("disk writes/s")]
    )
{
    public override bool IsDefault => false;

    public override bool HasStockClients => true;

    public override async Task<double[]> MeasureAsync(BrokerUnderTest broker, CellScale scale)
    {
        await using TestTopic topic = await TestTopic.CreateAsync(broker, Name, partitions);
        using var load = new WideLoad(broker.Bootstrap, topic.Name);
        await load.BeginAsync(partitions, scale.Warmup / 2);
        // The new folders are written back now, and not in the measurement.
        Disk.Settle();
        (long writes, long began) = (Disk.Writes(), Stopwatch.GetTimestamp());
        LongHistogram latency = await load.RunAsync(isWide ? scale.CheckpointTime : scale.LatencyTime);
        double perSecond = (Disk.Writes() - writes) / Stopwatch.GetElapsedTime(began).TotalSeconds;
        await StockReadback.RequireAllAsync(topic, load.Records);
        return [Latencies.Milliseconds(latency, 50), Latencies.Milliseconds(latency, 99), perSecond];
    }
}
