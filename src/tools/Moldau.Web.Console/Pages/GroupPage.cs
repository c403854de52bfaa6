using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Operations.Groups;
using Moldau.Web.Actions;
using Moldau.Web.Forms;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Shows how far a group has read, and its members.</summary>
internal static class GroupPage
{
    private const int RefreshSeconds = 5,
        WarningsMax = 5;

    private const string DeadLetterTopic = "errors.deadletterqueue.topic.name";

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        IClusterAccess cluster = page.Cluster;
        GroupDescription group = await DescribedGroup.FindAsync(cluster, page.Required("id"));
        bool hidesTopics = false;
        IReadOnlyList<GroupPartition> read = await LagReader.ReadAsync(cluster, group, () => hidesTopics = true);
        Table partitions = group.Type == GroupPositions.ShareType ? TableOfShareGroup(read) : TableOf(read);
        LagSum? total = hidesTopics ? LagSum.Of(null) : LagSum.Add(read.Select(static each => each.Total));
        if (partitions.Count == 0 && !hidesTopics && DescribedGroup.IsMissing(group))
            throw new PageException(404, $"There is no group '{group.Id}'.");
        PageFrame.Begin(html, $"Group {group.Id}", "groups", RefreshSeconds, bar => WriteActions(bar, group));
        WriteGaps(html, group, read, hidesTopics);
        await WriteLinksAsync(html, cluster, group);
        Figure.Write(
            html,
            new Figure("State", GroupTable.StateOf(group.State)),
            new("Lag (records)", GroupTable.CellOf(total)),
            new("Members", Cell.Count(group.Members.Count)),
            new("Type", Cell.Of(group.Type)),
            new("Assignor", Cell.Of(group.Protocol)),
            new("Coordinator", new Cell($"broker {group.Coordinator}"))
        );
        var chart = new Chart(html, cluster.Time.GetUtcNow());
        // As in the samples, the line is the lower bound, and has a gap where a partition does not answer.
        Cell lag = GroupTable.CellOf(total) with { Number = total is { HasGaps: false } known ? known.Records : null };
        chart.WriteCounts("Consumer lag (records)", page.Trends.LagsOf(group.Id), lag);
        chart.WriteSpans();
        html.Write($"<h2>Partitions</h2>");
        partitions.Write(html, hidesTopics ? "" : "The group has no committed offsets yet.");
        WriteMembers(html, group);
        PageFrame.End(html);
    }

    private static void WriteGaps(Html html, GroupDescription group, IReadOnlyList<GroupPartition> read, bool hidesTopics)
    {
        if (hidesTopics)
            html.WriteGaps([$"The {GroupPositions.ExplainHidden(group.Id)}."]);
        if (read.Where(static each => each.End is null).Select(static each => each.Partition).ToArray() is [_, ..] silent)
            html.WriteGaps([GroupTable.NotCounted(silent)]);
        html.WriteGaps(read.Select(static each => each.Warning).OfType<string>().Take(WarningsMax).Select(Sentence));
        if (!hidesTopics && LagText.ExplainUncommitted(read) is { } uncommitted)
            html.Write($"<p class=\"warning\">{Sentence(uncommitted)}</p>");

        static string Sentence(string phrase) => $"{char.ToUpperInvariant(phrase[0])}{phrase[1..]}.";
    }

    private static void WriteMembers(Html html, GroupDescription group)
    {
        html.Write($"<h2>Members</h2>");
        var members = new Table(new("Member", "id"), new("Client", "clientId"), new("Host", "host"), new("Partitions", "partitions"));
        foreach (MemberDescription member in group.Members)
            members.Add(
                Cell.Of(member.Id),
                Cell.Client(member.ClientId),
                Cell.Of(member.Host),
                new Cell(PartitionsOf(member)) { IsLong = true }
            );
        members.Write(html, "The group has no active members.");
    }

    private static string PartitionsOf(MemberDescription member) =>
        member.Assignment.Count == 0
            ? "none"
            : string.Join(
                "; ",
                member
                    .Assignment.GroupBy(static each => each.Topic, StringComparer.Ordinal)
                    .OrderBy(static topic => topic.Key, StringComparer.Ordinal)
                    .Select(static topic => $"{topic.Key}: {string.Join(", ", topic.Select(static each => each.Partition).Order())}")
            );

    private static void WriteActions(ActionBar bar, GroupDescription group)
    {
        foreach (Form form in (Form[])[GroupActions.Reset, GroupActions.Delete])
        {
            if (group.Members.Count > 0)
                bar.Refuse(form, "Stop the members to reset the group's offsets, or to delete it.");
            else
                bar.Open(form, ("id", group.Id));
        }
    }

    private static async Task WriteLinksAsync(Html html, IClusterAccess cluster, GroupDescription group)
    {
        string id = Uri.EscapeDataString(group.Id);
        html.Write($"<p class=\"links\"><a href=\"events?q={id}\">Events</a>");
        if (group.Type == GroupPositions.ShareType)
        {
            var resource = new ConfigResource(ConfigResourceType.Group, group.Id);
            IReadOnlyList<ConfigEntry>? configs = await Html.OrNullAsync(
                cluster.Admin.Configs.DescribeAsync(resource, cancellation: cluster.Cancellation)
            );
            // Several groups can have one topic. The headers of a dead letter name its group.
            if (configs?.FirstOrDefault(static each => each.Name == DeadLetterTopic)?.Value is { Length: > 0 } topic)
                html.Write($"<a href=\"records?topic={Uri.EscapeDataString(topic)}&amp;q={id}\">Dead letters in {topic}</a>");
            else
                html.Write(
                    $"<span class=\"hint\">{(configs is null ? "Its dead letter topic is unknown." : "It has no dead letter topic.")}</span>"
                );
        }

        html.Write($"</p>");
    }

    private static Table TableOf(IReadOnlyList<GroupPartition> partitions)
    {
        var table = new Table(
            new("Topic", "topic"),
            new("Partition", "partition", true),
            new("Committed offset", "committed", true),
            new("End offset", "end", true),
            new("Lag (records)", "lag", true),
            new("Lag (time)", "lagSeconds", true),
            new("Consumer", "member")
        );
        foreach (GroupPartition each in partitions)
            table.Add(
                Cell.Topic(each.Partition.Topic),
                Cell.Id(each.Partition.Partition),
                Cell.Id(each.Committed),
                Cell.Id(each.End),
                LagOf(each),
                Cell.Seconds(each.LagSeconds),
                Cell.Of(each.Owner?.ClientId)
            );
        return table;
    }

    private static Table TableOfShareGroup(IReadOnlyList<GroupPartition> partitions)
    {
        var table = new Table(
            new("Topic", "topic"),
            new("Partition", "partition", true),
            new("Start", "start", true),
            new("Waiting", "waiting", true),
            new("Lag (records)", "lag", true),
            new("Lag (time)", "lagSeconds", true)
        );
        foreach (GroupPartition each in partitions)
            table.Add(
                Cell.Topic(each.Partition.Topic),
                Cell.Id(each.Partition.Partition),
                Cell.Id(each.Committed),
                Cell.Count(each.Waiting),
                LagOf(each),
                Cell.Seconds(each.LagSeconds)
            );
        return table;
    }

    private static Cell LagOf(GroupPartition partition) => GroupTable.CellOf(partition.Total?.AtMost is null ? null : partition.Total);
}
