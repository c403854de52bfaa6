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
/// <param name="IsPartial">Whether partitions are not counted, because they have no leader or do not answer.</param>
internal readonly record struct GroupLag(string Group, string Topic, long? Lag, IReadOnlyList<long?> Ages, bool IsPartial)
{
    /// <summary>Gets whether partitions are not counted, because the committed offset lies beyond their end.</summary>
    public bool IsBeyondEnd { get; init; }
}

/// <summary>Adds up the lag of groups. The ends and the next records of all partitions are looked up together.</summary>
internal static class LagTotals
{
    private const int ParallelGroups = 16;

    /// <summary>Returns the lag of each group in each topic for which it has offsets.</summary>
    /// <param name="session">The cluster.</param>
    /// <param name="groups">The groups. The permission to describe the cluster lists all, also those that the caller may not describe.</param>
    /// <param name="refused">
    /// Gets the groups that the caller may not describe, which have no lag here, and those with topics that the caller may not describe,
    /// whose lag is incomplete. The values are the errors.
    /// </param>
    /// <param name="distanceMax">The number of offsets before the end beyond which no record is read.</param>
    public static async Task<List<GroupLag>> ReadAsync(
        IClusterAccess session,
        IReadOnlyList<GroupListing> groups,
        ConcurrentDictionary<string, ErrorCode>? refused = null,
        long distanceMax = long.MaxValue
    )
    {
        List<Position> positions = [];
        // A group at a time would take a round trip for each; all at once would fill the coordinators' queues.
        foreach (GroupListing[] chunk in groups.Chunk(ParallelGroups))
        {
            foreach (List<Position> found in await Task.WhenAll(chunk.Select(group => PositionsAsync(session, group, refused))))
                positions.AddRange(found);
        }

        IReadOnlyList<ListedOffset> listed = await LogOffsets.EndsAsync(
            session,
            [.. positions.Select(static each => each.Place.Partition).Distinct()]
        );
        Dictionary<TopicPartition, long> ends = listed
            .Where(static end => end.Error == ErrorCode.None)
            .ToDictionary(static end => end.Partition, static end => end.Offset);
        HashSet<TopicPartition> silent = [.. listed.Where(IsUnanswered).Select(static end => end.Partition)];
        Dictionary<RecordPlace, Backlog> backlogs = await FirstUnread.MeasureAsync(
            session,
            positions.Select(static each => each.Place),
            ends,
            distanceMax
        );
        return
        [
            .. positions
                .GroupBy(static each => (each.Group, each.Place.Partition.Topic))
                .Select(topic => Total([.. topic], backlogs, silent))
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

    // A group can have offsets in a topic that was deleted.
    private static bool IsUnanswered(ListedOffset end) => end.Error is not (ErrorCode.None or ErrorCode.UnknownTopicOrPartition);

    private static GroupLag Total(Position[] inTopic, Dictionary<RecordPlace, Backlog> backlogs, HashSet<TopicPartition> silent)
    {
        Backlog?[] partitions = Array.ConvertAll(inTopic, each => BacklogOf(each, backlogs));
        return new GroupLag(
            inTopic[0].Group,
            inTopic[0].Place.Partition.Topic,
            Sum(partitions.Select(static each => each?.Records)),
            [.. partitions.Where(static each => each?.Records > 0).Select(static each => each?.Seconds)],
            inTopic.Any(each => silent.Contains(each.Place.Partition))
        )
        {
            IsBeyondEnd = partitions.Any(static each => each is { Records: null }),
        };
    }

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

    private static async Task<List<Position>> PositionsAsync(
        IClusterAccess session,
        GroupListing group,
        ConcurrentDictionary<string, ErrorCode>? refused
    )
    {
        void HidesTopics() => refused?.TryAdd(group.Id, ErrorCode.TopicAuthorizationFailed);

        try
        {
            return group.Type == GroupPositions.ShareType
                ? await ShareAsync(session, group.Id, HidesTopics)
                : await CommittedAsync(session, group.Id, HidesTopics);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.GroupAuthorizationFailed)
        {
            refused?.TryAdd(group.Id, e.Code);
            return [];
        }
    }

    private static async Task<List<Position>> CommittedAsync(IClusterAccess session, string group, Action hidesTopics) =>
        [
            .. (await session.Admin.Groups.AllOffsetsAsync(group, hidesTopics, session.Cancellation))
                .Where(static each => each.Offset >= 0)
                .Select(each => new Position(group, new RecordPlace(each.Partition, each.Offset), null)),
        ];

    private static async Task<List<Position>> ShareAsync(IClusterAccess session, string group, Action hidesTopics) =>
        [
            .. (await session.Admin.ShareGroups.AllOffsetsAsync(group, hidesTopics, session.Cancellation)).Select(each => new Position(
                group,
                new RecordPlace(each.Partition, each.StartOffset),
                each.Lag
            )),
        ];

    private readonly record struct Position(string Group, RecordPlace Place, long? ShareLag);
}
