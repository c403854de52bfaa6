using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Formats;
using Moldau.Protocol;

namespace Moldau.Operations.Groups;

/// <summary>Finds the offsets that a position has in the logs of partitions.</summary>
internal static class LogOffsets
{
    /// <summary>Returns the offset at a position in each partition, within its log.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="option">The option that has the position, for error messages.</param>
    /// <param name="partitions">The partitions.</param>
    /// <param name="position">The position.</param>
    /// <exception cref="UsageException">The offset lies beyond the end of a partition.</exception>
    /// <exception cref="KafkaException">A partition does not exist or has no leader.</exception>
    public static async Task<List<CommittedOffset>> OfAsync(
        IClusterAccess cluster,
        string option,
        IReadOnlyCollection<TopicPartition> partitions,
        OffsetArgument position
    )
    {
        Dictionary<TopicPartition, long> first = await ListAsync(cluster, partitions, OffsetSpec.Earliest),
            last = await ListAsync(cluster, partitions, OffsetSpec.Latest);
        if (position.Offset is { } offset)
        {
            foreach (TopicPartition partition in partitions)
                OffsetArgument.ThrowIfBeyondEnd(option, offset, partition, last[partition]);
            // If the record at the offset was deleted, the beginning of the log is the nearest position.
            return [.. partitions.Select(partition => new CommittedOffset(partition, Math.Max(offset, first[partition])))];
        }

        Dictionary<TopicPartition, long> found = await ListAsync(cluster, partitions, position.Spec!.Value);
        return [.. found.Select(each => new CommittedOffset(each.Key, each.Value >= 0 ? each.Value : last[each.Key]))];
    }

    /// <summary>Looks up the ends of partitions. One that is missing or has no leader gets its error at once, and not after the timeout.</summary>
    public static async Task<IReadOnlyList<ListedOffset>> EndsAsync(IClusterAccess cluster, IReadOnlyCollection<TopicPartition> partitions)
    {
        if (partitions.Count == 0)
            return [];
        string[] names = [.. partitions.Select(static partition => partition.Topic).Distinct(StringComparer.Ordinal)];
        Dictionary<string, TopicMetadata> topics = (await cluster.Admin.Topics.DescribeAsync(names, cluster.Cancellation)).ToDictionary(
            static topic => topic.Name,
            StringComparer.Ordinal
        );
        ILookup<ErrorCode, TopicPartition> byError = partitions.ToLookup(partition =>
            ErrorOf(topics[partition.Topic], partition.Partition)
        );
        return
        [
            .. await cluster.Admin.Partitions.ListOffsetsAsync(
                byError[ErrorCode.None],
                OffsetSpec.Latest,
                cancellation: cluster.Cancellation
            ),
            .. from failed in byError
            where failed.Key != ErrorCode.None
            from partition in failed
            select new ListedOffset(partition, -1, -1, -1, failed.Key),
        ];

        static ErrorCode ErrorOf(TopicMetadata topic, int number) =>
            topic.Error != ErrorCode.None ? topic.Error
            : topic.Partition(number) is not { } partition ? ErrorCode.UnknownTopicOrPartition
            : partition.LeaderId < 0 ? ErrorCode.LeaderNotAvailable
            : ErrorCode.None;
    }

    /// <summary>Returns the first offsets of the partitions that answer.</summary>
    public static async Task<Dictionary<TopicPartition, long>> StartsAsync(IClusterAccess cluster, TopicPartition[] partitions) =>
        partitions.Length == 0
            ? []
            : Found(await cluster.Admin.Partitions.ListOffsetsAsync(partitions, OffsetSpec.Earliest, cancellation: cluster.Cancellation));

    /// <summary>Returns the offsets that were listed without an error.</summary>
    public static Dictionary<TopicPartition, long> Found(IEnumerable<ListedOffset> listed) =>
        listed.Where(static each => each.Error == ErrorCode.None).ToDictionary(static each => each.Partition, static each => each.Offset);

    /// <summary>Returns the offset that each partition has for a specification; -1 if there is none.</summary>
    /// <exception cref="KafkaException">A partition does not exist or has no leader.</exception>
    public static async Task<Dictionary<TopicPartition, long>> ListAsync(
        IClusterAccess cluster,
        IEnumerable<TopicPartition> partitions,
        OffsetSpec spec
    ) =>
        (await cluster.Admin.Partitions.ListOffsetsAsync(partitions, spec, cancellation: cluster.Cancellation)).ToDictionary(
            static each => each.Partition,
            static each =>
                each.Error == ErrorCode.None
                    ? each.Offset
                    : throw KafkaException.Of(each.Error, $"offset of {each.Partition}", ApiKey.ListOffsets)
        );
}
