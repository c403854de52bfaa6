using System.Collections.Concurrent;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;

namespace Moldau.Operations.Groups;

/// <summary>Represents how many records of a topic a group has not read.</summary>
/// <param name="Group">The group.</param>
/// <param name="Topic">The topic.</param>
/// <param name="Lag">The number of records; null if no partition has a known end.</param>
/// <param name="Unread">The offsets of the group in the partitions in which it is behind.</param>
internal readonly record struct GroupLag(string Group, string Topic, long? Lag, IReadOnlyList<RecordPlace> Unread);

/// <summary>Adds up the lag of groups. The ends of all partitions are looked up together.</summary>
internal static class LagTotals
{
    private const int ParallelGroups = 16;

    /// <summary>Returns the lag of each group in each topic for which it has offsets.</summary>
    /// <param name="session">The cluster.</param>
    /// <param name="groups">The groups. The permission to describe the cluster lists all, also those that the caller may not describe.</param>
    /// <param name="forbidden">Gets the groups that the caller may not describe. They have no lag here.</param>
    public static async Task<List<GroupLag>> ReadAsync(
        IClusterAccess session,
        IReadOnlyList<GroupListing> groups,
        ConcurrentBag<string>? forbidden = null
    )
    {
        List<(string Group, TopicPartition Partition, long Offset)> committed = [];
        List<GroupLag> lags = [];
        // A group at a time would take a round trip for each; all at once would fill the coordinators' queues.
        foreach (GroupListing[] chunk in groups.Chunk(ParallelGroups))
        {
            var share = chunk
                .Where(static group => group.Type == GroupPositions.ShareType)
                .Select(group => UnlessForbiddenAsync(group.Id, ShareAsync));
            var other = chunk
                .Where(static group => group.Type != GroupPositions.ShareType)
                .Select(group => UnlessForbiddenAsync(group.Id, CommittedAsync));
            Task<List<GroupLag>[]> shared = Task.WhenAll(share);
            foreach (var found in await Task.WhenAll(other))
                committed.AddRange(found);
            foreach (List<GroupLag> found in await shared)
                lags.AddRange(found);
        }

        Dictionary<TopicPartition, long> ends = (
            await LogOffsets.EndsAsync(session, [.. committed.Select(static each => each.Partition).Distinct()])
        )
            .Where(static end => end.Error == ErrorCode.None)
            .ToDictionary(static end => end.Partition, static end => end.Offset);
        lags.AddRange(
            from each in committed
            group each by (each.Group, each.Partition.Topic) into topic
            select Total(
                topic.Key.Group,
                topic.Key.Topic,
                topic.Select(each => (new RecordPlace(each.Partition, each.Offset), LagOf(each.Partition, each.Offset))).ToArray()
            )
        );
        return
        [
            .. lags.OrderBy(static each => each.Group, StringComparer.Ordinal).ThenBy(static each => each.Topic, StringComparer.Ordinal),
        ];

        // The end may have been read before the group has committed a later offset.
        long? LagOf(TopicPartition partition, long offset) => ends.TryGetValue(partition, out long end) ? Math.Max(0, end - offset) : null;

        async Task<List<T>> UnlessForbiddenAsync<T>(string group, Func<IClusterAccess, string, Task<List<T>>> read)
        {
            try
            {
                return await read(session, group);
            }
            catch (KafkaException e) when (e.Code == ErrorCode.GroupAuthorizationFailed)
            {
                forbidden?.Add(group);
                return [];
            }
        }
    }

    /// <summary>Returns the sum of the known numbers; null if there is none.</summary>
    public static long? Sum(IEnumerable<long?> lags)
    {
        long? sum = null;
        foreach (long? lag in lags)
            sum = lag is null ? sum : (sum ?? 0) + lag;
        return sum;
    }

    private static GroupLag Total(string group, string topic, (RecordPlace Place, long? Lag)[] partitions) =>
        new(
            group,
            topic,
            Sum(partitions.Select(static each => each.Lag)),
            [.. partitions.Where(static each => each.Lag > 0 && each.Place.Offset >= 0).Select(static each => each.Place)]
        );

    private static (RecordPlace Place, long? Lag) StartOf(ShareGroupOffset start) =>
        (new RecordPlace(start.Partition, start.StartOffset), start.Lag >= 0 ? start.Lag : (long?)null);

    private static async Task<List<(string, TopicPartition, long)>> CommittedAsync(IClusterAccess session, string group) =>
        [
            .. (await session.Admin.Groups.OffsetsAsync(group, cancellation: session.Cancellation))
                .Where(static each => each.Offset >= 0)
                .Select(each => (group, each.Partition, each.Offset)),
        ];

    private static async Task<List<GroupLag>> ShareAsync(IClusterAccess session, string group) =>
        [
            .. (await session.Admin.ShareGroups.OffsetsAsync(group, cancellation: session.Cancellation))
                .GroupBy(static each => each.Partition.Topic, StringComparer.Ordinal)
                .Select(topic => Total(group, topic.Key, [.. topic.Select(StartOf)])),
        ];
}
