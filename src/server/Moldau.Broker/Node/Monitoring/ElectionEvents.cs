using Moldau.Broker.Publishing;
using Moldau.Insight;
using Moldau.Metadata.Image;
using Moldau.Protocol;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Records the unclean elections that this broker wins. The former leader, which could count the loss, may never return.</summary>
/// <param name="nodeId">The id of this node.</param>
/// <param name="incarnation">The incarnation id of this run. What precedes the registration with this id is history.</param>
/// <param name="report">Receives the events.</param>
internal sealed class ElectionEvents(int nodeId, Uuid incarnation, Action<Occurrence> report) : IMetadataObserver
{
    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        if (delta.Image.Cluster.Broker(nodeId)?.IncarnationId != incarnation)
            return;
        foreach (IGrouping<string, PartitionChange> topic in delta.Topics().Partitions.Where(IsWon).GroupBy(static each => each.Topic))
        {
            string partitions = EventText.ListOf([.. topic.Select(static each => $"{each.Topic}-{each.Partition}")]);
            report(EventCatalog.LeaderUnclean.Of(topic.Key).With(EventField.Partitions, partitions));
        }
    }

    // The last leader also has to recover when it returns from a crash, but no other replica has more than it.
    private bool IsWon(PartitionChange change) =>
        change is { Before: { } before, After: { RecoveryState: LeaderRecoveryState.Recovering } after }
        && after.Leader == nodeId
        && before.Leader != nodeId
        && before.Replicas.Length > 1
        && !before.Isr.Contains(after.Leader)
        && !(before.LastKnownElr is [var last] && last == nodeId);
}
