using System.Collections.Concurrent;
using Moldau.Broker.Insight;
using Moldau.Coordinators.Sharing;
using Moldau.Insight;
using Moldau.Protocol;

namespace Moldau.Broker.Sharing;

/// <summary>Reports and counts the records that share groups give up. Their members cannot see that. Thread-safe.</summary>
internal sealed class ShareLossLog(EventLog events)
{
    /// <summary>Maximum number of groups with their own counts. Clients choose the names. Further ones count as the empty name.</summary>
    private const int GroupsMax = 1000;

    private static readonly ShareLossCause[] Causes = Enum.GetValues<ShareLossCause>();

    private readonly ConcurrentDictionary<string, long[]> counts = new(StringComparer.Ordinal);

    /// <summary>Gets the number of records by group and cause.</summary>
    public IEnumerable<(string Group, ShareLossCause Cause, long Records)> Counts =>
        from each in counts
        from cause in Causes
        select (each.Key, cause, Interlocked.Read(ref each.Value[(int)cause]));

    /// <summary>Begins the counts of a group at 0, so that a monitor sees its first loss as an increase.</summary>
    public void Watch(string groupId) => CountsOf(groupId);

    /// <summary>Reports a loss.</summary>
    public void Add(string groupId, TopicPartition partition, in ShareLoss loss, ShareLimits limits)
    {
        Interlocked.Add(ref CountsOf(groupId)[(int)loss.Cause], loss.Records);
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

    private long[] CountsOf(string groupId) =>
        counts.GetOrAdd(counts.ContainsKey(groupId) || counts.Count < GroupsMax ? groupId : "", static _ => new long[Causes.Length]);
}
