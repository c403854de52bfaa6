using Moldau.Protocol;

namespace Moldau.Operations.Balancing;

/// <summary>Defines what a plan may do with a broker.</summary>
internal enum BrokerUse
{
    /// <summary>The broker takes part: it can receive and give replicas.</summary>
    Balanced,

    /// <summary>All replicas must leave the broker.</summary>
    Drained,

    /// <summary>The broker is down. Its replicas stay, because it may return.</summary>
    Unavailable,

    /// <summary>
    /// The controller refuses assignments with the broker, because all its log directories are cordoned. Partitions with a replica there
    /// stay as they are.
    /// </summary>
    Closed,

    /// <summary>
    /// The controller refuses assignments with the broker, because it is not registered. Its replicas leave only together with one on a
    /// drained broker.
    /// </summary>
    Unregistered,

    /// <summary>
    /// The broker is demoted, or lacks a cluster-wide feature. It keeps what it has, and gets a replica or a leadership only from a drained
    /// broker, if no other one can take it.
    /// </summary>
    Avoided,
}

/// <summary>Represents a broker for a plan.</summary>
/// <param name="Id">The node id.</param>
/// <param name="Rack">The rack; null if none is set. Brokers without a rack count as one rack.</param>
/// <param name="Use">What the plan may do with the broker.</param>
internal sealed record BalancedBroker(int Id, string? Rack = null, BrokerUse Use = BrokerUse.Balanced)
{
    /// <summary>Gets the number of bytes that can be copied to the broker before a replica has left it.</summary>
    public long Room { get; init; } = long.MaxValue;

    /// <summary>Gets the volumes as they are after the moves in progress; empty if their sizes are unknown.</summary>
    public IReadOnlyList<BalancedVolume> Volumes { get; init; } = [];
}

/// <summary>Represents the volume of a log directory for a plan.</summary>
/// <param name="TotalBytes">The size.</param>
/// <param name="FreeBytes">The free space.</param>
/// <param name="Replicas">The size of each replica in the directory.</param>
/// <param name="IsOpen">Whether the broker may create replicas in the directory, which it does not if that is cordoned.</param>
internal sealed record BalancedVolume(
    long TotalBytes,
    long FreeBytes,
    IReadOnlyDictionary<TopicPartition, long> Replicas,
    bool IsOpen = true
)
{
    // Some of the free space is left, for records that arrive during the moves and for replicas that are deleted only after them.
    private const int ReserveDivisor = 10;

    /// <summary>Returns the number of bytes that can be copied to a broker whose open volumes have this free space.</summary>
    public static long RoomOf(IEnumerable<long> freeBytes) =>
        freeBytes.DefaultIfEmpty().Min() is > 0 and var least ? least - (least / ReserveDivisor) : 0;
}

/// <summary>Represents a partition for a plan.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Replicas">The node ids of the replicas, starting with the preferred leader.</param>
/// <param name="Bytes">The size of one replica.</param>
internal sealed record BalancedPartition(TopicPartition Partition, IReadOnlyList<int> Replicas, long Bytes)
{
    /// <summary>Gets the node ids of the replicas that can lead at once.</summary>
    public IReadOnlyList<int> InSync { get; init; } = Replicas;

    /// <summary>Gets the node id of the current leader; null if it is unknown.</summary>
    public int? Leader { get; init; }

    /// <summary>Gets the bytes per second that producers write, and so each replica receives.</summary>
    public long BytesIn { get; init; }

    /// <summary>Gets the bytes per second that consumers read.</summary>
    public long BytesOut { get; init; }
}
