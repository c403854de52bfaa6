using Moldau.Client.Admin;
using Moldau.Operations.Formats;
using Moldau.Protocol;

namespace Moldau.Operations.Groups;

/// <summary>Reads the lag of groups in each partition. Lists and details of the command line and the console all come from here.</summary>
internal static class LagReader
{
    /// <summary>Returns the measured partitions of a group.</summary>
    /// <inheritdoc cref="FindAsync" path="/param"/>
    public static async Task<IReadOnlyList<GroupPartition>> ReadAsync(IClusterAccess session, GroupDescription group, Action hidesTopics)
    {
        GroupPartition[] measured = await MeasureAsync(session, await FindAsync(session, group, hidesTopics));
        // A task of Kafka Streams reads the same partition of several topics, of which some may have fewer.
        return group.Type == "streams" ? Array.FindAll(measured, static each => each is not { Committed: null, Total: null }) : measured;
    }

    /// <summary>Returns the partitions for which a group has offsets or members, not measured yet.</summary>
    /// <param name="session">The cluster.</param>
    /// <param name="group">The group.</param>
    /// <param name="hidesTopics">Called if the group has offsets in topics that the user may not describe.</param>
    public static async Task<GroupPartition[]> FindAsync(IClusterAccess session, GroupDescription group, Action hidesTopics)
    {
        IEnumerable<GroupPartition> withOffsets =
            group.Type == GroupPositions.ShareType
                ? (await session.Admin.ShareGroups.AllOffsetsAsync(group.Id, hidesTopics, session.Cancellation)).Select(each =>
                    At(each.Partition, each.StartOffset) with
                    {
                        ShareLag = each.Lag,
                        ShareError = each.Error,
                        Finished = each.Finished ?? 0,
                        Waiting = each.Waiting,
                    }
                )
                : (await session.Admin.Groups.AllOffsetsAsync(group.Id, hidesTopics, session.Cancellation))
                    .Where(static each => each.Offset >= 0)
                    .Select(each => At(each.Partition, each.Offset));
        Dictionary<TopicPartition, GroupPartition> found = withOffsets.ToDictionary(static each => each.Partition);
        foreach (MemberDescription member in group.Members)
        {
            foreach (TopicPartition partition in member.Assignment)
                found[partition] = (found.GetValueOrDefault(partition) ?? At(partition, -1)) with { Owner = member };
        }

        return [.. found.Values.OrderBy(static each => each.Partition, TopicOrder.Partitions)];

        GroupPartition At(TopicPartition partition, long offset) => new(group.Id, partition, offset >= 0 ? offset : null, null);
    }

    /// <summary>Measures the partitions of any number of groups. Their ends and next records are looked up together.</summary>
    /// <param name="session">The cluster.</param>
    /// <param name="partitions">The results of <see cref="FindAsync"/>.</param>
    /// <param name="distanceMax">The number of offsets before the end beyond which no record is read.</param>
    public static async Task<GroupPartition[]> MeasureAsync(
        IClusterAccess session,
        IReadOnlyList<GroupPartition> partitions,
        long distanceMax = long.MaxValue
    )
    {
        IReadOnlyList<ListedOffset> listed = await LogOffsets.EndsAsync(
            session,
            [.. partitions.Select(static each => each.Partition).Distinct()]
        );
        Dictionary<TopicPartition, long> ends = LogOffsets.Found(listed);
        Dictionary<TopicPartition, ErrorCode> errors = listed.ToDictionary(static each => each.Partition, static each => each.Error);
        Dictionary<TopicPartition, long> starts = await LogOffsets.StartsAsync(
            session,
            [
                .. partitions
                    .Where(each => (each.Committed ?? 0) < ends.GetValueOrDefault(each.Partition))
                    .Select(static each => each.Partition)
                    .Distinct(),
            ]
        );
        Dictionary<RecordPlace, Backlog> backlogs = await FirstUnread.MeasureAsync(
            session,
            partitions.Select(PlaceOf),
            ends,
            starts,
            distanceMax
        );
        return [.. partitions.Select(each => Measured(each with { Error = errors[each.Partition] }))];

        GroupPartition Measured(GroupPartition each)
        {
            // A group can have offsets in a topic that was deleted.
            if (each.Error == ErrorCode.UnknownTopicOrPartition)
                return each;
            if (!ends.TryGetValue(each.Partition, out long end))
                return each with { Total = LagSum.Of(each.ShareLag >= 0 ? each.ShareLag : null) };
            Backlog? backlog = each.Committed is null ? null : backlogs[PlaceOf(each)];
            return each with
            {
                End = end,
                Backlog = backlog,
                Total = TotalOf(each, backlog, starts.GetValueOrDefault(each.Partition), end),
            };
        }
    }

    private static RecordPlace PlaceOf(GroupPartition each) => new(each.Partition, each.Committed ?? -1);

    // Only brokers know which records after its start offset a share group has finished.
    private static LagSum TotalOf(GroupPartition each, Backlog? backlog, long start, long end) =>
        each.ShareLag >= 0 ? LagSum.Of(each.ShareLag)
        : each.ShareLag is null && backlog is { } found ? LagSum.Of(found.Records)
        : LagSum.WithoutCommit(Math.Max(start, each.Committed ?? 0), end);
}
