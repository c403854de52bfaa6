namespace Moldau.Operations.Balancing;

/// <summary>
/// Evens out the number of partitions that each broker leads, by changing which replica is preferred. If no partition can change directly
/// from a busy broker to an idle one, leadership moves along a path of brokers. The leaderships of each topic are spread too, as far as the
/// totals allow it.
/// </summary>
internal static class LeaderSpread
{
    public static void Run(Placement placement)
    {
        // Each path lowers the sum of the squares of the numbers of leaders, so that this ends.
        while (Step(placement) || TopicLeaderSpread.Run(placement)) { }
    }

    private static bool Step(Placement placement)
    {
        bool changed = false;
        foreach (PlacedBroker start in placement.ByLoad(static broker => broker.Leaders))
        {
            while (ShiftAlongPath(placement, start))
                changed = true;
        }

        return changed;
    }

    // Breadth first: the shortest path changes the fewest partitions.
    private static bool ShiftAlongPath(Placement placement, PlacedBroker start)
    {
        if (!placement.Balanced.Any(broker => broker.Leaders <= start.Leaders - 2))
            return false;
        Dictionary<PlacedBroker, (int Partition, PlacedBroker From)> reached = [];
        Queue<PlacedBroker> queue = new([start]);
        while (queue.TryDequeue(out PlacedBroker? at))
        {
            if (at.Leaders <= start.Leaders - 2)
            {
                for (; at != start; at = reached[at].From)
                    placement.Lead(reached[at].Partition, at);
                return true;
            }

            foreach (int partition in at.Partitions)
            {
                if (placement.IsFixed(partition) || !placement.IsLedBy(partition, at))
                    continue;
                foreach (PlacedBroker next in placement.ReplicasOf(partition))
                {
                    if (next.Use == BrokerUse.Balanced && next != start && reached.TryAdd(next, (partition, at)))
                        queue.Enqueue(next);
                }
            }
        }

        return false;
    }
}
