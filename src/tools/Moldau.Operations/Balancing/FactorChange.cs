namespace Moldau.Operations.Balancing;

/// <summary>Adds replicas to the partitions of a topic, or removes some. The replicas that stay are not copied.</summary>
internal static class FactorChange
{
    /// <summary>Returns the partitions that cannot get the replication factor.</summary>
    public static List<int> Run(Placement placement, string topic, int factor)
    {
        List<int> unmovable = [];
        // The largest first: the small ones then even out the rest.
        foreach (
            int partition in Enumerable
                .Range(0, placement.Partitions)
                .Where(partition => placement.TopicOf(partition) == topic && placement.ReplicasOf(partition).Count() != factor)
                .OrderByDescending(placement.BytesOf)
                .ToArray()
        )
        {
            while (placement.ReplicasOf(partition).Count() > factor)
                placement.Remove(partition, LeastNeeded(placement, partition));
            while (
                placement.ReplicasOf(partition).Count() < factor
                && placement.HomeFor(partition, null, to => (to.ReplicasOf(topic), to.Replicas)) is { } home
            )
                placement.Add(partition, home);
            if (placement.ReplicasOf(partition).Count() < factor || placement.ReplicasOf(partition).Any(IsRefused))
                unmovable.Add(partition);
        }

        return unmovable;
    }

    // A reassignment that only removes replicas ends when all others are in sync.
    private static PlacedBroker LeastNeeded(Placement placement, int partition) =>
        placement
            .ReplicasOf(partition)
            .MaxBy(broker =>
                (
                    IsRefused(broker),
                    !placement.IsInSync(partition, broker),
                    placement.Neighbours(partition, broker, broker),
                    !placement.IsLedBy(partition, broker),
                    broker.ReplicasOf(placement.TopicOf(partition)),
                    broker.Replicas,
                    broker.Id
                )
            )!;

    private static bool IsRefused(PlacedBroker broker) => broker.Use is BrokerUse.Closed or BrokerUse.Unregistered;
}
