using Moldau.Broker.Partitions;
using Moldau.Broker.Publishing;
using Moldau.Broker.Scheduling;
using Moldau.Metadata.Image;
using Moldau.Protocol;

namespace Moldau.Broker.Coordination.Runtime;

/// <summary>Loads and unloads the shards of a coordinator as this node becomes leader of partitions of its topic, or loses them.</summary>
internal sealed class CoordinatorLeadership(ICoordinatorRuntime coordinator, IPartitionTable partitions, Purgatory purgatory, int nodeId)
    : IMetadataObserver
{
    private Uuid topicId;

    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        AdoptPartitionCount(image);
        coordinator.ClusterChanged(new PublishedCluster(image), PublishedCluster.ChangeOf(delta, image));
        LocalReplicaChanges changes = delta.Topics().LocalChanges(nodeId);
        foreach (PartitionChange change in changes.Deletes.Concat(changes.Followers))
            Resign(change);
        foreach (PartitionChange change in changes.Leaders)
            BecomeLeader(change);
    }

    public void PartitionsOpened(IReadOnlyList<PartitionChange> opened)
    {
        foreach (PartitionChange change in opened)
        {
            if (change.After!.Leader == nodeId)
                BecomeLeader(change);
        }
    }

    private void AdoptPartitionCount(MetadataImage image)
    {
        if (image.Topics.Find(coordinator.Options.Topic.Name) is not { } topic || topic.Id == topicId || topic.Partitions.Count == 0)
            return;
        topicId = topic.Id;
        coordinator.Partitions = topic.Partitions.Count;
    }

    private void BecomeLeader(PartitionChange change)
    {
        // A partition whose log could not be opened is not in the table.
        if (change.Topic != coordinator.Options.Topic.Name || partitions.Find(change.TopicId, change.Partition) is not { } hosted)
            return;
        // A postponed one is, with its previous epoch. Its log may yet be replaced, and a shard is loaded once in an epoch.
        int epoch = change.After!.LeaderEpoch;
        if (hosted.Leadership.Epoch == epoch)
            coordinator.BecomeLeader(change.Partition, epoch, new PartitionCoordinatorLog(hosted, epoch, purgatory));
    }

    private void Resign(PartitionChange change)
    {
        if (change.Topic == coordinator.Options.Topic.Name)
            coordinator.Resign(change.Partition);
    }
}
