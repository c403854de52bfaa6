namespace Moldau.Operations.Balancing;

/// <summary>
/// Plans where the replicas of a cluster go. Pure: the same input gives the same plan. Repeating a plan on its own result changes nothing.
/// </summary>
internal static class BalancePlanner
{
    private const int PassesMax = 10;

    /// <summary>
    /// Plans an even spread. Nearly full disks are relieved, and the replicas of a partition are spread over the racks. Then each broker
    /// gets a similar number of replicas, of bytes, of leaders and of traffic, as far as its disks allow it. No disk becomes nearly full,
    /// and no spread over racks worse, except to empty a drained broker. A cluster that is even within a tolerance stays as it is, because
    /// each move costs network and disk.
    /// </summary>
    public static BalancePlan Rebalance(IReadOnlyList<BalancedBroker> brokers, IReadOnlyList<BalancedPartition> partitions) =>
        PlanPasses.Run(brokers, partitions, static placement =>
        {
            List<int> unmovable = Evacuation.Run(placement);
            DiskRelief.Run(placement);
            SpreadReplicas(placement);
            SpreadLeaders(placement, mayCopy: true);
            return unmovable;
        });

    /// <summary>Plans to move only the replicas of drained brokers.</summary>
    public static BalancePlan Drain(IReadOnlyList<BalancedBroker> brokers, IReadOnlyList<BalancedPartition> partitions)
    {
        var placement = new Placement(brokers, partitions);
        return placement.ToPlan(Evacuation.Run(placement));
    }

    /// <summary>Plans to give the leadership of drained brokers to other in-sync replicas, without copying data.</summary>
    public static BalancePlan DrainLeaders(IReadOnlyList<BalancedBroker> brokers, IReadOnlyList<BalancedPartition> partitions)
    {
        var placement = new Placement(brokers, partitions);
        return placement.ToPlan(LeaderEvacuation.Run(placement));
    }

    /// <summary>Plans an even spread of the preferred leaders, without copying data.</summary>
    public static BalancePlan SpreadLeaders(IReadOnlyList<BalancedBroker> brokers, IReadOnlyList<BalancedPartition> partitions) =>
        PlanPasses.Run(brokers, partitions, static placement =>
        {
            SpreadLeaders(placement, mayCopy: false);
            return [];
        });

    /// <summary>Plans to give all partitions of a topic a replication factor, over as many racks as possible.</summary>
    public static BalancePlan ChangeFactor(
        IReadOnlyList<BalancedBroker> brokers,
        IReadOnlyList<BalancedPartition> partitions,
        string topic,
        int factor
    )
    {
        var placement = new Placement(brokers, partitions);
        return placement.ToPlan(FactorChange.Run(placement, topic, factor));
    }

    private static void SpreadReplicas(Placement placement)
    {
        // An exchange for the sake of bytes can open the way for a replica that racks held back.
        for (
            int pass = 0;
            pass < PassesMax && (RackSpread.Run(placement) | ReplicaSpread.Run(placement) | ByteSpread.Run(placement));
            pass++
        ) { }
    }

    private static void SpreadLeaders(Placement placement, bool mayCopy)
    {
        LeaderSpread.Run(placement);
        TrafficSpread.Run(placement, mayCopy);
    }
}
