using Moldau.Client.Admin;
using Moldau.Mirroring.Service.Copying;
using Moldau.Protocol;

namespace Moldau.Mirroring.Service.Coordinating;

/// <summary>Decides what an order does to each topic, and what a promotion waits for. Pure.</summary>
internal static class PlanRules
{
    /// <summary>Returns the step for a topic; null if the order does not concern it.</summary>
    public static TopicStep? StepOf(MirrorOrder order, TopicStatus topic)
    {
        if (order.Action != MirrorAction.Continue)
            return topic.EndedAt is not null ? TopicStep.None
                : order.Action == MirrorAction.Promote ? TopicStep.Promote
                : TopicStep.FailOver;
        // A partition cannot be emptied, so one that cannot go on takes its topic with it. A first copy that has outlasted the
        // tombstones would do so again, and is therefore kept.
        return topic.State != TopicState.Stopped ? null
            : topic.Partitions.All(each =>
                each.Stop is null or { Kind: StopKind.Overtaken }
                || (each.Stop.Kind == StopKind.Compacted && (order.KeepsCopy || each.IsFirstCopy))
            )
                ? TopicStep.Continue
            : TopicStep.CopyAgain;
    }

    /// <summary>
    /// Returns the code of a plan. That of a promotion or failover leaves out what changes by the moment, so that the order can be repeated.
    /// </summary>
    public static string ConsentOf(string clusterId, Mirror mirror, MirrorOrder order, IEnumerable<PlannedTopic> topics)
    {
        IEnumerable<string> parts =
            order.Action != MirrorAction.Continue
                ? order.Topics
                : from topic in topics
                from partition in topic.Status.Partitions
                where partition.Stop is not null
                let offset = partition.Stop!.Kind == StopKind.Recreated ? 0 : partition.Stop.Offset
                select FormattableString.Invariant($"{topic.Status.Id} {topic.Step} {partition.Partition} {partition.Stop!.Kind} {offset}");
        if (order.OffsetGap > 0)
            parts = parts.Append(FormattableString.Invariant($"gap {order.OffsetGap}"));
        return ConsentCode.Of([clusterId, mirror.Id, order.Action.ToString(), .. parts]);
    }

    /// <summary>Returns why a partition is not ready for a promotion; null if it is.</summary>
    /// <param name="copy">Its status, which was read after the ends.</param>
    /// <param name="before">The end of the source when the attempt began.</param>
    /// <param name="stable">The last stable offset of the source after the offsets of the groups were copied.</param>
    /// <param name="after">Its end at that time.</param>
    /// <param name="elapsed">The time since the attempt began. A copy that was complete within it has been compared with the source.</param>
    public static string? WaitOf(PartitionStatus copy, ListedOffset before, ListedOffset stable, ListedOffset after, TimeSpan elapsed) =>
        copy.Stop is { } stop ? $"has stopped: {stop.Reason}"
        : ((ListedOffset[])[before, stable, after]).FirstOrDefault(static each => each.Error != ErrorCode.None) is { } failed
            ? $"has no known end: the source answers {failed.Error.KafkaName()}"
        : before.Offset != after.Offset ? "is still written to at the source"
        : stable.Offset != after.Offset ? $"has an open transaction at the source, from offset {stable.Offset}"
        : copy.Problem is { } problem ? $"is not copied: {problem}"
        : copy.CopiedEnd != after.Offset ? $"is copied up to offset {copy.CopiedEnd} of {after.Offset}"
        : copy.StableEnd != copy.CopiedEnd ? $"has a transaction from offset {copy.StableEnd} whose marker the source does not have"
        : !(copy.LagMs <= elapsed.TotalMilliseconds) ? "has not been compared with the source yet"
        : null;

    /// <summary>Returns the transactions that are aborted in some partitions, and whose producer has ended a later one in others.</summary>
    /// <param name="aborted">The transactions that a failover aborts or has aborted.</param>
    /// <param name="producers">The producers of the mirror's partitions.</param>
    public static List<TornTransaction> Torn(
        IEnumerable<(TopicPartition Partition, OpenTransaction Transaction)> aborted,
        IReadOnlyDictionary<TopicPartition, IReadOnlyList<ActiveProducer>> producers
    )
    {
        ILookup<long, (TopicPartition Partition, ActiveProducer Producer)> states = (
            from each in producers
            from producer in each.Value
            where producer.ProducerId >= CopiedBatch.ProducerIdShift
            select (each.Key, producer)
        ).ToLookup(static each => CopiedBatch.ToSource(each.producer.ProducerId));
        return
        [
            .. from each in aborted
            group each by each.Transaction.ProducerId into parts
            let first = parts.MinBy(static part => (part.Transaction.ProducerEpoch, part.Transaction.LastTimestampMs)).Transaction
            let ended = states[parts.Key]
                .Where(state => !parts.Any(part => part.Partition == state.Partition) && state.Producer.CoordinatorEpoch >= 0)
                .Where(state =>
                    state.Producer.Epoch > first.ProducerEpoch
                    || (state.Producer.Epoch == first.ProducerEpoch && state.Producer.LastTimestampMs >= first.LastTimestampMs)
                )
                .Select(static state => state.Partition.ToString())
                .Order(StringComparer.Ordinal)
                .ToArray()
            where ended.Length > 0 || parts.DistinctBy(static part => part.Transaction.ProducerEpoch).Count() > 1
            select new TornTransaction(parts.Key, [.. parts.Select(static part => part.Partition.ToString()).Distinct()], ended),
        ];
    }
}
