namespace Moldau.Operations.Balancing;

/// <summary>
/// Moves replicas from brokers with many to brokers with few. Prefers topics that the first has more of, so that each topic is spread too.
/// </summary>
internal static class ReplicaSpread
{
    /// <summary>Returns whether a replica was moved.</summary>
    public static bool Run(Placement placement)
    {
        if (placement.Balanced.Count < 2)
            return false;
        bool changed = false;
        int tolerance = Tolerance.Replicas(placement.Balanced);
        // Each step lowers the sum of the squares of the numbers of replicas, so that this ends.
        while (Step(placement, tolerance))
            changed = true;
        return changed;
    }

    private static bool Step(Placement placement, int tolerance)
    {
        foreach ((PlacedBroker from, PlacedBroker to) in placement.UnevenPairs(static broker => broker.Replicas, tolerance))
        {
            int count = Count(from, to, placement.Balanced);
            int[] chosen = [.. Candidates(placement, from, to, count).Take(count)];
            foreach (int partition in chosen)
            {
                // The first one always fits. Together they may need more room than there is.
                if (placement.Fits(partition, to) && placement.CanAfford(partition, to))
                    placement.Move(partition, from, to);
            }

            if (chosen.Length > 0)
                return true;
        }

        return false;
    }

    // Brings one of the two brokers to the average, and never lets them change places.
    private static int Count(PlacedBroker from, PlacedBroker to, IReadOnlyList<PlacedBroker> brokers)
    {
        int total = brokers.Sum(static broker => broker.Replicas);
        int surplus = from.Replicas - (total / brokers.Count),
            deficit = ((total + brokers.Count - 1) / brokers.Count) - to.Replicas;
        return Math.Max(1, Math.Min((from.Replicas - to.Replicas) / 2, Math.Min(surplus, deficit)));
    }

    private static IEnumerable<int> Candidates(Placement placement, PlacedBroker from, PlacedBroker to, int count)
    {
        long wanted = Math.Max(0, (from.Bytes - to.Bytes) / 2 / count);
        return from
            .Partitions.Where(partition => placement.CanMove(partition, from, to) && placement.CanAfford(partition, to))
            .GroupBy(placement.TopicOf, StringComparer.Ordinal)
            // Each partition that moves lowers the difference of its topic by two.
            .SelectMany(topic =>
                topic
                    .OrderBy(partition => Math.Abs(placement.BytesOf(partition) - wanted))
                    .ThenBy(static partition => partition)
                    .Select(
                        (partition, rank) =>
                            (Partition: partition, Surplus: from.ReplicasOf(topic.Key) - to.ReplicasOf(topic.Key) - (2 * rank))
                    )
            )
            .OrderByDescending(static each => each.Surplus)
            .ThenBy(each => Math.Abs(placement.BytesOf(each.Partition) - wanted))
            .ThenBy(static each => each.Partition)
            .Select(static each => each.Partition);
    }
}
