using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Lists groups of all kinds, those that are furthest behind first.</summary>
internal static class GroupsPage
{
    /// <summary>The explanation of a time that is missing or incomplete.</summary>
    public const string WhyUnknown =
        "Unknown, or at least: the oldest uncommitted record of a partition was not read. It needs the permission to read the topic "
        + "and an answer within two seconds. The page of the group shows each partition.";

    /// <summary>The explanation of a lag with an upper bound.</summary>
    public const string WhyRange =
        "Up to, or a range: members have partitions without a committed offset, so it is unknown how many records they have read there.";

    private const int PageSize = 500,
        RefreshSeconds = 10;

    private static readonly (string Name, Func<string, bool> Matches)[] States =
    [
        ("any", static _ => true),
        ("stable", static state => state == "Stable"),
        ("rebalancing", static state => state is not ("Stable" or "Empty" or "Dead")),
        ("empty", static state => state == "Empty"),
    ];

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        var list = new NamedList(page, PageSize);
        (string state, Func<string, bool> matches) = States.FirstOrDefault(each => each.Name == page["state"], States[0]);
        GroupTable groups = await GroupTable.ReadAsync(page.Cluster, all =>
            list.Select(
                all.Where(group => matches(group.State) && (list.ShowsInternal || !InternalNames.HasGroup(group.Id))),
                static group => group.Id
            )
        );
        PageFrame.Begin(html, "Groups", "groups", RefreshSeconds);
        html.Write($"<form action=\"groups\">");
        list.WriteField(html, "Name", "billing-*");
        html.Write($"<label>State <select name=\"state\">");
        foreach ((string name, _) in States)
            html.Write($"<option{new Flag("selected", name == state)}>{name}</option>");
        html.Write($"</select></label>");
        list.WriteInternalField(html);
        html.Write($"<button>Show</button></form>");
        groups.WriteGaps(html);
        string empty =
            state == States[0].Name
                ? "There are no groups that you may see. A consumer with a group.id makes one."
                : "There are no such groups that you may see.";
        list.Write(html, groups.ToTable(page.Trends), groups.Count, "group", empty, groups.IsPartial);
        if (groups.Count > 0)
            html.Write($"<p class=\"hint\">Consumer lag is shown in records, and as the age of the oldest uncommitted record.</p>");
        groups.WriteWhyUnknown(html);
        PageFrame.End(html);
    }
}
