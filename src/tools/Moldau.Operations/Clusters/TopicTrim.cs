using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Formats;
using Moldau.Operations.Groups;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Operations.Clusters;

/// <summary>Prepares the deletion of the oldest records of partitions.</summary>
internal static class TopicTrim
{
    // DeleteRecords takes -1 for the high watermark.
    private const long HighWatermark = -1;

    private const string CleanupPolicy = "cleanup.policy";

    /// <summary>Returns the warning for a time that has not come yet; null for any other position.</summary>
    public static string? FindFutureWarning(string option, OffsetArgument position, TimeProvider clock)
    {
        long aheadMs = (position.Spec?.TimestampMs ?? 0) - clock.GetUtcNow().ToUnixTimeMilliseconds();
        return aheadMs <= 0
            ? null
            : $"{option} is {Numbers.Time(position.Spec!.Value.TimestampMs)} UTC, which is {Numbers.Duration(aheadMs / 1000)} in the future. "
                + $"That deletes all records written so far, as '{option} end' does";
    }

    /// <summary>
    /// Returns the partitions that cannot be trimmed, with their errors. One that is only unavailable does not count: it must not keep an
    /// operator from freeing the disks of the others.
    /// </summary>
    public static async Task<List<ListedOffset>> FindInvalidAsync(
        IClusterAccess cluster,
        List<TopicPartition> partitions,
        OffsetArgument position
    )
    {
        string[] names = [.. partitions.Select(static each => each.Topic).Distinct()];
        ILookup<string, TopicMetadata> topics = (await cluster.Admin.Topics.DescribeAsync(names, cluster.Cancellation)).ToLookup(
            static topic => topic.Name
        );
        IReadOnlyDictionary<string, IReadOnlyList<ConfigEntry>> policies = await cluster.Admin.Configs.DescribeTopicsAsync(
            names,
            [CleanupPolicy],
            cluster.Cancellation
        );
        PartitionMetadata? StateOf(TopicPartition id) => topics[id.Topic].FirstOrDefault()?.Partition(id.Partition);
        IReadOnlyList<ListedOffset> ends = position.Offset is null
            ? []
            : await cluster.Admin.Partitions.ListOffsetsAsync(
                partitions.FindAll(each => StateOf(each)?.LeaderId >= 0),
                OffsetSpec.Latest,
                cancellation: cluster.Cancellation
            );
        HashSet<TopicPartition> shorter =
        [
            .. ends.Where(end => end.Error == ErrorCode.None && end.Offset < position.Offset).Select(static end => end.Partition),
        ];
        return
        [
            .. from partition in partitions
            let error = StateOf(partition) is null ? ErrorCode.UnknownTopicOrPartition
            : policies.GetValueOrDefault(partition.Topic)?.Any(static entry => entry is { Name: CleanupPolicy, Value: "compact" }) == true
                ? ErrorCode.PolicyViolation
            : shorter.Contains(partition) ? ErrorCode.OffsetOutOfRange
            : ErrorCode.None
            where error != ErrorCode.None
            select new ListedOffset(partition, -1, -1, -1, error),
        ];
    }

    /// <summary>Returns where the partitions would begin.</summary>
    public static async Task<IReadOnlyList<ListedOffset>> ForecastAsync(IClusterAccess cluster, Dictionary<TopicPartition, long> before)
    {
        IReadOnlyList<ListedOffset> begins = await cluster.Admin.Partitions.ListOffsetsAsync(
            before.Keys,
            OffsetSpec.Earliest,
            cancellation: cluster.Cancellation
        );
        Dictionary<TopicPartition, long> ends = (
            await cluster.Admin.Partitions.ListOffsetsAsync(before.Keys, OffsetSpec.Latest, cancellation: cluster.Cancellation)
        ).ToDictionary(static each => each.Partition, static each => each.Offset);
        return [.. begins.Select(begin => Forecast(begin, before[begin.Partition], ends[begin.Partition]))];
    }

    private static ListedOffset Forecast(ListedOffset begin, long wanted, long end)
    {
        if (begin.Error != ErrorCode.None)
            return begin;
        return wanted > end
            ? begin with
            {
                Error = ErrorCode.OffsetOutOfRange,
            }
            : begin with
            {
                Offset = wanted == HighWatermark ? end : Math.Max(begin.Offset, wanted),
            };
    }

    /// <summary>
    /// Returns the offsets for DeleteRecords. A time becomes the offset of the first record that is not older. If all records are older,
    /// that is the high watermark, which the broker returns as -1 too.
    /// </summary>
    public static async Task<Dictionary<TopicPartition, long>> ResolveAsync(
        IClusterAccess cluster,
        List<TopicPartition> partitions,
        OffsetArgument position
    )
    {
        if (position.Offset is { } offset)
            return partitions.ToDictionary(static partition => partition, _ => offset);
        if (position.Spec == OffsetSpec.Latest)
            return partitions.ToDictionary(static partition => partition, _ => HighWatermark);
        return await LogOffsets.ListAsync(cluster, partitions, position.Spec!.Value);
    }

    /// <summary>Explains the error of a partition.</summary>
    public static string Explain(ErrorCode error) =>
        error switch
        {
            ErrorCode.PolicyViolation => "records cannot be deleted from a compacted topic unless its cleanup.policy includes 'delete', "
                + "nor from a mirror topic",
            ErrorCode.OffsetOutOfRange => "the offset is beyond the high watermark",
            _ => AccessErrors.Explain(error, ApiKey.DeleteRecords),
        };
}
