using Moldau.Operations;
using Moldau.Operations.Usage;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Shows what each team and topic uses, and which topics nobody uses.</summary>
internal static class UsagePage
{
    private const int PageSize = 100,
        IdleDaysMax = 3650,
        RefreshSeconds = 60;

    private static readonly TimeSpan BrokerWait = TimeSpan.FromSeconds(3);

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        IClusterAccess cluster = page.Cluster;
        int days = page.Number("days") ?? ClusterUsage.UsualIdleTime.Days;
        if (days is < 1 or > IdleDaysMax)
            throw PageRequest.Mistake("days", $"Enter 1 to {IdleDaysMax} days.");
        TimeSpan idle = TimeSpan.FromDays(days);
        bool onlyUnused = page["unused"].Length > 0;
        ClusterUsage usage = await ClusterUsage.ReadAsync(cluster, await cluster.Admin.Topics.ListAsync(cluster.Cancellation), BrokerWait);
        IReadOnlyList<UsageGroup> groups = usage.Groups(page["team"]);
        UsedTopic[] all = [.. groups.SelectMany(static each => each.Topics)];
        UsedTopic[] topics = onlyUnused ? Array.FindAll(all, each => usage.IsUnused(each, idle)) : all;
        var list = new NamedList(page, PageSize);
        PageFrame.Begin(html, "Usage", "usage", RefreshSeconds);
        WriteForm(html, page);
        html.Write($"<h2>Teams and prefixes</h2>");
        TableOf(usage, groups, idle).Write(html, "There are no such topics that you may see.", 0, PageSize);
        if (groups.Count > PageSize)
            html.Write($"<p class=\"hint\">These are {PageSize} of {groups.Count} prefixes. Sort by a column, or enter a prefix.</p>");
        html.Write($"<h2>Topics</h2>");
        list.Write(html, TableOf(usage, list.Needed(topics), idle), topics.Length, "topic", "There are none.");
        foreach (string hint in usage.Gaps.Append(UsageText.Undecided(usage, all, idle)).OfType<string>())
            html.Write($"<p class=\"hint\">{hint}</p>");
        PageFrame.End(html);
    }

    /// <summary>Writes the filter as it was typed.</summary>
    public static void WriteForm(Html html, PageRequest page)
    {
        string days = page["days"] is { Length: > 0 } typed ? typed : $"{ClusterUsage.UsualIdleTime.Days}";
        html.Write(
            $"""
            <form action="usage"><label>Team or prefix <input name="team" value="{page["team"]}" size="20"></label>
            <label>Unused after days <input name="days" value="{days}" inputmode="numeric"
            size="4"{html.ValidityOf("days")}>{html.MistakeIn("days")}</label>
            <label>Topics <select name="unused"><option value="">all</option>
            <option value="1"{new Flag("selected", page["unused"].Length > 0)}>unused</option></select></label><button>Show</button></form>
            """
        );
    }

    private static Table TableOf(ClusterUsage usage, IReadOnlyList<UsageGroup> groups, TimeSpan idle)
    {
        var table = new Table(
            new("Prefix", "prefix"),
            new("Team", "team"),
            new("Topics", "topics", true),
            new("Unused", "unused", true),
            new("Partitions", "partitions", true),
            new("Disk usage", "bytes", true),
            new("Tier", "tier", true),
            new("In/s", "in", true),
            new("Out/s", "out", true),
            new("Policy: partitions", "policyPartitions"),
            new("Policy: bytes", "policyBytes")
        );
        foreach (UsageGroup group in groups)
            table.Add(
                new Cell(group.Prefix) { Link = $"usage?team={Uri.EscapeDataString(group.Prefix)}" },
                Cell.Of(group.Team),
                Cell.Count(group.Topics.Count),
                Cell.Count(group.Topics.Count(each => usage.IsUnused(each, idle))),
                Cell.Count(group.Partitions),
                Cell.Bytes(group.DiskBytes),
                Cell.Bytes(group.TierBytes),
                Cell.Bytes(group.InPerSecond),
                Cell.Bytes(group.OutPerSecond),
                Cell.Of(UsageText.PartitionsOf(group)),
                Cell.Of(UsageText.BytesOf(group))
            );
        return table;
    }

    private static Table TableOf(ClusterUsage usage, IEnumerable<UsedTopic> topics, TimeSpan idle)
    {
        var table = new Table(
            new("Topic", "name"),
            new("Team", "team"),
            new("Partitions", "partitions", true),
            new("Disk usage", "bytes", true),
            new("Tier", "tier", true),
            new("In/s", "in", true),
            new("Out/s", "out", true),
            new("Last write", "written", true),
            new("Last read", "read", true),
            new("State", "state")
        );
        foreach (UsedTopic topic in topics)
            table.Add(
                Cell.Topic(topic.Name),
                Cell.Of(topic.Team),
                Cell.Count(topic.Partitions),
                Cell.Bytes(topic.HasAllSizes ? topic.DiskBytes : null),
                Cell.Bytes(topic.TierBytes),
                Cell.Bytes(topic.InPerSecond),
                Cell.Bytes(topic.OutPerSecond),
                new Cell(UsageText.LastUse(topic, topic.WrittenMs, usage.NowMs), topic.WrittenMs ?? 0),
                new Cell(UsageText.LastUse(topic, topic.ReadMs, usage.NowMs), topic.ReadMs ?? 0),
                usage.IsUnused(topic, idle) ? new Cell("unused") { Tone = Tone.Warning } : Cell.Of(null)
            );
        return table;
    }
}
