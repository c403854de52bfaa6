using Moldau.Broker.Insight;
using Moldau.Coordinators.Sharing;
using Moldau.Insight;
using Moldau.Protocol;

namespace Moldau.Broker.Sharing;

/// <summary>Reports and counts the records that share groups give up. Their members cannot see that. Thread-safe.</summary>
internal sealed class ShareLossLog(EventLog events, ShareStatistics statistics)
{
    /// <summary>Begins the counts of a group at 0, so that a monitor sees its first loss as an increase.</summary>
    public void Watch(string groupId) => statistics.Of(groupId);

    /// <summary>Reports a loss.</summary>
    public void Add(string groupId, TopicPartition partition, in ShareLoss loss, ShareLimits limits)
    {
        // The member knows what it has rejected, so that is no loss for a monitor to raise an alert about.
        if (loss.Cause == ShareLossCause.Rejected)
        {
            events.Add(
                EventCatalog
                    .RecordsRejected.Of(groupId)
                    .With(EventField.Topic, partition.Topic)
                    .With(EventField.Partition, partition.Partition)
                    .With(EventField.Offset, loss.LastOffset)
            );
            return;
        }

        statistics.Of(groupId).Add(loss);
        Occurrence occurrence =
            loss.Cause == ShareLossCause.DeliveryLimit
                ? EventCatalog
                    .RecordsDiscarded.Of(groupId)
                    .With(EventField.Offset, loss.LastOffset)
                    .With(EventField.Setting, "share.delivery.count.limit")
                    .With(EventField.Limit, limits.DeliveryLimit)
                : (loss.Cause == ShareLossCause.Deleted ? EventCatalog.RecordsUndelivered : EventCatalog.DeadLettersDropped)
                    .Of(groupId)
                    .With(EventField.LastOffset, loss.LastOffset);
        events.Add(
            occurrence
                .With(EventField.Topic, partition.Topic)
                .With(EventField.Partition, partition.Partition)
                .With(EventField.Records, loss.Records)
                .With(EventField.FirstOffset, loss.FirstOffset)
        );
    }
}
