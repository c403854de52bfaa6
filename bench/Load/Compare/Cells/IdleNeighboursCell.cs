using System.Diagnostics;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Stock;

namespace Moldau.Load.Compare.Cells;

/// <summary>Measures what idle partitions add to the CPU time of a record in a cluster, whose followers fetch all of them.</summary>
internal sealed class IdleNeighboursCell()
    : ServedCell(
        CellName,
        $"the everyday load at {Rate} records/s, alone and beside 1,500 idle partitions",
        FlushTier.Defaults,
        [new("CPU-ms per record"), new("CPU-ms per record beside the idle partitions"), new("times as much beside them")]
    )
{
    public const string CellName = "cluster-idle-partitions";

    private const int Rate = 100;

    public override bool HasStockClients => true;

    public override bool NeedsPeer => false;

    public override WarmupLoad WarmUp => EverydayCell.WarmUpAsync;

    public override async Task<double[]> MeasureAsync(BrokerUnderTest broker, CellScale scale)
    {
        await using TestTopic busy = await TestTopic.CreateAsync(broker, TestTopic.Unique(Name), EverydayCell.Partitions);
        await using var load = new EverydayLoad(broker.Bootstrap, busy);
        load.SetRate(Rate);
        double alone = await MillisecondsPerRecordAsync(broker, scale.LatencyTime);
        await using TestTopic idle = await TestTopic.CreateAsync(broker, TestTopic.Unique("idle"), scale.WidthPartitions / 2);
        await idle.InSyncAsync();
        // The nodes flush the folders of the new logs in the background.
        await broker.SettleAsync(scale.DiskCalmWait);
        double beside = await MillisecondsPerRecordAsync(broker, scale.LatencyTime);
        await load.EndAsync();
        return [alone, beside, beside / alone];
    }

    // The time includes several checkpoints of the high watermarks, which list all partitions.
    private static async Task<double> MillisecondsPerRecordAsync(BrokerUnderTest broker, TimeSpan time)
    {
        await Task.Delay(time);
        TimeSpan before = broker.ProcessorTime;
        long began = Stopwatch.GetTimestamp();
        await Task.Delay(2 * time);
        return (broker.ProcessorTime - before).TotalMilliseconds / (Rate * Stopwatch.GetElapsedTime(began).TotalSeconds);
    }
}
