using Moldau.Client.Admin;
using Moldau.Operations.Balancing;
using Moldau.Operations.Clusters;
using Moldau.Protocol;

namespace Moldau.Operations.Moving;

/// <summary>
/// Represents the moves to replicas that a user has named, and those that the controller would refuse. The controller has no dry run, and
/// carries out the valid moves of a request even if others are invalid.
/// </summary>
internal sealed class MoveRequest
{
    /// <summary>Initializes a request.</summary>
    /// <param name="view">The cluster.</param>
    /// <param name="partitions">The partitions.</param>
    /// <param name="replicas">The node ids of their new replicas, starting with the preferred leader.</param>
    /// <param name="keepsFactor">Whether a change of the replication factor is invalid.</param>
    public MoveRequest(ClusterView view, IEnumerable<TopicPartition> partitions, IReadOnlyList<int> replicas, bool keepsFactor)
    {
        Dictionary<TopicPartition, long> sizes = view.Sizes();
        Dictionary<TopicPartition, IReadOnlyList<int>> current = view.Partitions.ToDictionary(
            static each => each.Id,
            each => OngoingReassignments.Remaining(each.State.Replicas, view.Moving.GetValueOrDefault(each.Id))
        );
        string? fault = FaultOf(view, replicas);
        foreach (TopicPartition partition in partitions)
        {
            if (!current.TryGetValue(partition, out IReadOnlyList<int>? from))
                Invalid.Add(new(partition, ErrorCode.UnknownTopicOrPartition, "the topic has no such partition"));
            else if (fault is not null)
                Invalid.Add(new(partition, ErrorCode.InvalidReplicaAssignment, fault));
            else if (keepsFactor && from.Count != replicas.Count)
                Invalid.Add(
                    new(
                        partition,
                        ErrorCode.InvalidReplicationFactor,
                        $"the replication factor would change from {from.Count} to {replicas.Count}"
                    )
                );
            else
                Moves.Add(new PlannedMove(partition, from, replicas, sizes.GetValueOrDefault(partition)));
        }
    }

    /// <summary>Gets the valid moves, including those that change nothing.</summary>
    public List<PlannedMove> Moves { get; } = [];

    /// <summary>Gets the partitions that cannot be moved like this, with the reason.</summary>
    public List<PartitionResult> Invalid { get; } = [];

    private static string? FaultOf(ClusterView view, IReadOnlyList<int> replicas)
    {
        Dictionary<int, BrokerUse> brokers = view.ToPlan().ToDictionary(static broker => broker.Id, static broker => broker.Use);
        foreach ((int id, int count) in replicas.CountBy(static id => id))
        {
            if (count > 1)
                return $"broker {id} is named more than once";
            // Before 4.0, Apache Kafka does not list brokers that are down. The controller decides about those that have replicas.
            if (!brokers.TryGetValue(id, out BrokerUse use) && !view.Partitions.Any(each => each.State.Replicas.Contains(id)))
                return $"the cluster has no broker {id}, only {string.Join(", ", brokers.Keys.Order())}";
            if (use == BrokerUse.Closed)
                return $"all log directories of broker {id} are cordoned";
        }

        return null;
    }
}
