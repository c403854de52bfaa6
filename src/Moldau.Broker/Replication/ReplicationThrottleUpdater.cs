using Moldau.Broker.Publishing;
using Moldau.Broker.Quotas;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;

namespace Moldau.Broker.Replication;

/// <summary>Holds the throttles of a node for reassignments, and keeps them up to date with the dynamic configuration.</summary>
internal sealed class ReplicationThrottleUpdater : IMetadataObserver
{
    public ReplicationThrottleUpdater(int nodeId, ConfigValues values, TimeProvider time)
    {
        int windows = values.Get(QuotaKeys.ReplicationQuotaWindowNum);
        TimeSpan size = TimeSpan.FromSeconds(values.Get(QuotaKeys.ReplicationQuotaWindowSizeSeconds));
        Leader = new ReplicationThrottle(
            nodeId,
            ThrottleKeys.LeaderReplication,
            TopicKeys.LeaderReplicationThrottledReplicas,
            new TransferRate(time, windows, size)
        );
        Follower = new ReplicationThrottle(
            nodeId,
            ThrottleKeys.FollowerReplication,
            TopicKeys.FollowerReplicationThrottledReplicas,
            new TransferRate(time, windows, size)
        );
    }

    /// <summary>Gets the throttle for what this node sends to followers.</summary>
    public ReplicationThrottle Leader { get; }

    /// <summary>Gets the throttle for what this node fetches as a follower.</summary>
    public ReplicationThrottle Follower { get; }

    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        if (ReferenceEquals(delta.Image.Configs, image.Configs))
            return;
        IReadOnlyList<ConfigResource> changed = delta.ChangedConfigs();
        Leader.Apply(changed, image);
        Follower.Apply(changed, image);
    }
}
