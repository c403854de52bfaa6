using Moldau.Client.Admin;
using Moldau.Commands.Connecting;
using Moldau.Commands.Groups;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Lists groups of all kinds, those that are furthest behind first.</summary>
internal static class GroupsPage
{
    // The time costs a read of each partition.
    private const int TimedGroups = 20,
        ShownGroups = 500,
        RefreshSeconds = 10;

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        IClusterAccess cluster = page.Cluster;
        IReadOnlyList<GroupListing> groups = await cluster.Admin.Groups.FindAsync(new GroupFilter(), cluster.Cancellation);
        ILookup<string, long?> lags = (await LagTotals.ReadAsync(cluster, groups)).ToLookup(
            static each => each.Group,
            static each => each.Lag,
            StringComparer.Ordinal
        );
        (GroupListing Group, long? Lag)[] rows =
        [
            .. groups
                .Select(group => (Group: group, Lag: LagTotals.Sum(lags[group.Id])))
                .OrderByDescending(static row => row.Lag ?? -1)
                .ThenBy(static row => row.Group.Id, StringComparer.Ordinal),
        ];
        (string Id, long? Seconds)[] times = await Task.WhenAll(
            rows.Where(static row => row.Lag > 0).Take(TimedGroups).Select(row => BehindAsync(cluster, row.Group.Id))
        );
        PageFrame.Begin(html, "Groups", "groups", RefreshSeconds);
        Write(html, page, rows, times.ToDictionary(static each => each.Id, static each => each.Seconds, StringComparer.Ordinal));
        PageFrame.End(html);
    }

    private static void Write(Html html, PageRequest page, (GroupListing Group, long? Lag)[] rows, Dictionary<string, long?> times)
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
            string time = lag == 0 ? Numbers.Duration(0) : Numbers.Duration(times.GetValueOrDefault(group.Id));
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
        if (rows.Length > ShownGroups)
            html.Write($"<p class=\"hint\">and {rows.Length - ShownGroups} more, which are less behind</p>");
    }

    private static async Task<(string Id, long? Seconds)> BehindAsync(IClusterAccess cluster, string id)
    {
        GroupDescription group = await cluster.Admin.Groups.DescribeAsync(id, cluster.Cancellation);
        IReadOnlyList<CommittedOffset> committed = await GroupPositions.Of(cluster, group).ReadAsync();
        return (id, (await GroupPartition.ReadAsync(cluster, group, committed)).Max(static partition => partition.LagSeconds));
    }
}
