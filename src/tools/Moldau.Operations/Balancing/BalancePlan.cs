using Moldau.Protocol;

namespace Moldau.Operations.Balancing;

/// <summary>Represents a change of the replicas of a partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="From">The node ids of the current replicas, starting with the preferred leader.</param>
/// <param name="To">The node ids of the new replicas, starting with the preferred leader.</param>
/// <param name="Bytes">The size of one replica.</param>
internal sealed record PlannedMove(TopicPartition Partition, IReadOnlyList<int> From, IReadOnlyList<int> To, long Bytes)
{
    /// <summary>Gets the bytes per second that clients write to the partition and read from it.</summary>
    public long Traffic { get; init; }

    /// <summary>Gets the node ids of the brokers that copy the partition. Empty if only the order of the replicas changes.</summary>
    public IEnumerable<int> Added => To.Except(From);

    /// <summary>Gets the number of bytes that are copied between brokers.</summary>
    public long CopiedBytes => Added.Count() * Bytes;

    /// <summary>Gets whether the move does more than change the order of the replicas.</summary>
    public bool ChangesBrokers => To.Count != From.Count || Added.Any();
}

/// <summary>Represents the load of a broker before and after a plan.</summary>
/// <param name="Id">The node id.</param>
/// <param name="Before">The current load.</param>
/// <param name="After">The load when the plan is complete.</param>
internal sealed record BrokerForecast(int Id, BrokerLoad Before, BrokerLoad After);

/// <summary>Represents the load of a broker.</summary>
/// <param name="Replicas">The number of replicas.</param>
/// <param name="Leaders">The number of partitions whose preferred leader is the broker.</param>
/// <param name="Bytes">The size of all replicas.</param>
/// <param name="Traffic">The bytes per second that it receives and sends, replication included.</param>
/// <param name="DiskUsedPercent">How full its fullest volume is; null if that is unknown.</param>
internal readonly record struct BrokerLoad(int Replicas, int Leaders, long Bytes, long Traffic = 0, int? DiskUsedPercent = null);

/// <summary>Represents the moves that lead from one placement of replicas to another.</summary>
/// <param name="Moves">The partitions whose replicas change, those of internal topics last.</param>
/// <param name="Brokers">The load of each broker, ordered by node id.</param>
/// <param name="Unmovable">The partitions that must change, but for which no broker is left.</param>
internal sealed record BalancePlan(
    IReadOnlyList<PlannedMove> Moves,
    IReadOnlyList<BrokerForecast> Brokers,
    IReadOnlyList<TopicPartition> Unmovable
)
{
    /// <summary>
    /// Gets the moves in the order of execution. A stage needs the disk space that those before it free, so a partition can be in several.
    /// Most plans have one stage.
    /// </summary>
    public IReadOnlyList<IReadOnlyList<PlannedMove>> Stages { get; init; } = [Moves];

    /// <summary>Gets the node ids of the brokers that would get more if their disks allowed it.</summary>
    public IReadOnlyList<int> ShortOfSpace { get; init; } = [];

    /// <summary>Gets the number of bytes that are copied between brokers.</summary>
    public long CopiedBytes => Stages.Sum(static stage => stage.Sum(static move => move.CopiedBytes));
}
