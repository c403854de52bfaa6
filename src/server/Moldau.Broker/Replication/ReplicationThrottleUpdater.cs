using Moldau.Broker.Publishing;
using Moldau.Broker.Quotas;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;

namespace Moldau.Broker.Replication;

/// <summary>Holds the throttles of a node for reassignments, and keeps them up to date with the dynamic configuration.</summary>
internal sealed class ReplicationThrottleUpdater(int nodeId, ConfigValues values, TimeProvider time) : IMetadataObserver
{
    /// <summary>Gets the throttle for what this node sends to followers.</summary>
    public ReplicationThrottle Leader { get; } =
        new(nodeId, ThrottleKeys.LeaderReplication, TopicKeys.LeaderReplicationThrottledReplicas, NewRate(values, time));

    /// <summary>Gets the throttle for what this node fetches as a follower.</summary>
    public ReplicationThrottle Follower { get; } =
        new(nodeId, ThrottleKeys.FollowerReplication, TopicKeys.FollowerReplicationThrottledReplicas, NewRate(values, time));

    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        if (ReferenceEquals(delta.Image.Configs, image.Configs))
            return;
        IReadOnlyList<ConfigResource> changed = delta.ChangedConfigs();
        Leader.Apply(changed, image);
        Follower.Apply(changed, image);
    }

    private static TransferRate NewRate(ConfigValues values, TimeProvider time) =>
        new(
            time,
            values.Get(QuotaKeys.ReplicationQuotaWindowNum),
            TimeSpan.FromSeconds(values.Get(QuotaKeys.ReplicationQuotaWindowSizeSeconds))
        );
}
