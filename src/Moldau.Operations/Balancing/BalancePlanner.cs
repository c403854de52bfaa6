namespace Moldau.Operations.Balancing;

/// <summary>
/// Plans where the replicas of a cluster go. Pure: the same input gives the same plan. A plan keeps the replication factor of each
/// partition, and repeating it on its own result changes nothing.
/// </summary>
internal static class BalancePlanner
{
    private const int RoundsMax = 10;

    /// <summary>
    /// Plans an even spread. Replicas of a partition are spread over the racks first, then each broker gets a similar number of replicas,
    /// then of bytes, of leaders and of traffic. Drained brokers lose all replicas. A cluster that is even within a tolerance stays as it
    /// is, because each move costs network and disk.
    /// </summary>
    public static BalancePlan Rebalance(IReadOnlyList<BalancedBroker> brokers, IReadOnlyList<BalancedPartition> partitions)
    {
        var placement = new Placement(brokers, partitions);
        List<int> unmovable = Evacuation.Run(placement);
        int round = 0;
        do
        {
            SpreadReplicas(placement);
            LeaderSpread.Run(placement);
        } while (++round < RoundsMax && TrafficSpread.Run(placement, mayCopy: true));
        return placement.ToPlan(unmovable);
    }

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
    public static BalancePlan SpreadLeaders(IReadOnlyList<BalancedBroker> brokers, IReadOnlyList<BalancedPartition> partitions)
    {
        var placement = new Placement(brokers, partitions);
        int round = 0;
        do
        {
            LeaderSpread.Run(placement);
        } while (++round < RoundsMax && TrafficSpread.Run(placement, mayCopy: false));
        return placement.ToPlan([]);
    }

    private static void SpreadReplicas(Placement placement)
    {
        // An exchange for the sake of bytes can open the way for a replica that racks held back.
        for (
            int round = 0;
            round < RoundsMax && (RackSpread.Run(placement) | ReplicaSpread.Run(placement) | ByteSpread.Run(placement));
            round++
        ) { }
    }
}
