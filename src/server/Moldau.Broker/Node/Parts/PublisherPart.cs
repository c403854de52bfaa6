using Moldau.Broker.Configuration;
using Moldau.Broker.Publishing;
using Moldau.Broker.Quorum.Snapshots;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;

namespace Moldau.Broker.Node.Parts;

/// <summary>
/// Publishes committed metadata: first the parts of the node apply the changes, then requests see the new image. Starts after all parts
/// that observe the metadata, because it replays the metadata log from the start.
/// </summary>
internal sealed class PublisherPart(
    NodeContext node,
    QuorumPart quorum,
    PartitionsPart? partitions,
    BackupPart? backup,
    IReadOnlyList<NodePart> parts
) : NodePart, IMetadataObserver
{
    private MetadataPublisher? publisher;

    public override Task StartAsync(CancellationToken cancellation)
    {
        ConfigValues values = node.Options.Values;
        var policy = new SnapshotPolicy(
            values.Get(QuorumKeys.MetadataLogMaxRecordBytesBetweenSnapshots),
            values.Get(QuorumKeys.MetadataLogMaxSnapshotIntervalMs)
        );
        var snapshots = new SnapshotTaker(quorum.Raft, policy, node.Scheduler, node.Logger);
        quorum.Raft.SnapshotDemand.Raised += snapshots.MeetDemand;
        // The configuration first: other parts read what is in effect.
        IMetadataObserver[] observers =
        [
            node.DynamicConfig,
            this,
            .. parts.SelectMany(static part => part.MetadataObservers),
            new StoredConfigReport(
                node.Options.NodeId,
                node.IncarnationId,
                node.Logger,
                [.. node.Options.Listeners.Select(static listener => listener.Name)],
                node.DynamicConfig
            ),
        ];
        IPartitionUpdater? applier = partitions?.CreateApplier(backup?.Replicas);
        publisher = new MetadataPublisher(quorum.Raft, node.Metadata, applier, snapshots, observers, node.Scheduler);
        quorum.Raft.Register(publisher);
        return Task.CompletedTask;
    }

    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        if (quorum.Raft.Status.HasCaughtUp(image.Provenance))
            node.DynamicConfig.FixLogins();
    }

    public override Task StopAsync(bool clean) => publisher is null ? Task.CompletedTask : publisher.StopAsync();
}
