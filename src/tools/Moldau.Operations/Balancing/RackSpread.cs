namespace Moldau.Operations.Balancing;

/// <summary>Moves replicas that share a rack with others of their partition to racks with fewer of them.</summary>
internal static class RackSpread
{
    /// <summary>Returns whether a replica was moved.</summary>
    public static bool Run(Placement placement)
    {
        bool changed = false;
        for (int partition = 0; partition < placement.Partitions; partition++)
        {
            // Each move lowers the number of neighbours, so that this ends.
            while (Find(placement, partition) is var (from, to))
            {
                placement.Move(partition, from, to);
                changed = true;
            }
        }

        return changed;
    }

    private static (PlacedBroker From, PlacedBroker To)? Find(Placement placement, int partition)
    {
        if (placement.IsFixed(partition))
            return null;
        foreach (
            PlacedBroker from in placement
                .ReplicasOf(partition)
                .Where(static broker => broker.Use == BrokerUse.Balanced)
                .OrderByDescending(static broker => broker.Replicas)
                .ThenBy(static broker => broker.Id)
        )
        {
            int neighbours = placement.Neighbours(partition, from, from);
            if (neighbours == 0)
                continue;
            PlacedBroker? to = placement
                .Balanced.Where(to =>
                    !placement.IsOn(partition, to)
                    && placement.Neighbours(partition, from, to) < neighbours
                    && placement.Fits(partition, to)
                    && placement.StaysHealthy(partition, to)
                )
                .MinBy(to =>
                    (
                        placement.Neighbours(partition, from, to),
                        !placement.CanAfford(partition, to),
                        to.Replicas,
                        to.ReplicasOf(placement.TopicOf(partition)),
                        to.Bytes,
                        to.Id
                    )
                );
            if (to is not null)
                return (from, to);
        }

        return null;
    }
}
