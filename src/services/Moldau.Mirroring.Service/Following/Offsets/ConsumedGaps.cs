using Moldau.Mirroring.Service.Coordinating;
using Moldau.Mirroring.Service.Copying;
using Moldau.Protocol;

namespace Moldau.Mirroring.Service.Following.Offsets;

/// <summary>
/// Continues a partition without the operator where a gap costs nothing: all its groups are past the gap, and the mirror would have
/// followed the trim anyway. Kafka Streams purges its repartition topics like that. The gap is listed as any other.
/// </summary>
internal static class ConsumedGaps
{
    // A position keeps all its gaps, and has to fit into a record.
    private const int GapsMax = 1000;

    /// <summary>Accepts the stops before such gaps, given the commits of all groups.</summary>
    public static async Task AcceptAsync(
        OffsetContext context,
        IReadOnlyCollection<Dictionary<TopicPartition, Commit?>> groups,
        CancellationToken cancellation
    )
    {
        FollowerPass pass = context.Pass;
        Dictionary<TopicPartition, (PartitionKey Key, CopyPosition Position)> stopped = (
            from topic in pass.Topics
            from each in topic.Partitions
            let key = new PartitionKey($"{topic.Id}", each.Partition)
            let position = pass.StateLog.State.Positions.GetValueOrDefault(key)
            where position is { Stop: { Kind: StopKind.Overtaken, IsAccepted: false }, Gaps.Length: < GapsMax }
            select KeyValuePair.Create(each, (key, position))
        ).ToDictionary();
        if (stopped.Count == 0 || !pass.Mirror.Definition.FollowsTrims())
            return;
        Dictionary<TopicPartition, long> starts = await context.SourceStartsAsync(stopped.Keys);
        await pass.StateLog.ChangeAsync(
            state =>
                from start in starts
                let stop = stopped[start.Key]
                let readers = groups.Where(each => each.ContainsKey(start.Key)).ToList()
                where readers.Count > 0 && readers.TrueForAll(each => each[start.Key]?.Offset >= start.Value)
                where ReferenceEquals(state.Positions.GetValueOrDefault(stop.Key), stop.Position)
                select StateRecord.Of(stop.Key, stop.Position.WithConsent(readers.Min(each => each[start.Key]?.Offset))),
            cancellation
        );
    }
}
