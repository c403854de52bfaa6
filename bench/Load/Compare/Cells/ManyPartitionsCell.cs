using Moldau.Load.Compare.Brokers;
using Moldau.Load.Partitions;

namespace Moldau.Load.Compare.Cells;

/// <summary>Runs the partitions benchmark as a cell, with Moldau's defaults.</summary>
internal sealed class ManyPartitionsCell()
    : LifeCell(
        "partitions",
        "10,000 partitions: create, write one record to each, idle for ten seconds, restart",
        [new("s to create"), new("MB added"), new("% of a core when idle"), new("s to start again")]
    )
{
    public override bool IsDefault => false;

    public override FlushTier Tier => FlushTier.Synced;

    public override async Task<double[]> MeasureAsync(Contender contender, CellScale scale)
    {
        PartitionsSample sample = await PartitionsBench.MeasureAsync(contender.Program, new PartitionsOptions { Count = scale.Partitions });
        return [sample.Create.TotalSeconds, sample.AddedBytes / 1e6, sample.IdleShare * 100, sample.Restart.TotalSeconds];
    }
}
