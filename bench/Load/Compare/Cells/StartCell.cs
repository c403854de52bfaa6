using Moldau.Load.Compare.Brokers;

namespace Moldau.Load.Compare.Cells;

/// <summary>
/// A first start, and memory when nobody asks anything. Formatting is not counted where it is a step of its own, as with Kafka.
/// </summary>
internal sealed class StartCell()
    : LifeCell(
        "start",
        "start of the process on an empty folder to the first acknowledged record; memory when it is then idle",
        [new("ms to the first record"), new("MB idle")]
    )
{
    public override FlushTier Tier => FlushTier.Defaults;

    public override async Task<double[]> MeasureAsync(Contender contender, CellScale scale)
    {
        await using BrokerUnderTest broker = await BrokerUnderTest.StartAsync(contender, Tier);
        await Task.Delay(scale.Idle);
        return [broker.Start.TotalMilliseconds, broker.ResidentBytes / 1e6];
    }
}
