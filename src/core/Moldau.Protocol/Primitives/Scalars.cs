namespace Moldau.Protocol;

// Named scalars, so that an epoch cannot be passed where an offset is expected. They convert to their number implicitly, and from a number
// only explicitly.

/// <summary>The position of a record in its partition, starting at 0.</summary>
public readonly record struct Offset(long Value) : IComparable<Offset>
{
    /// <summary>The first offset of a new partition.</summary>
    public static readonly Offset Zero = new(0);

    /// <summary>Unknown or absent: -1 on the wire.</summary>
    public static readonly Offset None = new(-1);

    public static implicit operator long(Offset offset) => offset.Value;

    public static explicit operator Offset(long value) => new(value);

    public int CompareTo(Offset other) => Value.CompareTo(other.Value);

    public override string ToString() => Value.ToString();
}

/// <summary>The epoch of a partition's leader, which increases with every change of leader. -1: unknown.</summary>
public readonly record struct LeaderEpoch(int Value) : IComparable<LeaderEpoch>
{
    /// <summary>Unknown or absent: -1 on the wire.</summary>
    public static readonly LeaderEpoch None = new(-1);

    public static implicit operator int(LeaderEpoch epoch) => epoch.Value;

    public static explicit operator LeaderEpoch(int value) => new(value);

    public int CompareTo(LeaderEpoch other) => Value.CompareTo(other.Value);

    public override string ToString() => Value.ToString();
}

/// <summary>The id of a node (<c>node.id</c>), unique among the brokers and controllers of a cluster. -1: none.</summary>
public readonly record struct BrokerId(int Value) : IComparable<BrokerId>
{
    /// <summary>No node: -1 on the wire.</summary>
    public static readonly BrokerId None = new(-1);

    public static implicit operator int(BrokerId id) => id.Value;

    public static explicit operator BrokerId(int value) => new(value);

    public int CompareTo(BrokerId other) => Value.CompareTo(other.Value);

    public override string ToString() => Value.ToString();
}

/// <summary>The id of an idempotent or transactional producer. The controller allocates ids in blocks. -1: none.</summary>
public readonly record struct ProducerId(long Value) : IComparable<ProducerId>
{
    /// <summary>No idempotence: -1 on the wire.</summary>
    public static readonly ProducerId None = new(-1);

    public static implicit operator long(ProducerId id) => id.Value;

    public static explicit operator ProducerId(long value) => new(value);

    public int CompareTo(ProducerId other) => Value.CompareTo(other.Value);

    public override string ToString() => Value.ToString();
}

/// <summary>A topic name and a partition number.</summary>
/// <param name="Topic">The name of the topic.</param>
/// <param name="Partition">The number of the partition, from 0.</param>
public readonly record struct TopicPartition(string Topic, int Partition)
{
    /// <summary>Returns <c>topic-partition</c>, the name of the partition's log folder.</summary>
    public override string ToString() => $"{Topic}-{Partition}";
}
