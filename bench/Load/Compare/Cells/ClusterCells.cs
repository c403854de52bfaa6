using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Wire;

namespace Moldau.Load.Compare.Cells;

/// <summary>
/// Three nodes, each of them broker and controller; three replicas of each partition, acks=all, min.insync.replicas=2. In one tier both
/// brokers count a copy that is in the page cache. In the other, Moldau has its default and counts only copies that are on the disk, and is
/// compared with Kafka's default all the same.
/// </summary>
internal static class ClusterCells
{
    private const int Nodes = 3,
        Partitions = 6,
        Depth = 5;
    private const string Throughput = "MB/s",
        Records = "records/s",
        Cost = "CPU-s per GB, all nodes",
        Resident = "MB for each node",
        Peak = "MB for each node at its peak";
    private const string SyncedSuffix = "-synced";

    public static IEnumerable<Cell> All =>
        [
            .. Of(FlushTier.PageCache),
            .. Of(FlushTier.Synced),
            new TransactionsCell("cluster-transactions", Nodes, FlushTier.PageCache) { Nodes = Nodes },
            new FailoverCell(),
        ];

    private static IEnumerable<Cell> Of(FlushTier tier) =>
        [
            new ProduceCell(
                NameOf("cluster-produce-big", tier),
                $"produce to 3 nodes, 1 KiB records in 256 KiB batches, {Partitions} partitions",
                tier,
                Partitions,
                static () => BatchTemplate.OfBytes(256 * 1024, 1024),
                Plan,
                ProduceVolume.Replicated,
                Figures("cluster-produce-big", tier, (Throughput, Bar.AtLeast(1.3)), (Cost, Bar.AtMost(0.5)))
            )
            {
                Nodes = Nodes,
            },
            new ProduceCell(
                NameOf("cluster-produce-small", tier),
                $"produce to 3 nodes, 100 B records in 8 KiB batches, {Partitions} partitions",
                tier,
                Partitions,
                static () => BatchTemplate.OfBytes(8 * 1024, 100),
                Plan,
                ProduceVolume.Small,
                Figures("cluster-produce-small", tier, (Records, Bar.AtLeast(1.3)), (Cost, Bar.AtMost(0.5)))
            )
            {
                Nodes = Nodes,
            },
            new LatencyCell(
                NameOf("cluster-one-record", tier),
                "acknowledgement by 3 nodes, one record of 1 KiB a request, open loop",
                requestsPerSecond: 500,
                tier,
                Figures("cluster-one-record", tier, ("p50 ms", null), ("p99 ms", Bar.AtMost(0.5)), ("p99.9 ms", null))
            )
            {
                Nodes = Nodes,
            },
            new MemoryCell(
                NameOf("cluster-memory", tier),
                "resident memory of 3 nodes after the cells above, by node",
                tier,
                Figures("cluster-memory", tier, (Resident, Bar.AtMost(0.25)), (Peak, Bar.AtMost(0.25)))
            )
            {
                Nodes = Nodes,
            },
        ];

    // A connection for each partition, because it goes to the leader.
    private static ProducePlan Plan(BatchTemplate batch) => new(batch, Partitions, Depth, -1);

    private static string NameOf(string name, FlushTier tier) => tier == FlushTier.Synced ? name + SyncedSuffix : name;

    private static Figure[] Figures(string name, FlushTier tier, params (string Name, Bar? Bar)[] figures) =>
        [
            .. figures.Select(figure => new Figure(figure.Name, figure.Bar)
            {
                Against = tier == FlushTier.Synced ? (name, figure.Name) : null,
            }),
        ];
}
