using Moldau.Protocol;

namespace Moldau.Operations.Balancing;

/// <summary>Holds the placement of all replicas while a plan is made. Never puts two replicas of a partition on one broker.</summary>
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
                Brokers[broker].Add(partition, TopicOf(partition), BytesOf(partition));
            Count(partition, 1);
        }

        before = [.. Brokers.Select(static broker => broker.Load)];
        FillCeiling = Tolerance.Fill(Balanced);
    }

    public int Partitions => partitions.Count;

    /// <summary>Gets all brokers, ordered by node id.</summary>
    public IReadOnlyList<PlacedBroker> Brokers { get; }

    /// <summary>Gets the brokers that can receive replicas.</summary>
    public IReadOnlyList<PlacedBroker> Balanced { get; }

    /// <summary>Gets the share of its disk space up to which a broker gets replicas for the sake of an even load.</summary>
    public double FillCeiling { get; }

    /// <summary>Returns the balanced brokers, starting with the highest load.</summary>
    public PlacedBroker[] ByLoad(Func<PlacedBroker, long> load) => [.. Balanced.OrderByDescending(load).ThenBy(static broker => broker.Id)];

    /// <summary>Returns the pairs of balanced brokers whose loads differ by more than a tolerance, starting with the extremes.</summary>
    public IEnumerable<(PlacedBroker High, PlacedBroker Low)> UnevenPairs(Func<PlacedBroker, long> load, long tolerance)
    {
        PlacedBroker[] ordered = ByLoad(load);
        return from high in ordered from low in ordered.Reverse().TakeWhile(low => load(high) - load(low) > tolerance) select (high, low);
    }

    public TopicPartition IdOf(int partition) => partitions[partition].Partition;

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

    /// <summary>Returns whether a broker runs and has all records of a partition.</summary>
    public bool IsInSync(int partition, PlacedBroker broker) =>
        broker.Use != BrokerUse.Unavailable && partitions[partition].InSync.Contains(broker.Id);

    /// <summary>Returns whether a broker leads a partition now, preferred or not.</summary>
    public bool Leads(int partition, PlacedBroker broker) => partitions[partition].Leader == broker.Id;

    /// <summary>Returns whether the controller would refuse a change of the partition that leaves a replica where it is now.</summary>
    public bool IsFixed(int partition) => isFixed[partition];

    /// <summary>
    /// Returns whether a broker has room for the copy of a replica. What leaves the broker gives no room, because it is deleted last.
    /// </summary>
    public bool Fits(int partition, PlacedBroker to) =>
        Note(to, (to.Room > 0 && BytesOf(partition) <= to.Room - to.Copied) || WasOn(partition, to));

    /// <summary>Returns whether the doctor would find nothing new about the disks of a broker that gets a replica.</summary>
    public bool StaysHealthy(int partition, PlacedBroker to) => Note(to, to.Disk.StaysHealthy(BytesOf(partition)));

    /// <summary>Returns whether a broker can spare the disk space for a replica that only evens out the load.</summary>
    /// <param name="partition">The partition that the broker gets.</param>
    /// <param name="to">The broker.</param>
    /// <param name="leaving">The partition that it gives in exchange; null for none.</param>
    public bool CanAfford(int partition, PlacedBroker to, int? leaving = null) =>
        Note(
            to,
            to.Disk.StaysWithin(FillCeiling, BytesOf(partition) - (leaving is { } given ? BytesOf(given) : 0))
                && to.Disk.StaysHealthy(BytesOf(partition), leaving is { } other ? IdOf(other) : null)
        );

    /// <summary>Returns whether two brokers can spare the disk space for an exchange of replicas.</summary>
    public bool CanAffordExchange(int given, PlacedBroker from, int taken, PlacedBroker to) =>
        CanAfford(given, to, taken) && CanAfford(taken, from, given);

    /// <summary>
    /// Returns how many other replicas of a partition would share the rack of <paramref name="at"/>, if the replica on
    /// <paramref name="moved"/>, or a further one, were there. Replicas that have to leave do not count.
    /// </summary>
    public int Neighbours(int partition, PlacedBroker? moved, PlacedBroker at)
    {
        int count = 0;
        foreach (int index in replicas[partition])
        {
            if (index != moved?.Index && Brokers[index].Rack == at.Rack && Brokers[index].Use != BrokerUse.Drained)
                count++;
        }

        return count;
    }

    /// <summary>Returns whether a replica can be copied to a broker, without a worse spread over the racks.</summary>
    public bool CanMove(int partition, PlacedBroker from, PlacedBroker to) =>
        !IsFixed(partition)
        && !IsOn(partition, to)
        && Neighbours(partition, from, to) <= Neighbours(partition, from, from)
        && Fits(partition, to);

    /// <summary>
    /// Returns the best broker for a replica that needs one; null if none has room. A worse rack or a nearly full disk is the last resort.
    /// </summary>
    /// <param name="partition">The partition.</param>
    /// <param name="from">The broker that the replica leaves; null for a further replica.</param>
    /// <param name="load">Orders brokers that are otherwise equal, the best first.</param>
    public PlacedBroker? HomeFor(int partition, PlacedBroker? from, Func<PlacedBroker, (int, int)> load) =>
        Brokers
            .Where(to => to.Use is BrokerUse.Balanced or BrokerUse.Avoided && !IsOn(partition, to) && Fits(partition, to))
            .MinBy(to =>
                (
                    to.Use == BrokerUse.Avoided,
                    Neighbours(partition, from, to),
                    !StaysHealthy(partition, to),
                    // Among disks that are all too full, the emptiest one.
                    CanAfford(partition, to) ? 0 : (double)(to.Disk.UsedBytes + BytesOf(partition)) / to.Disk.TotalBytes,
                    load(to),
                    to.Bytes,
                    to.Id
                )
            );

    /// <summary>Moves a replica. The new replica takes the place of the old one in the order of leadership.</summary>
    public void Move(int partition, PlacedBroker from, PlacedBroker to)
    {
        Invariant.That(IsOn(partition, from) && !IsOn(partition, to));
        Leave(partition, from);
        Enter(partition, to);
        Assign(partition, [.. replicas[partition].Select(index => index == from.Index ? to.Index : index)]);
    }

    /// <summary>Adds a replica, as the last one in the order of leadership.</summary>
    public void Add(int partition, PlacedBroker to)
    {
        Invariant.That(!IsOn(partition, to));
        Enter(partition, to);
        Assign(partition, [.. replicas[partition], to.Index]);
    }

    /// <summary>Removes one of several replicas.</summary>
    public void Remove(int partition, PlacedBroker from)
    {
        Invariant.That(replicas[partition].Length > 1);
        Leave(partition, from);
        Assign(partition, [.. Others(partition, from)]);
    }

    /// <summary>Makes a replica the preferred leader of its partition.</summary>
    public void Lead(int partition, PlacedBroker broker) => Assign(partition, [broker.Index, .. Others(partition, broker)]);

    /// <summary>Makes a replica that does not lead the last one that is considered as leader.</summary>
    public void LeadLast(int partition, PlacedBroker broker)
    {
        Invariant.That(!IsLedBy(partition, broker));
        Assign(partition, [.. Others(partition, broker), broker.Index]);
    }

    /// <summary>Returns the changes since the placement was created.</summary>
    public BalancePlan ToPlan(IReadOnlyList<int> unmovable) =>
        new(
            Layout.Moves(partitions, CurrentPartitions()),
            [.. Brokers.Select(broker => new BrokerForecast(broker.Id, before[broker.Index], broker.Load))],
            [.. unmovable.Select(IdOf)]
        );

    /// <summary>Returns the cluster as a later plan finds it, when all moves have ended.</summary>
    public Layout ToLayout() => new([.. Brokers.Select(static broker => broker.ToBalanced())], CurrentPartitions());

    private BalancedPartition[] CurrentPartitions() =>
        [.. partitions.Select((given, index) => given with { Replicas = [.. ReplicasOf(index).Select(static broker => broker.Id)] })];

    private void Enter(int partition, PlacedBroker to)
    {
        to.Add(partition, TopicOf(partition), BytesOf(partition));
        if (WasOn(partition, to))
        {
            to.Disk.Restore(IdOf(partition));
            return;
        }

        to.Copied += BytesOf(partition);
        to.Disk.Add(IdOf(partition), BytesOf(partition));
    }

    private void Leave(int partition, PlacedBroker from)
    {
        from.Remove(partition, TopicOf(partition), BytesOf(partition));
        from.Disk.Remove(IdOf(partition));
        if (!WasOn(partition, from))
            from.Copied -= BytesOf(partition);
    }

    private IEnumerable<int> Others(int partition, PlacedBroker broker)
    {
        Invariant.That(IsOn(partition, broker));
        return replicas[partition].Where(index => index != broker.Index);
    }

    // Counts the leaders and the traffic again. What the leader sends depends on the number of replicas.
    private void Assign(int partition, int[] order)
    {
        Count(partition, -1);
        replicas[partition] = order;
        Count(partition, 1);
    }

    private void Count(int partition, int sign)
    {
        foreach (PlacedBroker broker in ReplicasOf(partition))
            broker.Traffic += sign * TrafficOf(partition, broker);
        if (replicas[partition].Length > 0)
            LeaderOf(partition).Leaders += sign;
    }

    private static bool Note(PlacedBroker broker, bool hasSpace)
    {
        broker.IsShortOfSpace |= !hasSpace;
        return hasSpace;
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
