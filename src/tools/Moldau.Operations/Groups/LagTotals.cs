using System.Collections.Concurrent;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;

namespace Moldau.Operations.Groups;

/// <summary>Represents how many records of a topic a group has not read.</summary>
/// <param name="Group">The group.</param>
/// <param name="Topic">The topic.</param>
/// <param name="Partitions">The measured partitions for which the group has offsets or members.</param>
internal sealed record GroupLag(string Group, string Topic, IReadOnlyList<GroupPartition> Partitions)
{
    /// <summary>Gets the lag; null if the topic was deleted.</summary>
    public LagSum? Total { get; } = LagSum.Add(Partitions.Select(static each => each.Total));

    /// <summary>Gets the lag in seconds in each partition in which the group is behind; null where it is unknown.</summary>
    public IEnumerable<long?> Ages => Partitions.Where(static each => each.Lag > 0).Select(static each => each.LagSeconds);

    /// <summary>Gets whether partitions are not counted, because they have no leader or do not answer.</summary>
    public bool IsPartial => Partitions.Any(static each => each is { End: null, Total.HasGaps: true });

    /// <summary>Gets whether partitions are not counted, because the committed offset lies beyond their end.</summary>
    public bool IsBeyondEnd => Partitions.Any(static each => each.IsBeyondEnd);
}

/// <summary>Adds up the lag of many groups by topic.</summary>
internal static class LagTotals
{
    private const int ParallelGroups = 16;

    /// <summary>Returns the lag of each group in each topic for which it has offsets or members.</summary>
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
        List<GroupPartition> partitions = [];
        // A group at a time would take a round trip for each; all at once would fill the coordinators' queues.
        foreach (GroupListing[] chunk in groups.Chunk(ParallelGroups))
        {
            foreach (GroupPartition[] found in await Task.WhenAll(chunk.Select(group => FindAsync(session, group, refused))))
                partitions.AddRange(found);
        }

        // The members of a classic group are described with all their topics.
        ILookup<bool, GroupPartition> byHidden = (await LagReader.MeasureAsync(session, partitions, distanceMax)).ToLookup(static each =>
            each.Error == ErrorCode.TopicAuthorizationFailed
        );
        foreach (GroupPartition hidden in byHidden[true])
            refused?.TryAdd(hidden.Group, hidden.Error);
        return
        [
            .. byHidden[false]
                .GroupBy(static each => (each.Group, each.Partition.Topic))
                .Select(static topic => new GroupLag(topic.Key.Group, topic.Key.Topic, [.. topic]))
                .OrderBy(static each => each.Group, StringComparer.Ordinal)
                .ThenBy(static each => each.Topic, StringComparer.Ordinal),
        ];
    }

    /// <summary>Returns the lag in several topics; null if none of them exists.</summary>
    public static LagSum? Sum(IEnumerable<GroupLag> topics) => LagSum.Add(topics.Select(static each => each.Total));

    /// <summary>Returns the partitions for which a listed group has offsets or members, as far as the caller may see them.</summary>
    /// <param name="session">The cluster.</param>
    /// <param name="group">The group.</param>
    /// <param name="refused">Gets the group with the error, if the caller may not describe it or one of its topics.</param>
    public static async Task<GroupPartition[]> FindAsync(
        IClusterAccess session,
        GroupListing group,
        ConcurrentDictionary<string, ErrorCode>? refused = null
    )
    {
        void HidesTopics() => refused?.TryAdd(group.Id, ErrorCode.TopicAuthorizationFailed);

        try
        {
            var described = new GroupDescription(group.Id, ErrorCode.None, group.State, group.ProtocolType, "", group.Coordinator, [])
            {
                Type = group.Type,
            };
            if (group.State != "Empty")
                described = described with { Members = await MembersAsync(session, group.Id, HidesTopics) };
            return await LagReader.FindAsync(session, described, HidesTopics);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.GroupAuthorizationFailed)
        {
            refused?.TryAdd(group.Id, e.Code);
            return [];
        }
    }

    // The coordinator of the consumer protocol describes no member if one of them has a topic that the caller may not describe.
    private static async Task<IReadOnlyList<MemberDescription>> MembersAsync(IClusterAccess session, string group, Action hidesTopics)
    {
        try
        {
            return (await DescribedGroup.FindAsync(session, group)).Members;
        }
        catch (KafkaException e) when (e.Code == ErrorCode.TopicAuthorizationFailed)
        {
            hidesTopics();
            return [];
        }
    }
}
