using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Balancing;
using Moldau.Protocol;

namespace Moldau.Operations.Clusters;

/// <summary>Reads and interprets the reassignments in progress.</summary>
internal static class OngoingReassignments
{
    /// <summary>Reads topics together with the reassignments in progress.</summary>
    /// <param name="session">The session.</param>
    /// <param name="topics">The names of the topics; null for all. Those that do not exist have no partitions.</param>
    public static async Task<(
        IReadOnlyList<TopicMetadata> Topics,
        IReadOnlyDictionary<TopicPartition, PartitionReassignment> Moving
    )> ReadAsync(IClusterAccess session, IReadOnlyCollection<string>? topics = null)
    {
        // While a partition moves, brokers list its old and new replicas together. A move that starts or ends while they answer is in one
        // of the two lists.
        IReadOnlyList<PartitionReassignment> before = await session.Admin.Replicas.ListReassignmentsAsync(session.Cancellation);
        IReadOnlyList<TopicMetadata> found = topics is null
            ? await session.Admin.Topics.ListAsync(session.Cancellation)
            : await session.Admin.Topics.DescribeAsync(topics, session.Cancellation);
        return (found, Merge(before, await session.Admin.Replicas.ListReassignmentsAsync(session.Cancellation)));
    }

    /// <summary>Returns the reassignments that are in one of two lists, in the state of the later one.</summary>
    public static IReadOnlyDictionary<TopicPartition, PartitionReassignment> Merge(
        IReadOnlyList<PartitionReassignment> before,
        IReadOnlyList<PartitionReassignment> after
    ) => after.UnionBy(before, static move => move.Partition).ToDictionary(static move => move.Partition);

    /// <summary>Returns the replicas that a partition has after the reassignment in progress.</summary>
    /// <param name="replicas">The replicas that brokers list.</param>
    /// <param name="move">The reassignment; null if there is none.</param>
    public static IReadOnlyList<int> Remaining(IReadOnlyList<int> replicas, PartitionReassignment? move) =>
        move is null ? replicas : [.. move.Replicas.Except(move.Removing)];

    /// <summary>Returns the reassignment that a planned move becomes.</summary>
    /// <param name="move">The move.</param>
    /// <param name="current">The reassignment that it replaces; null if there is none.</param>
    public static PartitionReassignment Forecast(PlannedMove move, PartitionReassignment? current)
    {
        // A replica that is still being copied is no source, and its copy goes on if the move keeps it.
        IReadOnlyList<int> complete = current is null ? move.From : [.. current.Replicas.Except(current.Adding)];
        return new PartitionReassignment(
            move.Partition,
            [.. complete.Union(move.To)],
            [.. move.To.Except(complete)],
            [.. complete.Except(move.To)]
        );
    }

    /// <summary>Returns the partitions without a leader. Nothing can be copied from them.</summary>
    public static HashSet<TopicPartition> LeaderlessOf(IEnumerable<TopicMetadata> topics) =>
        [.. DescribedTopic.PartitionsOf(topics).Where(static each => each.State.LeaderId < 0).Select(static each => each.Id)];
}
