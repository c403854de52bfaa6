namespace Moldau.Operations.Balancing;

/// <summary>Represents a broker in a <see cref="Placement"/>, with its current load.</summary>
/// <param name="index">The index of the broker in the placement.</param>
/// <param name="broker">The broker.</param>
/// <param name="rack">The index of its rack.</param>
internal sealed class PlacedBroker(int index, BalancedBroker broker, int rack)
{
    private readonly Dictionary<string, int> topics = new(StringComparer.Ordinal);

    public int Index => index;

    public int Id => broker.Id;

    public BrokerUse Use => broker.Use;

    public int Rack => rack;

    /// <summary>
    /// Gets the indexes of the partitions with a replica on the broker, in order, so that a plan depends on its input alone.
    /// </summary>
    public SortedSet<int> Partitions { get; } = [];

    public int Replicas => Partitions.Count;

    public int Leaders { get; set; }

    public long Bytes { get; private set; }

    /// <summary>Gets or sets the bytes per second that the broker receives and sends.</summary>
    public long Traffic { get; set; }

    public long Room => broker.Room;

    /// <summary>Gets or sets the size of the replicas that the plan copies to the broker.</summary>
    public long Copied { get; set; }

    public DiskSpace Disk { get; } = new(broker.Volumes);

    /// <summary>Gets or sets whether the broker was denied a replica for lack of disk space.</summary>
    public bool IsShortOfSpace { get; set; }

    public BrokerLoad Load => new(Replicas, Leaders, Bytes, Traffic, Disk.UsedPercent);

    /// <summary>Returns the broker as a later plan finds it, when all moves have ended.</summary>
    public BalancedBroker ToBalanced()
    {
        BalancedVolume[] volumes = Disk.ToVolumes();
        long room =
            volumes.Length > 0 ? BalancedVolume.RoomOf(volumes.Where(static each => each.IsOpen).Select(static each => each.FreeBytes))
            : Room == long.MaxValue ? Room
            : Room - Copied;
        return broker with { Room = room, Volumes = volumes };
    }

    /// <summary>Returns the number of replicas of a topic.</summary>
    public int ReplicasOf(string topic) => topics.GetValueOrDefault(topic);

    public void Add(int partition, string topic, long bytes)
    {
        Partitions.Add(partition);
        topics[topic] = ReplicasOf(topic) + 1;
        Bytes += bytes;
    }

    public void Remove(int partition, string topic, long bytes)
    {
        Partitions.Remove(partition);
        topics[topic]--;
        Bytes -= bytes;
    }
}
