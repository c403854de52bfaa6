using System.Collections.Concurrent;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;

namespace Moldau.Operations.Groups;

/// <summary>Represents how many records of a topic a group has not read.</summary>
/// <param name="Group">The group.</param>
/// <param name="Topic">The topic.</param>
/// <param name="Lag">The number of records; null if no partition has a known end.</param>
/// <param name="Ages">The lag in seconds in each partition in which the group is behind; null where it is unknown.</param>
internal readonly record struct GroupLag(string Group, string Topic, long? Lag, IReadOnlyList<long?> Ages);

/// <summary>Adds up the lag of groups. The ends and the next records of all partitions are looked up together.</summary>
internal static class LagTotals
{
    private const int ParallelGroups = 16;

    /// <summary>Returns the lag of each group in each topic for which it has offsets.</summary>
    /// <param name="session">The cluster.</param>
    /// <param name="groups">The groups. The permission to describe the cluster lists all, also those that the caller may not describe.</param>
    /// <param name="forbidden">Gets the groups that the caller may not describe. They have no lag here.</param>
    /// <param name="distanceMax">The number of offsets before the end beyond which no record is read.</param>
    public static async Task<List<GroupLag>> ReadAsync(
        IClusterAccess session,
        IReadOnlyList<GroupListing> groups,
        ConcurrentBag<string>? forbidden = null,
        long distanceMax = long.MaxValue
    )
    {
        List<Position> positions = [];
        // A group at a time would take a round trip for each; all at once would fill the coordinators' queues.
        foreach (GroupListing[] chunk in groups.Chunk(ParallelGroups))
        {
            foreach (List<Position> found in await Task.WhenAll(chunk.Select(group => PositionsAsync(session, group, forbidden))))
                positions.AddRange(found);
        }

        Dictionary<TopicPartition, long> ends = (
            await LogOffsets.EndsAsync(session, [.. positions.Select(static each => each.Place.Partition).Distinct()])
        )
            .Where(static end => end.Error == ErrorCode.None)
            .ToDictionary(static end => end.Partition, static end => end.Offset);
        Dictionary<RecordPlace, Backlog> backlogs = await FirstUnread.MeasureAsync(
            session,
            positions.Select(static each => each.Place),
            ends,
            distanceMax
        );
        return
        [
            .. positions
                .GroupBy(static each => (each.Group, each.Place.Partition.Topic), each => BacklogOf(each, backlogs))
                .Select(static topic => Total(topic.Key.Group, topic.Key.Topic, topic))
                .OrderBy(static each => each.Group, StringComparer.Ordinal)
                .ThenBy(static each => each.Topic, StringComparer.Ordinal),
        ];
    }

    /// <summary>Returns the sum of the known numbers; null if there is none.</summary>
    public static long? Sum(IEnumerable<long?> lags)
    {
        long? sum = null;
        foreach (long? lag in lags)
            sum = lag is null ? sum : (sum ?? 0) + lag;
        return sum;
    }

    private static GroupLag Total(string group, string topic, IEnumerable<Backlog?> partitions) =>
        new(
            group,
            topic,
            Sum(partitions.Select(static each => each?.Records)),
            [.. partitions.Where(static each => each?.Records > 0).Select(static each => each?.Seconds)]
        );

    // Only brokers know which records after its start offset a share group has finished.
    private static Backlog? BacklogOf(Position position, Dictionary<RecordPlace, Backlog> backlogs)
    {
        Backlog? measured = backlogs.TryGetValue(position.Place, out Backlog found) ? found : null;
        return position.ShareLag switch
        {
            null => measured,
            < 0 => null,
            { } records => new Backlog(records, measured?.Seconds),
        };
    }

    private static async Task<List<Position>> PositionsAsync(IClusterAccess session, GroupListing group, ConcurrentBag<string>? forbidden)
    {
        try
        {
            return group.Type == GroupPositions.ShareType ? await ShareAsync(session, group.Id) : await CommittedAsync(session, group.Id);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.GroupAuthorizationFailed)
        {
            forbidden?.Add(group.Id);
            return [];
        }
    }

    private static async Task<List<Position>> CommittedAsync(IClusterAccess session, string group) =>
        [
            .. (await session.Admin.Groups.OffsetsAsync(group, cancellation: session.Cancellation))
                .Where(static each => each.Offset >= 0)
                .Select(each => new Position(group, new RecordPlace(each.Partition, each.Offset), null)),
        ];

    private static async Task<List<Position>> ShareAsync(IClusterAccess session, string group) =>
        [
            .. (await session.Admin.ShareGroups.OffsetsAsync(group, cancellation: session.Cancellation)).Select(each => new Position(
                group,
                new RecordPlace(each.Partition, each.StartOffset),
                each.Lag
            )),
        ];

    private readonly record struct Position(string Group, RecordPlace Place, long? ShareLag);
}
