using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Balancing;
using Moldau.Protocol;

namespace Moldau.Operations.Clusters;

/// <summary>Computes the cluster that moves lead to, so that it can be judged like one that exists.</summary>
internal static class MoveForecast
{
    /// <summary>
    /// Returns the cluster after the moves in progress and some further ones. A new replica appears in each log directory that its broker
    /// may choose, so the forecast for JBOD is the worst case of each directory.
    /// </summary>
    public static ClusterView After(ClusterView view, IEnumerable<PlannedMove> moves)
    {
        Dictionary<TopicPartition, IReadOnlyList<int>> targets = view.Moving.ToDictionary(
            static move => move.Key,
            static move => OngoingReassignments.Remaining(move.Value.Replicas, move.Value)
        );
        foreach (PlannedMove move in moves)
            targets[move.Partition] = move.To;
        if (targets.Count == 0)
            return view;
        Dictionary<TopicPartition, long> sizes = view.Sizes();
        ILookup<int, LogDirReplica> copies = (
            from partition in view.Partitions
            where targets.ContainsKey(partition.Id)
            let complete = partition.State.Replicas.Except(view.Moving.GetValueOrDefault(partition.Id)?.Adding ?? [])
            from broker in targets[partition.Id].Except(complete)
            select (Broker: broker, Replica: new LogDirReplica(partition.Id, sizes.GetValueOrDefault(partition.Id), 0, IsFuture: false))
        ).ToLookup(static copy => copy.Broker, static copy => copy.Replica);
        return view with
        {
            Topics = [.. view.Topics.Select(topic => After(topic, targets))],
            Directories = view.Directories.ToDictionary(
                static broker => broker.Key,
                broker => After(broker.Value, [.. copies[broker.Key]], id => targets.GetValueOrDefault(id)?.Contains(broker.Key) == false)
            ),
            Moving = new Dictionary<TopicPartition, PartitionReassignment>(),
        };
    }

    private static TopicMetadata After(TopicMetadata topic, Dictionary<TopicPartition, IReadOnlyList<int>> targets) =>
        topic with
        {
            Partitions =
            [
                .. topic.Partitions.Select(partition =>
                    targets.GetValueOrDefault(new TopicPartition(topic.Name, partition.Number)) is { } target
                        ? partition with
                        {
                            Replicas = target,
                        }
                        : partition
                ),
            ],
        };

    private static IReadOnlyList<LogDirDescription> After(
        IReadOnlyList<LogDirDescription> directories,
        LogDirReplica[] copies,
        Func<TopicPartition, bool> leaves
    )
    {
        HashSet<TopicPartition> begun = [.. directories.SelectMany(static each => each.Replicas).Select(static each => each.Partition)];
        Dictionary<TopicPartition, LogDirReplica> whole = copies.ToDictionary(static copy => copy.Partition);
        return
        [
            .. directories.Select(directory =>
                Holding(
                    directory,
                    [
                        .. directory
                            .Replicas.Where(each => !leaves(each.Partition))
                            .Select(each => whole.GetValueOrDefault(each.Partition, each)),
                        .. copies.Where(copy =>
                            directory is { Error: ErrorCode.None, IsCordoned: false } && !begun.Contains(copy.Partition)
                        ),
                    ]
                )
            ),
        ];
    }

    private static LogDirDescription Holding(LogDirDescription directory, LogDirReplica[] replicas)
    {
        long growth = replicas.Sum(static each => each.Bytes) - directory.Replicas.Sum(static each => each.Bytes);
        return directory with
        {
            Replicas = replicas,
            UsableBytes = directory.TotalBytes < 0 ? directory.UsableBytes : Math.Max(0, directory.UsableBytes - growth),
        };
    }
}
