namespace Moldau.Operations.Balancing;

/// <summary>Prefers other in-sync replicas to those on drained brokers, whose replicas stay.</summary>
internal static class LeaderEvacuation
{
    /// <summary>Returns the partitions without another in-sync replica.</summary>
    public static List<int> Run(Placement placement)
    {
        List<int> unmovable = [];
        foreach (PlacedBroker from in placement.Brokers.Where(static broker => broker.Use == BrokerUse.Drained))
        {
            foreach (int partition in from.Partitions.Where(partition => NeedsLeader(placement, partition, from)).ToArray())
            {
                PlacedBroker? leader = placement
                    .ReplicasOf(partition)
                    .Where(broker => !placement.IsFixed(partition) && placement.CanLead(partition, broker))
                    .MinBy(static broker => (broker.Use == BrokerUse.Avoided, broker.Leaders, broker.Id));
                if (leader is null)
                {
                    unmovable.Add(partition);
                    continue;
                }

                placement.Lead(partition, leader);
                placement.LeadLast(partition, from);
            }
        }

        return unmovable;
    }

    // If the preferred leader can lead, an election is enough.
    private static bool NeedsLeader(Placement placement, int partition, PlacedBroker from) =>
        placement.IsLedBy(partition, from)
        || (placement.Leads(partition, from) && !placement.CanLead(partition, placement.ReplicasOf(partition).First()));
}
