using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Operations.Groups;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Lists groups of all kinds, those that are furthest behind first.</summary>
internal static class GroupsPage
{
    /// <summary>The explanation of a time that is missing or incomplete.</summary>
    public const string WhyUnknown =
        "Unknown, or at least: the oldest unread record of a partition was not read. It needs the permission to read the topic "
        + "and an answer within two seconds. The page of the group shows each partition.";

    private const int ShownGroups = 500,
        RefreshSeconds = 10;

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        IClusterAccess cluster = page.Cluster;
        IReadOnlyList<GroupListing> groups = await cluster.Admin.Groups.FindAsync(new GroupFilter(), cluster.Cancellation);
        ILookup<string, GroupLag> lags = (await LagTotals.ReadAsync(cluster, groups)).ToLookup(
            static each => each.Group,
            StringComparer.Ordinal
        );
        (GroupListing Group, long? Lag)[] rows =
        [
            .. groups
                .Select(group => (Group: group, Lag: LagTotals.Sum(lags[group.Id].Select(static each => each.Lag))))
                .OrderByDescending(static row => row.Lag ?? -1)
                .ThenBy(static row => row.Group.Id, StringComparer.Ordinal),
        ];
        Dictionary<string, GroupDelay> delays = GroupDelay.Of(rows.Take(ShownGroups).SelectMany(row => lags[row.Group.Id]));
        PageFrame.Begin(html, "Groups", "groups", RefreshSeconds);
        Write(html, page, rows, delays);
        PageFrame.End(html);
    }

    private static void Write(Html html, PageRequest page, (GroupListing Group, long? Lag)[] rows, Dictionary<string, GroupDelay> delays)
    {
        if (rows.Length == 0)
        {
            html.Write($"<p class=\"empty\">There are no groups. A consumer with a group.id makes one.</p>");
            return;
        }

        html.Write(
            $"""
            <div class="scroll" tabindex="0"><table><thead><tr><th scope="col">Group</th><th scope="col" class="number">Behind by</th>
            <th scope="col" class="number">Records behind</th><th scope="col">Trend</th><th scope="col">State</th><th scope="col">Kind</th></tr></thead><tbody>
            """
        );
        foreach ((GroupListing group, long? lag) in rows.Take(ShownGroups))
        {
            string time = lag > 0 ? TextOf(delays[group.Id]) : Numbers.Duration(lag is null ? null : 0);
            html.Write(
                $"""
                <tr><td><a href="group?id={Uri.EscapeDataString(group.Id)}">{group.Id}</a></td><td class="number">{time}</td>
                <td class="number">{Numbers.Of(lag)}</td><td>
                """
            );
            Sparkline.Write(html, page.Trends.LagsOf(group.Id), $"Records behind since this console was opened, now {Numbers.Of(lag)}");
            html.Write($"</td><td>{group.State}</td><td>{group.Type}</td></tr>");
        }

        html.Write($"</tbody></table></div><p class=\"hint\">Behind by: the time since the oldest unread record was written.</p>");
        if (delays.Values.Any(static delay => !delay.IsComplete))
            html.Write($"<p class=\"hint\">{WhyUnknown}</p>");
        if (rows.Length > ShownGroups)
            html.Write($"<p class=\"hint\">and {rows.Length - ShownGroups} more, which are less behind</p>");
    }

    private static string TextOf(GroupDelay delay) =>
        delay.Seconds is null ? "unknown"
        : delay.IsComplete ? Numbers.Duration(delay.Seconds)
        : $"at least {Numbers.Duration(delay.Seconds)}";
}
