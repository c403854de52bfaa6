using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Admin;

/// <summary>Represents where a replica is stored on its broker.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Broker">The id of the broker.</param>
/// <param name="Path">The log directory; null if the broker has no such replica.</param>
/// <param name="OffsetLag">The number of offsets by which the replica is behind.</param>
public sealed record ReplicaLocation(TopicPartition Partition, int Broker, string? Path, long OffsetLag)
{
    /// <summary>Gets the log directory to which the replica is being moved; null if it is not.</summary>
    public string? FuturePath { get; init; }

    /// <summary>Gets the number of offsets that are still to be copied to <see cref="FuturePath"/>.</summary>
    public long FutureOffsetLag { get; init; }
}

/// <summary>Finds replicas in the log directories of brokers, and moves them between these.</summary>
internal sealed class ReplicaDirectories(AdminRequests requests, ClusterAdmin cluster)
{
    public async Task<IReadOnlyList<ReplicaLocation>> FindAsync(
        int broker,
        IReadOnlyCollection<TopicPartition> partitions,
        CancellationToken cancellation
    )
    {
        var replicas = (await cluster.DescribeLogDirsAsync(broker, cancellation))
            .SelectMany(static directory => directory.Replicas.Select(replica => (directory.Path, Replica: replica)))
            .ToLookup(static each => (each.Replica.Partition, each.Replica.IsFuture));
        return
        [
            .. partitions.Select(partition =>
            {
                (string? path, LogDirReplica? current) = replicas[(partition, false)].FirstOrDefault();
                (string? futurePath, LogDirReplica? future) = replicas[(partition, true)].FirstOrDefault();
                return new ReplicaLocation(partition, broker, path, current?.OffsetLag ?? 0)
                {
                    FuturePath = futurePath,
                    FutureOffsetLag = future?.OffsetLag ?? 0,
                };
            }),
        ];
    }

    public async Task<IReadOnlyList<PartitionResult>> MoveAsync(
        int broker,
        IReadOnlyDictionary<TopicPartition, string> targets,
        CancellationToken cancellation
    )
    {
        if (targets.Count == 0)
            return [];
        AlterReplicaLogDirsResponse response = await requests.BrokerAsync(
            $"replicas of broker {broker}",
            broker,
            ApiKey.AlterReplicaLogDirs,
            _ => Request(targets),
            static _ => ErrorCode.None,
            cancellation
        );
        return
        [
            .. from topic in response.Results
            from partition in topic.Partitions
            select new PartitionResult(
                new TopicPartition(topic.TopicName, partition.PartitionIndex),
                (ErrorCode)partition.ErrorCode,
                (ErrorCode)partition.ErrorCode == ErrorCode.LogDirNotFound
                    ? $"broker {broker} has no log directory {targets[new TopicPartition(topic.TopicName, partition.PartitionIndex)]}"
                    : null
            ),
        ];
    }

    private static AlterReplicaLogDirsRequest Request(IReadOnlyDictionary<TopicPartition, string> targets)
    {
        var request = new AlterReplicaLogDirsRequest();
        foreach (IGrouping<string, TopicPartition> directory in targets.GroupBy(static each => each.Value, static each => each.Key))
        {
            AlterReplicaLogDirsRequest.AlterReplicaLogDir entry = request.Dirs.Add();
            entry.Path = directory.Key;
            foreach (IGrouping<string, TopicPartition> group in directory.GroupBy(static partition => partition.Topic))
            {
                AlterReplicaLogDirsRequest.AlterReplicaLogDirTopic topic = entry.Topics.Add();
                topic.Name = group.Key;
                topic.Partitions.AddRange(group.Select(static partition => partition.Partition));
            }
        }

        return request;
    }
}
