using Moldau.Client.Clusters;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Protocol;

namespace Moldau.Operations.Health;

/// <summary>Defines the health of a partition, from best to worst.</summary>
internal enum PartitionHealth
{
    Healthy,

    /// <summary>A replica is not in sync.</summary>
    UnderReplicated,

    /// <summary>Fewer replicas than <c>min.insync.replicas</c> are in sync: writes with acks=all are refused.</summary>
    UnderMinIsr,

    /// <summary>There is no leader, or it does not serve the partition, which can neither be written nor read.</summary>
    Offline,
}

/// <summary>Represents the health of a partition.</summary>
internal sealed record PartitionStatus(TopicPartition Partition, PartitionMetadata State, PartitionHealth Health)
{
    /// <summary>Returns the partitions that are not healthy: those of users before internal ones, and of each the worst first.</summary>
    /// <param name="view">The cluster.</param>
    /// <param name="minIsr">The value of <c>min.insync.replicas</c> by topic. Can omit topics whose replicas are all in sync.</param>
    public static List<PartitionStatus> Of(ClusterView view, IReadOnlyDictionary<string, int> minIsr)
    {
        Dictionary<int, HashSet<TopicPartition>> served = Served(view);
        return
        [
            .. view
                .Partitions.Select(partition => new PartitionStatus(
                    partition.Id,
                    partition.State,
                    HealthOf(view, served, partition.Id, partition.State, minIsr.GetValueOrDefault(partition.Id.Topic, 1))
                ))
                .Where(static partition => partition.Health != PartitionHealth.Healthy)
                .OrderBy(static partition => TopicOrder.IsInternal(partition.Partition.Topic))
                .ThenByDescending(static partition => partition.Health)
                .ThenBy(static partition => partition.Partition, TopicOrder.Partitions),
        ];
    }

    /// <summary>Returns whether nothing is wrong but that replicas on demoted brokers are not in sync.</summary>
    public bool LacksOnlyDemoted(ClusterView view) =>
        Health == PartitionHealth.UnderReplicated
        && State.Replicas.Except(State.Isr).Except(view.Moving.GetValueOrDefault(Partition)?.Adding ?? []).All(view.IsDemoted);

    /// <summary>Returns whether a leader lacks the log of a partition.</summary>
    public static bool LacksLogs(ClusterView view)
    {
        Dictionary<int, HashSet<TopicPartition>> served = Served(view);
        return view.Partitions.Any(partition => LacksLog(served, partition.Id, partition.State));
    }

    private static bool LacksLog(Dictionary<int, HashSet<TopicPartition>> served, TopicPartition id, PartitionMetadata state) =>
        served.TryGetValue(state.LeaderId, out HashSet<TopicPartition>? logs) && !logs.Contains(id);

    // The logs of the brokers that have described all their directories.
    private static Dictionary<int, HashSet<TopicPartition>> Served(ClusterView view) =>
        view
            .Directories.Where(static broker =>
                broker.Value.Count > 0 && broker.Value.All(static directory => directory.Error == ErrorCode.None)
            )
            .ToDictionary(
                static broker => broker.Key,
                static broker =>
                    broker.Value.SelectMany(static directory => directory.Replicas).Select(static replica => replica.Partition).ToHashSet()
            );

    private static PartitionHealth HealthOf(
        ClusterView view,
        Dictionary<int, HashSet<TopicPartition>> served,
        TopicPartition id,
        PartitionMetadata state,
        int minIsr
    )
    {
        if (state.LeaderId < 0 || LacksLog(served, id, state))
            return PartitionHealth.Offline;
        // As in Kafka, a replica that is still being copied is not missing, and the minimum is at most the replication factor.
        int assigned =
            state.Replicas.Count - (view.Moving.TryGetValue(id, out Client.Admin.PartitionReassignment? move) ? move.Adding.Count : 0);
        if (state.Isr.Count < Math.Min(minIsr, state.Replicas.Count))
            return PartitionHealth.UnderMinIsr;
        return state.Isr.Count < assigned ? PartitionHealth.UnderReplicated : PartitionHealth.Healthy;
    }
}
