using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Balancing;
using Moldau.Operations.Clusters;
using Moldau.Protocol;

namespace Moldau.Operations.Moving;

/// <summary>Starts the moves of a plan, as far as the partitions are still as the plan has found them.</summary>
internal static class MoveStarter
{
    /// <summary>Starts moves, and does not wait for their end. Returns the partitions that are not moved, with the reason.</summary>
    /// <param name="session">The cluster.</param>
    /// <param name="moves">The moves.</param>
    /// <param name="startsLeaderless">Whether to start a copy that has to wait for a leader.</param>
    public static async Task<List<PartitionResult>> StartAsync(
        IClusterAccess session,
        IReadOnlyCollection<PlannedMove> moves,
        bool startsLeaderless
    )
    {
        (IReadOnlyList<TopicMetadata> topics, IReadOnlyDictionary<TopicPartition, PartitionReassignment> moving) =
            await OngoingReassignments.ReadAsync(session, [.. moves.Select(static move => move.Partition.Topic).Distinct()]);
        Dictionary<TopicPartition, IReadOnlyList<int>> replicas = DescribedTopic
            .PartitionsOf(topics)
            .ToDictionary(
                static partition => partition.Id,
                partition => OngoingReassignments.Remaining(partition.State.Replicas, moving.GetValueOrDefault(partition.Id))
            );
        List<PartitionResult> refused = [];
        Dictionary<TopicPartition, IReadOnlyList<int>?> targets = TargetsOf(
            moves,
            replicas,
            startsLeaderless ? [] : OngoingReassignments.LeaderlessOf(topics),
            refused
        );
        if (targets.Count > 0)
            refused.AddRange(await ReassignAsync(session, targets, moves.Any(static move => move.To.Count != move.From.Count)));
        return refused.FindAll(static result => result.Error != ErrorCode.None);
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
            if (!replicas.TryGetValue(move.Partition, out IReadOnlyList<int>? current))
                refused.Add(new PartitionResult(move.Partition, ErrorCode.UnknownTopicOrPartition, "its topic was deleted"));
            else if (leaderless.Contains(move.Partition) && move.Added.Any())
                refused.Add(new PartitionResult(move.Partition, ErrorCode.LeaderNotAvailable, "nothing can be copied without a leader"));
            // Their order does not matter: the move sets it. A second run of the same command may have been faster.
            else if (current.Order().SequenceEqual(move.From.Order()) || current.Order().SequenceEqual(move.To.Order()))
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

    private static async Task<IReadOnlyList<PartitionResult>> ReassignAsync(
        IClusterAccess session,
        IReadOnlyDictionary<TopicPartition, IReadOnlyList<int>?> targets,
        bool mayChangeFactor
    )
    {
        try
        {
            return await session.Admin.Replicas.ReassignAsync(targets, mayChangeFactor, session.Cancellation);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.UnsupportedVersion)
        {
            // Older brokers cannot check the replication factor themselves.
            return await session.Admin.Replicas.ReassignAsync(targets, cancellation: session.Cancellation);
        }
    }
}
