namespace Moldau.Operations.Balancing;

/// <summary>
/// Evens out the leaderships of each topic: the partitions of a busy topic would load one broker otherwise. The total of each broker stays,
/// except that two brokers whose totals differ by one may exchange them: for a leadership of one topic, a broker gets one of another topic
/// that it has fewer of. Partitions whose traffic is known are left to <see cref="TrafficSpread"/>.
/// </summary>
internal sealed class TopicLeaderSpread
{
    private readonly Placement placement;

    // The partitions of each topic, the topic of each partition, and the number of leaders by topic and broker.
    private readonly int[][] topics;
    private readonly int[] topicOf;
    private readonly int[][] leaders;

    // The partitions with a replica on each broker whose leader may change.
    private readonly int[][] movable;

    private TopicLeaderSpread(Placement placement)
    {
        this.placement = placement;
        topics =
        [
            .. Enumerable
                .Range(0, placement.Partitions)
                .GroupBy(placement.TopicOf, StringComparer.Ordinal)
                .Select(static topic => topic.ToArray()),
        ];
        movable = [.. placement.Brokers.Select(broker => broker.Partitions.Where(partition => !IsKept(partition)).ToArray())];
        topicOf = new int[placement.Partitions];
        leaders = [.. topics.Select(_ => new int[placement.Brokers.Count])];
        for (int topic = 0; topic < topics.Length; topic++)
        {
            foreach (int partition in topics[topic])
            {
                topicOf[partition] = topic;
                if (placement.ReplicasOf(partition).FirstOrDefault() is { } leader)
                    leaders[topic][leader.Index]++;
            }
        }
    }

    /// <summary>Returns whether a leadership was changed.</summary>
    public static bool Run(Placement placement)
    {
        var spread = new TopicLeaderSpread(placement);
        bool changed = false;
        // Each step lowers the sum of the squares of the numbers of leaders by topic and broker, so that this ends.
        for (int topic = 0; topic < spread.topics.Length; topic++)
        {
            while (spread.Step(topic))
                changed = true;
        }

        return changed;
    }

    private bool Step(int topic)
    {
        int[] counts = leaders[topic];
        int least = placement.Balanced.Select(broker => counts[broker.Index]).DefaultIfEmpty().Min();
        foreach (PlacedBroker from in placement.ByLoad(broker => counts[broker.Index]).TakeWhile(each => counts[each.Index] >= least + 2))
        {
            Dictionary<PlacedBroker, Change> reached = Takers(topic, from);
            PlacedBroker[] takers =
            [
                .. reached
                    .Keys.Where(to => counts[to.Index] <= counts[from.Index] - 2)
                    .OrderBy(to => (counts[to.Index], to.Leaders, to.Id)),
            ];
            if (takers.Length == 0)
                continue;
            Dictionary<PlacedBroker, Change> returns = Array.Exists(takers, to => to.Leaders < from.Leaders)
                ? []
                : Givers(topic, from, takers[0]);
            if (Array.Find(takers, to => to.Leaders < from.Leaders || returns.ContainsKey(to)) is not { } taker)
                continue;
            for (PlacedBroker at = taker; at != from; at = reached[at].Other)
                Lead(reached[at].Partition, at);
            for (PlacedBroker at = taker; at != from && returns.Count > 0; at = returns[at].Other)
                Lead(returns[at].Partition, returns[at].Other);
            return true;
        }

        return false;
    }

    // Returns the brokers that can get a leadership of the topic, directly or through others. Breadth first, which changes the fewest
    // partitions.
    private Dictionary<PlacedBroker, Change> Takers(int topic, PlacedBroker start)
    {
        Dictionary<PlacedBroker, Change> reached = [];
        Queue<PlacedBroker> queue = new([start]);
        while (queue.TryDequeue(out PlacedBroker? at))
        {
            foreach (int partition in topics[topic])
            {
                if (IsKept(partition) || !placement.IsLedBy(partition, at))
                    continue;
                foreach (PlacedBroker next in placement.ReplicasOf(partition))
                {
                    if (next.Use == BrokerUse.Balanced && next != start && reached.TryAdd(next, new Change(partition, at)))
                        queue.Enqueue(next);
                }
            }
        }

        return reached;
    }

    // Returns the brokers that can give a leadership of another topic in return, without a worse spread of that one. The search
    // ends when it has reached the preferred broker.
    private Dictionary<PlacedBroker, Change> Givers(int topic, PlacedBroker end, PlacedBroker preferred)
    {
        Dictionary<PlacedBroker, Change> reached = [];
        Queue<PlacedBroker> queue = new([end]);
        while (!reached.ContainsKey(preferred) && queue.TryDequeue(out PlacedBroker? at))
        {
            foreach (int partition in movable[at.Index])
            {
                int[] counts = leaders[topicOf[partition]];
                if (topicOf[partition] == topic)
                    continue;
                PlacedBroker giver = placement.LeaderOf(partition);
                if (
                    giver.Use == BrokerUse.Balanced
                    && giver != end
                    && counts[giver.Index] > counts[at.Index]
                    && reached.TryAdd(giver, new Change(partition, at))
                )
                    queue.Enqueue(giver);
            }
        }

        return reached;
    }

    private bool IsKept(int partition) => placement.IsFixed(partition) || placement.IsBusy(partition);

    private void Lead(int partition, PlacedBroker broker)
    {
        int[] counts = leaders[topicOf[partition]];
        counts[placement.LeaderOf(partition).Index]--;
        counts[broker.Index]++;
        placement.Lead(partition, broker);
    }

    /// <summary>Represents a change of a partition's leader.</summary>
    /// <param name="Partition">The partition.</param>
    /// <param name="Other">The other one of the two brokers.</param>
    private readonly record struct Change(int Partition, PlacedBroker Other);
}
