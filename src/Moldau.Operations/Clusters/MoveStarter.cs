using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Balancing;
using Moldau.Protocol;

namespace Moldau.Operations.Clusters;

/// <summary>Starts the moves of a plan, as far as the partitions are still as the plan has found them.</summary>
internal sealed class MoveStarter(IClusterAccess session)
{
    /// <summary>Gets the partitions that were not moved, with the reason.</summary>
    public List<PartitionResult> Refused { get; } = [];

    /// <summary>Starts moves, and does not wait for their end.</summary>
    public async Task StartAsync(IReadOnlyCollection<PlannedMove> moves)
    {
        (IReadOnlyList<TopicMetadata> topics, IReadOnlyDictionary<TopicPartition, PartitionReassignment> moving) =
            await OngoingReassignments.ReadAsync(session, [.. moves.Select(static move => move.Partition.Topic).Distinct()]);
        Dictionary<TopicPartition, IReadOnlyList<int>> replicas = topics
            .SelectMany(static topic =>
                topic.Partitions.Select(partition => (Id: new TopicPartition(topic.Name, partition.Number), partition.Replicas))
            )
            .ToDictionary(
                static partition => partition.Id,
                partition => OngoingReassignments.Remaining(partition.Replicas, moving.GetValueOrDefault(partition.Id))
            );
        Dictionary<TopicPartition, IReadOnlyList<int>?> targets = TargetsOf(
            moves,
            replicas,
            OngoingReassignments.LeaderlessOf(topics),
            Refused
        );
        if (targets.Count == 0)
            return;
        Refused.AddRange(
            (await ReassignAsync(targets)).Where(static result => result.Error is not (ErrorCode.None or ErrorCode.UnknownTopicOrPartition))
        );
    }

    /// <summary>Returns the new replicas for moves. A run can take hours, and must not undo what was changed meanwhile.</summary>
    /// <param name="moves">The moves to start.</param>
    /// <param name="replicas">The present replicas of the partitions.</param>
    /// <param name="leaderless">The partitions that cannot be copied at present.</param>
    /// <param name="refused">Gets the partitions that cannot be moved, or whose replicas are no longer those that the plan started
    /// from.</param>
    internal static Dictionary<TopicPartition, IReadOnlyList<int>?> TargetsOf(
        IEnumerable<PlannedMove> moves,
        IReadOnlyDictionary<TopicPartition, IReadOnlyList<int>> replicas,
        IReadOnlySet<TopicPartition> leaderless,
        List<PartitionResult> refused
    )
    {
        Dictionary<TopicPartition, IReadOnlyList<int>?> targets = [];
        foreach (PlannedMove move in moves)
        {
            // A topic that was deleted meanwhile needs no move.
            if (!replicas.TryGetValue(move.Partition, out IReadOnlyList<int>? current))
                continue;
            if (leaderless.Contains(move.Partition) && move.Added.Any())
                refused.Add(new PartitionResult(move.Partition, ErrorCode.LeaderNotAvailable, "nothing can be copied without a leader"));
            // Their order does not matter: the move sets it.
            else if (current.Order().SequenceEqual(move.From.Order()))
                targets.Add(move.Partition, move.To);
            else
                refused.Add(
                    new PartitionResult(
                        move.Partition,
                        ErrorCode.InvalidReplicaAssignment,
                        "its replicas have changed since the plan was made: run the command again"
                    )
                );
        }

        return targets;
    }

    private async Task<IReadOnlyList<PartitionResult>> ReassignAsync(IReadOnlyDictionary<TopicPartition, IReadOnlyList<int>?> targets)
    {
        try
        {
            return await session.Admin.Replicas.ReassignAsync(targets, mayChangeFactor: false, session.Cancellation);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.UnsupportedVersion)
        {
            // Older brokers cannot check the replication factor themselves.
            return await session.Admin.Replicas.ReassignAsync(targets, cancellation: session.Cancellation);
        }
    }
}
