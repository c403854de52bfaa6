namespace Moldau.Operations.Balancing;

/// <summary>
/// Moves all replicas off drained brokers, each to the broker with the best rack, enough disk space and the fewest replicas.
/// </summary>
internal static class Evacuation
{
    /// <summary>Returns the partitions with a replica for which no broker is left.</summary>
    public static List<int> Run(Placement placement)
    {
        List<int> unmovable = [];
        foreach (PlacedBroker drained in placement.Brokers.Where(static broker => broker.Use == BrokerUse.Drained))
        {
            // The largest first: the small ones then even out the rest.
            foreach (
                int partition in drained.Partitions.OrderByDescending(placement.BytesOf).ThenBy(static partition => partition).ToArray()
            )
            {
                // The controller refuses an assignment that keeps a replica on an unregistered broker.
                PlacedBroker[] leaving =
                [
                    drained,
                    .. placement.ReplicasOf(partition).Where(static broker => broker.Use == BrokerUse.Unregistered),
                ];
                if (!leaving.All(from => Leave(placement, partition, from)))
                    unmovable.Add(partition);
            }
        }

        return unmovable;
    }

    private static bool Leave(Placement placement, int partition, PlacedBroker from)
    {
        bool led = placement.IsLedBy(partition, from);
        if (Target(placement, partition, from) is not { } to)
            return false;
        placement.Move(partition, from, to);
        // A replica that is already complete leads better than one that has just been copied, unless it has more to do.
        if (led && LeastLeading(placement, partition, to) is { } leader)
            placement.Lead(partition, leader);
        return true;
    }

    private static PlacedBroker? Target(Placement placement, int partition, PlacedBroker from) =>
        placement.ReplicasOf(partition).Any(static broker => broker.Use == BrokerUse.Closed)
            ? null
            : placement.HomeFor(partition, from, to => (to.Replicas, to.ReplicasOf(placement.TopicOf(partition))));

    private static PlacedBroker? LeastLeading(Placement placement, int partition, PlacedBroker current) =>
        placement
            .ReplicasOf(partition)
            .Where(broker => broker.Use == BrokerUse.Balanced && (broker.Leaders < current.Leaders || current.Use == BrokerUse.Avoided))
            .MinBy(static broker => (broker.Leaders, broker.Id));
}
