using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;

namespace Moldau.Testing.Records;

/// <summary>Calculates how many records a group has not consumed yet, by <see cref="LagRule"/>.</summary>
internal static class GroupLag
{
    /// <summary>
    /// Returns the number of records after the committed offsets, in the partitions that are assigned to members or have a committed
    /// offset; null if there is no such partition, because the group has not begun.
    /// </summary>
    public static async Task<long?> OfAsync(KafkaClient client, string group, TimeSpan time, Poll poll)
    {
        // Without asking for offsets: the group may be created meanwhile as a share group, for which that request fails.
        if (await DescribeAsync(client, group) is not { } described)
            return null;
        return await OfAsync(client, described, described.Type == "share" ? [] : await CommittedAsync(client, group), time, poll);
    }

    /// <summary>Returns a group; null if it does not exist.</summary>
    public static async Task<GroupDescription?> DescribeAsync(KafkaClient client, string group)
    {
        GroupDescription described = await client.Admin.Groups.DescribeAsync(group);
        return described.Error switch
        {
            ErrorCode.None => described,
            ErrorCode.GroupIdNotFound => null,
            _ => throw new KafkaException(described.Error, $"group '{group}': {described.Error}"),
        };
    }

    /// <summary>Returns the committed offsets of a group that is no share group.</summary>
    public static async Task<Dictionary<TopicPartition, long>> CommittedAsync(KafkaClient client, string group) =>
        (await client.Admin.Groups.OffsetsAsync(group))
            .Where(static offset => offset.Offset >= 0)
            .ToDictionary(static offset => offset.Partition, static offset => offset.Offset);

    /// <summary>Returns the lag of a group from given offsets on, which a share group does not need.</summary>
    public static async Task<long?> OfAsync(
        KafkaClient client,
        GroupDescription described,
        Dictionary<TopicPartition, long> committed,
        TimeSpan time,
        Poll poll
    )
    {
        if (described.Type == "share")
            return await OfShareGroupAsync(client, described);
        TopicPartition[] partitions =
        [
            .. described.Members.SelectMany(static member => member.Assignment).Concat(committed.Keys).Distinct(),
        ];
        if (partitions.Length == 0)
            return null;
        Dictionary<TopicPartition, long> starts = await OffsetsAsync(client, partitions, OffsetSpec.Earliest),
            ends = await OffsetsAsync(client, partitions, OffsetSpec.Latest);
        long lag = 0;
        foreach (TopicPartition partition in partitions)
        {
            long next = Math.Max(starts[partition], committed.GetValueOrDefault(partition)),
                end = ends[partition];
            bool mayHaveGaps = next < end && await HasTransactionsAsync(client, partition);
            lag += LagRule.Records(next, end, mayHaveGaps ? await TopicReader.CountGapsAsync(client, partition, next, end, time, poll) : 0);
        }

        return lag;
    }

    // Their markers and aborted records have offsets too. The partitions of a test are small enough to read all that is left.
    private static async Task<bool> HasTransactionsAsync(KafkaClient client, TopicPartition partition) =>
        (await client.Admin.Partitions.DescribeProducersAsync(partition)).Any(static producer => producer.CoordinatorEpoch >= 0);

    // The broker counts what is neither accepted, rejected nor given up. It knows no lag before the first fetch from a partition.
    private static async Task<long?> OfShareGroupAsync(KafkaClient client, GroupDescription group)
    {
        IReadOnlyList<ShareGroupOffset> offsets = await client.Admin.ShareGroups.OffsetsAsync(group.Id);
        if (offsets.FirstOrDefault(static offset => offset.Error != ErrorCode.None) is { } failed)
            throw new KafkaException(failed.Error, $"the lag of share group '{group.Id}' in {failed.Partition} is unknown: {failed.Error}");
        ShareGroupOffset[] begun = [.. offsets.Where(static offset => offset.StartOffset >= 0)];
        bool isKnown =
            begun.Length > 0
            && begun.All(static offset => offset.Lag >= 0)
            && !group.Members.SelectMany(static member => member.Assignment).Except(begun.Select(static offset => offset.Partition)).Any();
        return isKnown ? begun.Sum(static offset => offset.Lag) : null;
    }

    private static async Task<Dictionary<TopicPartition, long>> OffsetsAsync(
        KafkaClient client,
        TopicPartition[] partitions,
        OffsetSpec spec
    )
    {
        IReadOnlyList<ListedOffset> found = await client.Admin.Partitions.ListOffsetsAsync(partitions, spec, IsolationLevel.ReadCommitted);
        // Its offset is -1, with which the group would have no lag.
        if (found.FirstOrDefault(static offset => offset.Error != ErrorCode.None) is { } failed)
            throw new KafkaException(failed.Error, $"the offsets of {failed.Partition} are unknown: {failed.Error}");
        return found.ToDictionary(static offset => offset.Partition, static offset => offset.Offset);
    }
}
