using System.Collections.Concurrent;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Operations.Groups;
using Moldau.Protocol;
using Moldau.Web.Markup;
using Moldau.Web.Visitors;

namespace Moldau.Web.Pages;

/// <summary>Represents groups with how far they are behind, in all their topics or in one.</summary>
internal sealed class GroupTable
{
    private const int SearchedGroupsMax = 1000,
        ParallelGroups = 16,
        NamedMax = 10,
        LinkedTopicsMax = 3;

    private static readonly Cell Unknown = new("unknown");

    private readonly IReadOnlyList<GroupListing> groups;
    private readonly ILookup<string, GroupLag> lags;
    private readonly Dictionary<string, GroupDelay> delays;
    private readonly Dictionary<string, IReadOnlyList<MemberDescription>?> members;
    private readonly List<string> gaps;

    private GroupTable(
        IReadOnlyList<GroupListing> groups,
        IEnumerable<GroupLag> measured,
        Dictionary<string, IReadOnlyList<MemberDescription>?> members,
        List<string> gaps
    )
    {
        (this.groups, this.members, this.gaps) = (groups, members, gaps);
        lags = measured.ToLookup(static each => each.Group, StringComparer.Ordinal);
        delays = GroupDelay.Of(measured);
        string[] partial = [.. measured.Where(static each => each.IsPartial).Select(static each => each.Topic).Distinct()];
        if (partial.Length > 0)
            gaps.Add(NotCounted(partial));
        string[] beyond = [.. measured.Where(static each => each.IsBeyondEnd).Select(static each => each.Group).Distinct()];
        if (beyond.Length > 0)
            gaps.Add(
                $"The lag is unknown where a committed offset lies beyond the end of its partition: {Cell.List(beyond, NamedMax).Text}."
            );
    }

    /// <summary>Gets the number of groups.</summary>
    public int Count => groups.Count;

    /// <summary>Reads the groups that a function selects.</summary>
    public static async Task<GroupTable> ReadAsync(IClusterAccess cluster, Func<IEnumerable<GroupListing>, GroupListing[]> select)
    {
        (GroupListing[] all, List<string> gaps) = await Coordinated.GroupsAsync(cluster);
        GroupListing[] selected = select(all);
        Task<Dictionary<string, IReadOnlyList<MemberDescription>?>> members = MembersAsync(cluster, selected);
        ConcurrentDictionary<string, ErrorCode> refused = [];
        List<GroupLag> measured = await MeasureAsync(cluster, selected, gaps, refused);
        string[] partial =
        [
            .. refused
                .Where(static each => each.Value == ErrorCode.TopicAuthorizationFailed)
                .Select(static each => each.Key)
                .Order(StringComparer.Ordinal),
        ];
        if (partial.Length > 0)
            gaps.Add($"The lag is unknown without Describe on each topic of a group: {Cell.List(partial, NamedMax).Text}.");
        return new GroupTable(selected, measured.FindAll(each => !refused.ContainsKey(each.Group)), await members, gaps);
    }

    /// <summary>Reads the groups that have offsets in a topic.</summary>
    public static async Task<GroupTable> ReadOfTopicAsync(IClusterAccess cluster, string topic)
    {
        (GroupListing[] all, List<string> gaps) = await Coordinated.GroupsAsync(cluster);
        all = Array.FindAll(all, static group => !InternalNames.HasGroup(group.Id));
        if (all.Length > SearchedGroupsMax)
            gaps.Add($"Only the first {Numbers.Of(SearchedGroupsMax)} of {Numbers.Of(all.Length)} groups were searched.");
        List<GroupListing> readers = [];
        foreach (GroupListing[] chunk in all.Take(SearchedGroupsMax).Chunk(ParallelGroups))
        {
            bool[] reads = await Task.WhenAll(chunk.Select(group => ReadsAsync(cluster, group, topic)));
            readers.AddRange(chunk.Where((_, index) => reads[index]));
        }

        Task<Dictionary<string, IReadOnlyList<MemberDescription>?>> members = MembersAsync(cluster, readers);
        return new GroupTable(
            readers,
            (await MeasureAsync(cluster, readers, gaps)).FindAll(each => each.Topic == topic),
            await members,
            gaps
        );
    }

    /// <summary>Returns the sentence about topics or partitions whose ends are unknown.</summary>
    public static string NotCounted<T>(IReadOnlyCollection<T> places) =>
        $"The lag is unknown where a partition has no leader, or does not answer: {Cell.List(places, NamedMax).Text}.";

    /// <summary>Returns how the state of a group stands out.</summary>
    public static Cell StateOf(string state) =>
        Cell.Of(state) with
        {
            Tone = state switch
            {
                "Stable" => Tone.Good,
                "Empty" or "Dead" or "" => Tone.Plain,
                _ => Tone.Warning,
            },
        };

    /// <summary>Returns the rows, those that are furthest behind first.</summary>
    /// <param name="trends">The source of the lag over time; null for the table of one topic, which has neither that nor topics.</param>
    public Table ToTable(ClusterTrends? trends)
    {
        Column[] trend = trends is null ? [] : [new("Trend", "")],
            topics = trends is null ? [] : [new("Topics", "topics")];
        var table = new Table([
            new("Group", "group"),
            new("Lag (time)", "lagSeconds", true),
            new("Lag (records)", "lag", true),
            .. trend,
            new("State", "state"),
            new("Members", "members", true),
            .. topics,
            new("Type", "type"),
        ]);
        foreach (
            (GroupListing group, long? lag) in groups
                .Select(group => (group, Lag: LagOf(group)))
                .OrderByDescending(static row => row.Lag ?? -1)
        )
        {
            (Cell time, Cell records) = CellsOf(group, lag);
            string label = $"Consumer lag over time, now {records.Text}";
            Cell[] line = trends is null ? [] : [new(label) { Content = html => Sparkline.Write(html, trends.LagsOf(group.Id), label) }];
            Cell[] read = trends is null ? [] : [TopicsOf(group)];
            Cell count = Cell.Count(members[group.Id]?.Count);
            table.Add([Cell.Group(group.Id), time, records, .. line, StateOf(group.State), count, .. read, Cell.Of(group.Type)]);
        }

        return table;
    }

    /// <summary>Writes which groups or values are missing.</summary>
    public void WriteGaps(Html html) => html.WriteGaps(gaps);

    /// <summary>Writes why a time is incomplete, if one is.</summary>
    public void WriteWhyUnknown(Html html)
    {
        if (delays.Values.Any(static delay => !delay.IsComplete))
            html.Write($"<p class=\"hint\">{GroupsPage.WhyUnknown}</p>");
    }

    /// <summary>Writes the part of a topic's page.</summary>
    public void WriteOfTopic(Html html)
    {
        WriteGaps(html);
        ToTable(null).Write(html, gaps.Count == 0 ? "No group has committed offsets in it." : "No group was found.");
        WriteWhyUnknown(html);
    }

    private long? LagOf(GroupListing group) => LagTotals.Sum(lags[group.Id].Select(static each => each.Lag));

    // A member may have partitions in which it has not committed yet.
    private Cell TopicsOf(GroupListing group)
    {
        IEnumerable<string> assigned = (members[group.Id] ?? [])
            .SelectMany(static each => each.Assignment)
            .Select(static each => each.Topic);
        return Cell.Topics(
            [.. lags[group.Id].Select(static each => each.Topic).Union(assigned).Order(StringComparer.Ordinal)],
            LinkedTopicsMax
        );
    }

    // A partition that is not counted may have any lag, so that the others give only a lower bound.
    private (Cell Time, Cell Records) CellsOf(GroupListing group, long? lag)
    {
        bool isPartial = lags[group.Id].Any(static each => each.IsPartial || each.IsBeyondEnd);
        if (lag is not > 0)
            return isPartial ? (Unknown, Unknown) : (Cell.Seconds(lag), Cell.Count(lag));
        GroupDelay delay = delays[group.Id];
        Cell time = delay.Seconds is null ? Unknown : Bound(Cell.Seconds(delay.Seconds), isPartial || !delay.IsComplete);
        return (time, Bound(Cell.Count(lag), isPartial));

        static Cell Bound(Cell cell, bool isLower) => isLower ? cell with { Text = $"at least {cell.Text}" } : cell;
    }

    private static async Task<List<GroupLag>> MeasureAsync(
        IClusterAccess cluster,
        IReadOnlyList<GroupListing> groups,
        List<string> gaps,
        ConcurrentDictionary<string, ErrorCode>? refused = null
    )
    {
        try
        {
            return await LagTotals.ReadAsync(cluster, groups, refused);
        }
        catch (KafkaException e)
        {
            gaps.Add($"The consumer lag is unknown: {e.Message}.");
            return [];
        }
    }

    // Null for a group that the reader may not describe, or whose coordinator has stopped answering.
    private static async Task<Dictionary<string, IReadOnlyList<MemberDescription>?>> MembersAsync(
        IClusterAccess cluster,
        IReadOnlyList<GroupListing> groups
    )
    {
        Dictionary<string, IReadOnlyList<MemberDescription>?> members = new(StringComparer.Ordinal);
        foreach (GroupListing[] chunk in groups.Chunk(ParallelGroups))
        {
            foreach (
                (GroupListing group, IReadOnlyList<MemberDescription>? found) in chunk.Zip(await Task.WhenAll(chunk.Select(FindAsync)))
            )
                members[group.Id] = found;
        }

        return members;

        async Task<IReadOnlyList<MemberDescription>?> FindAsync(GroupListing group)
        {
            try
            {
                return group.State == "Empty" ? [] : (await DescribedGroup.FindAsync(cluster, group.Id)).Members;
            }
            catch (KafkaException)
            {
                return null;
            }
        }
    }

    private static async Task<bool> ReadsAsync(IClusterAccess cluster, GroupListing group, string topic)
    {
        try
        {
            return (await GroupPositions.Of(cluster, group).ReadVisibleAsync()).Any(each =>
                each.Partition.Topic == topic && each.Offset >= 0
            );
        }
        catch (KafkaException e) when (e.Code is ErrorCode.GroupAuthorizationFailed or ErrorCode.GroupIdNotFound)
        {
            return false;
        }
    }
}
