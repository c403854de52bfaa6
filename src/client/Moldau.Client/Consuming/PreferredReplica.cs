using Moldau.Client.Clusters;
using Moldau.Client.Waiting;

namespace Moldau.Client.Consuming;

/// <summary>Represents the replica that a consumer reads instead of the leader, for example one in its rack (KIP-392).</summary>
/// <param name="Broker">The node id of the replica.</param>
/// <param name="Expiry">When the consumer returns to the leader, which may then choose another replica.</param>
internal sealed record PreferredReplica(int Broker, Deadline Expiry)
{
    /// <summary>Returns the broker from which to read a partition; null if none is known.</summary>
    public static BrokerEndpoint? SourceOf(AssignedPartition partition, ClusterSnapshot known)
    {
        if (partition.Preferred is { } preferred)
        {
            PartitionMetadata? metadata = known.Partition(partition.Partition);
            bool isThere =
                !preferred.Expiry.IsExpired
                && metadata?.Replicas.Contains(preferred.Broker) == true
                && !metadata.Offline.Contains(preferred.Broker);
            if (isThere && known.Broker(preferred.Broker) is { } replica)
                return replica;
            partition.Preferred = null;
        }

        return known.LeaderOf(partition.Partition);
    }
}
