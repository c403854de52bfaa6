using Moldau.Operations.Formats;

namespace Moldau.Operations.Balancing;

/// <summary>Represents a cluster between two passes of planning.</summary>
/// <param name="Brokers">The brokers, ordered by node id.</param>
/// <param name="Partitions">The partitions, in the same order in all passes.</param>
internal sealed record Layout(IReadOnlyList<BalancedBroker> Brokers, IReadOnlyList<BalancedPartition> Partitions)
{
    /// <summary>Returns the moves between two placements of the same partitions, those of internal topics last.</summary>
    public static PlannedMove[] Moves(IReadOnlyList<BalancedPartition> from, IReadOnlyList<BalancedPartition> to) =>
        [
            .. from.Zip(to)
                .Where(static pair => !pair.First.Replicas.SequenceEqual(pair.Second.Replicas))
                .Select(static pair => new PlannedMove(pair.First.Partition, pair.First.Replicas, pair.Second.Replicas, pair.First.Bytes)
                {
                    Traffic = pair.First.BytesIn + pair.First.BytesOut,
                })
                .OrderBy(static move => TopicOrder.IsInternal(move.Partition.Topic)),
        ];

    /// <summary>Returns whether a pass of planning gives the same result for another layout.</summary>
    public bool IsLike(Layout other) =>
        Partitions.Zip(other.Partitions).All(static pair => pair.First.Replicas.SequenceEqual(pair.Second.Replicas))
        && Space().SequenceEqual(other.Space());

    /// <summary>Returns whether the brokers have room for the copies of all moves at once.</summary>
    public bool HasRoomFor(IEnumerable<PlannedMove> moves)
    {
        ILookup<int, long> copies = moves
            .SelectMany(static move => move.Added.Select(broker => (Broker: broker, move.Bytes)))
            .ToLookup(static copy => copy.Broker, static copy => copy.Bytes);
        return Brokers.All(broker => copies[broker.Id].Sum() <= broker.Room);
    }

    private IEnumerable<long> Space() =>
        Brokers.SelectMany(static broker => broker.Volumes.Select(static volume => volume.FreeBytes).Append(broker.Room));
}
