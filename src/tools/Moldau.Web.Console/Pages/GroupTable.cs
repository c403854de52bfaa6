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

    /// <summary>Gets whether groups may be missing, because their coordinator does not answer.</summary>
    public bool IsPartial { get; private init; }

    /// <summary>Reads the groups that a function selects.</summary>
    public static async Task<GroupTable> ReadAsync(IClusterAccess cluster, Func<IEnumerable<GroupListing>, GroupListing[]> select)
    {
        (GroupListing[] all, List<string> gaps) = await Coordinated.GroupsAsync(cluster);
        bool isPartial = gaps.Count > 0;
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
        return new GroupTable(selected, measured.FindAll(each => !refused.ContainsKey(each.Group)), await members, gaps)
        {
            IsPartial = isPartial,
        };
    }

    /// <summary>Reads the groups that have offsets or members in a topic.</summary>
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

    /// <summary>Returns a lag in records, with its bounds if it is not exact. It is sorted by the upper one.</summary>
    public static Cell CellOf(LagSum? lag) =>
        lag is { } total ? new Cell(LagText.Of(total), total.AtMost ?? total.Records) : Cell.Count(null);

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

    /// <summary>Returns the lag of a group in records.</summary>
    public Cell LagOf(string group) => CellOf(LagTotals.Sum(lags[group]));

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
            (GroupListing group, LagSum? lag) in groups
                .Select(group => (group, Lag: LagTotals.Sum(lags[group.Id])))
                .OrderByDescending(static row => CellOf(row.Lag).Number ?? -1)
        )
        {
            (Cell time, Cell records) = (TimeOf(group, lag), CellOf(lag));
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

    /// <summary>Writes why a lag or a time is incomplete, if one is.</summary>
    public void WriteWhyUnknown(Html html)
    {
        if (delays.Values.Any(static delay => !delay.IsComplete))
            html.Write($"<p class=\"hint\">{GroupsPage.WhyUnknown}</p>");
        if (lags.Any(static group => LagTotals.Sum(group)?.Uncommitted > 0))
            html.Write($"<p class=\"hint\">{GroupsPage.WhyRange}</p>");
    }

    /// <summary>Writes the part of a topic's page.</summary>
    public void WriteOfTopic(Html html)
    {
        WriteGaps(html);
        ToTable(null)
            .Write(html, gaps.Count == 0 ? "No group has committed offsets in it." : "No group was found, but the list is incomplete.");
        WriteWhyUnknown(html);
    }

    private Cell TopicsOf(GroupListing group)
    {
        // The lag is missing if the reader may not describe one of the topics.
        IEnumerable<string> assigned = (members[group.Id] ?? [])
            .SelectMany(static each => each.Assignment)
            .Select(static each => each.Topic);
        return Cell.Topics(
            [.. lags[group.Id].Select(static each => each.Topic).Union(assigned).Order(StringComparer.Ordinal)],
            LinkedTopicsMax
        );
    }

    // A partition whose lag is unknown may have older records, so that the others give only a lower bound.
    private Cell TimeOf(GroupListing group, LagSum? lag)
    {
        if (lag is not { } total || total is { IsExact: true, Known: 0 })
            return Cell.Seconds(lag?.Known);
        if (delays.GetValueOrDefault(group.Id) is not { Seconds: not null } delay)
            return Unknown;
        Cell time = Cell.Seconds(delay.Seconds);
        return total.IsExact && delay.IsComplete ? time : time with { Text = $"at least {time.Text}" };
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
            return (await LagTotals.FindAsync(cluster, group)).Any(each => each.Partition.Topic == topic);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.GroupIdNotFound)
        {
            return false;
        }
    }
}
