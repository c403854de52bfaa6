using Moldau.Operations.Formats;
using Moldau.Protocol;

namespace Moldau.Operations.Balancing;

/// <summary>
/// Holds the placement of all replicas while a plan is made. Never puts two replicas of a partition on one broker, and never changes their
/// number.
/// </summary>
internal sealed class Placement
{
    private const long BusyBytesPerSecond = 1024;

    private readonly IReadOnlyList<BalancedPartition> partitions;
    private readonly int[][] replicas;
    private readonly bool[] isFixed;
    private readonly BrokerLoad[] before;
    private readonly bool hasTraffic;

    public Placement(IReadOnlyList<BalancedBroker> brokers, IReadOnlyList<BalancedPartition> partitions)
    {
        this.partitions = partitions;
        hasTraffic = partitions.Sum(static each => each.BytesIn + each.BytesOut) >= Tolerance.SmallTraffic;
        HashSet<int> known = [.. brokers.Select(static broker => broker.Id)];
        // A broker that was removed from the cluster can still have replicas assigned to it.
        IEnumerable<BalancedBroker> unknown = partitions
            .SelectMany(static partition => partition.Replicas)
            .Distinct()
            .Where(id => !known.Contains(id))
            .Select(static id => new BalancedBroker(id, null, BrokerUse.Unregistered));
        Dictionary<string, int> racks = new(StringComparer.Ordinal);
        Brokers =
        [
            .. brokers
                .Concat(unknown)
                .OrderBy(static broker => broker.Id)
                .Select((broker, index) => new PlacedBroker(index, broker, RackIndex(racks, broker))),
        ];
        Balanced = [.. Brokers.Where(static broker => broker.Use == BrokerUse.Balanced)];
        Dictionary<int, int> indexes = Brokers.ToDictionary(static broker => broker.Id, static broker => broker.Index);
        replicas = [.. partitions.Select(partition => partition.Replicas.Select(id => indexes[id]).ToArray())];
        isFixed = [.. replicas.Select(each => each.Any(index => Brokers[index].Use is BrokerUse.Closed or BrokerUse.Unregistered))];
        for (int partition = 0; partition < replicas.Length; partition++)
        {
            Invariant.That(replicas[partition].Distinct().Count() == replicas[partition].Length);
            foreach (int broker in replicas[partition])
            {
                Brokers[broker].Add(partition, TopicOf(partition), BytesOf(partition));
                Brokers[broker].Traffic += TrafficOf(partition, Brokers[broker]);
            }

            if (replicas[partition].Length > 0)
                Brokers[replicas[partition][0]].Leaders++;
        }

        before = [.. Brokers.Select(static broker => broker.Load)];
    }

    public int Partitions => partitions.Count;

    /// <summary>Gets all brokers, ordered by node id.</summary>
    public IReadOnlyList<PlacedBroker> Brokers { get; }

    /// <summary>Gets the brokers that can receive replicas.</summary>
    public IReadOnlyList<PlacedBroker> Balanced { get; }

    public string TopicOf(int partition) => partitions[partition].Partition.Topic;

    public long BytesOf(int partition) => partitions[partition].Bytes;

    /// <summary>Returns the bytes per second that the leader of a partition sends to consumers and followers.</summary>
    public long SentBy(int partition) =>
        IsBusy(partition) ? partitions[partition].BytesOut + (partitions[partition].BytesIn * (replicas[partition].Length - 1)) : 0;

    /// <summary>Returns the bytes per second that a broker receives and sends for its replica of a partition.</summary>
    public long TrafficOf(int partition, PlacedBroker broker) =>
        IsBusy(partition) ? partitions[partition].BytesIn + (IsLedBy(partition, broker) ? SentBy(partition) : 0) : 0;

    /// <summary>Returns whether a partition has enough traffic to count. Its leader is then chosen by traffic, and not by topic.</summary>
    public bool IsBusy(int partition) => hasTraffic && partitions[partition].BytesIn + partitions[partition].BytesOut >= BusyBytesPerSecond;

    /// <summary>Returns the brokers with a replica of a partition, starting with the preferred leader.</summary>
    public IEnumerable<PlacedBroker> ReplicasOf(int partition) => replicas[partition].Select(index => Brokers[index]);

    /// <summary>Returns the preferred leader of a partition that has replicas.</summary>
    public PlacedBroker LeaderOf(int partition) => Brokers[replicas[partition][0]];

    public bool IsOn(int partition, PlacedBroker broker) => Array.IndexOf(replicas[partition], broker.Index) >= 0;

    public bool IsLedBy(int partition, PlacedBroker broker) => replicas[partition][0] == broker.Index;

    /// <summary>Returns whether a broker can lead a partition at once.</summary>
    public bool CanLead(int partition, PlacedBroker broker) =>
        broker.Use is BrokerUse.Balanced or BrokerUse.Closed or BrokerUse.Avoided && partitions[partition].InSync.Contains(broker.Id);

    /// <summary>Returns whether a broker leads a partition now, preferred or not.</summary>
    public bool Leads(int partition, PlacedBroker broker) => partitions[partition].Leader == broker.Id;

    /// <summary>Returns whether the controller would refuse a change of the partition that leaves a replica where it is now.</summary>
    public bool IsFixed(int partition) => isFixed[partition];

    /// <summary>
    /// Returns whether a broker has room for a replica. What leaves the broker gives no room, because it is deleted last.
    /// </summary>
    public bool Fits(int partition, PlacedBroker to) => BytesOf(partition) <= to.Room - to.Copied || WasOn(partition, to);

    /// <summary>
    /// Returns how many other replicas of a partition would share the rack of <paramref name="at"/>, if the replica on
    /// <paramref name="moved"/> were there.
    /// </summary>
    public int Neighbours(int partition, PlacedBroker moved, PlacedBroker at)
    {
        int count = 0;
        foreach (int index in replicas[partition])
        {
            if (index != moved.Index && Brokers[index].Rack == at.Rack)
                count++;
        }

        return count;
    }

    /// <summary>Returns whether a replica can move to a broker, without a worse spread over the racks.</summary>
    public bool CanMove(int partition, PlacedBroker from, PlacedBroker to) =>
        !IsFixed(partition)
        && !IsOn(partition, to)
        && Fits(partition, to)
        && Neighbours(partition, from, to) <= Neighbours(partition, from, from);

    /// <summary>Moves a replica. The new replica takes the place of the old one in the order of leadership.</summary>
    public void Move(int partition, PlacedBroker from, PlacedBroker to)
    {
        Invariant.That(!IsOn(partition, to));
        int position = Array.IndexOf(replicas[partition], from.Index);
        long traffic = TrafficOf(partition, from);
        from.Traffic -= traffic;
        to.Traffic += traffic;
        from.Remove(partition, TopicOf(partition), BytesOf(partition));
        to.Add(partition, TopicOf(partition), BytesOf(partition));
        if (!WasOn(partition, from))
            from.Copied -= BytesOf(partition);
        if (!WasOn(partition, to))
            to.Copied += BytesOf(partition);
        replicas[partition][position] = to.Index;
        if (position > 0)
            return;
        from.Leaders--;
        to.Leaders++;
    }

    /// <summary>Makes a replica the preferred leader of its partition.</summary>
    public void Lead(int partition, PlacedBroker broker)
    {
        int[] order = replicas[partition];
        int position = Array.IndexOf(order, broker.Index);
        Brokers[order[0]].Leaders--;
        Brokers[order[0]].Traffic -= SentBy(partition);
        broker.Leaders++;
        broker.Traffic += SentBy(partition);
        Array.Copy(order, 0, order, 1, position);
        order[0] = broker.Index;
    }

    /// <summary>Makes a replica that does not lead the last one that is considered as leader.</summary>
    public void LeadLast(int partition, PlacedBroker broker)
    {
        int[] order = replicas[partition];
        int position = Array.IndexOf(order, broker.Index);
        Invariant.That(position > 0);
        Array.Copy(order, position + 1, order, position, order.Length - position - 1);
        order[^1] = broker.Index;
    }

    /// <summary>Returns the changes since the placement was created.</summary>
    public BalancePlan ToPlan(IReadOnlyList<int> unmovable)
    {
        List<PlannedMove> moves = [];
        for (int partition = 0; partition < replicas.Length; partition++)
        {
            BalancedPartition given = partitions[partition];
            int[] to = [.. ReplicasOf(partition).Select(static broker => broker.Id)];
            if (!to.SequenceEqual(given.Replicas))
                moves.Add(new PlannedMove(given.Partition, given.Replicas, to, given.Bytes) { Traffic = given.BytesIn + given.BytesOut });
        }

        return new BalancePlan(
            [.. moves.OrderBy(static move => TopicOrder.IsInternal(move.Partition.Topic))],
            [.. Brokers.Select(broker => new BrokerForecast(broker.Id, before[broker.Index], broker.Load))],
            [.. unmovable.Select(index => partitions[index].Partition)]
        );
    }

    private bool WasOn(int partition, PlacedBroker broker) => partitions[partition].Replicas.Contains(broker.Id);

    private static int RackIndex(Dictionary<string, int> racks, BalancedBroker broker)
    {
        string rack = broker.Rack ?? "";
        if (!racks.TryGetValue(rack, out int index))
            racks.Add(rack, index = racks.Count);
        return index;
    }
}
