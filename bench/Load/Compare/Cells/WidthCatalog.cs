using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Wire;

namespace Moldau.Load.Compare.Cells;

/// <summary>The cells that tell what durability costs with many partitions.</summary>
internal static class WidthCatalog
{
    public const string BesidePageCache = "records/s, against Moldau on the page cache";

    private const int Partitions = 500,
        Connections = 24,
        Depth = 20;
    private const string Records = "records/s",
        Cost = "CPU-s per GB";

    public static IEnumerable<Cell> All =>
        [
            new WideCell(6, isWide: false),
            new WideCell(500, isWide: true),
            new WideCell(5000, isWide: true),
            new FirstRecordsCell(isCapped: false),
            new FirstRecordsCell(isCapped: true),
            .. AtFullSpeed("wide-full", 1),
        ];

    /// <summary>
    /// Returns a cell with the defaults, and one on the page cache with which it is compared. About as many requests are unanswered as
    /// there are partitions, and batches are small, as they are when a producer's records spread over many partitions.
    /// </summary>
    public static IEnumerable<Cell> AtFullSpeed(string name, int nodes)
    {
        string plain = $"{name}-pagecache";
        var beside = new Figure(BesidePageCache) { AgainstOurs = (plain, Records) };
        return
        [
            Of(name, nodes, FlushTier.Defaults, [new(Records), new(Cost), beside]),
            Of(plain, nodes, FlushTier.PageCache, [new(Records), new(Cost)]),
        ];
    }

    /// <summary>Returns the load of <see cref="AtFullSpeed"/> for a broker on one core.</summary>
    public static Cell OnOneCore(string name) => Of(name, 1, FlushTier.Defaults, [new(Records), new(Cost)], isOnOneCore: true);

    private static ProduceCell Of(string name, int nodes, FlushTier tier, Figure[] figures, bool isOnOneCore = false) =>
        new(
            name,
            $"produce, 200 B records in 2 KiB batches, {Partitions} partitions, acks=all, {Connections} connections with {Depth} requests in flight",
            tier,
            Partitions,
            static () => BatchTemplate.OfBytes(2 * 1024, 200),
            static batch => new ProducePlan(batch, Connections, Depth, -1),
            ProduceVolume.Small,
            figures
        )
        {
            Nodes = nodes,
            IsOnOneCore = isOnOneCore,
            IsOursAlone = tier == FlushTier.PageCache,
        };
}
