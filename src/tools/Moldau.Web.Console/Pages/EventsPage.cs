using Moldau.Insight;
using Moldau.Operations.Formats;
using Moldau.Operations.Insight;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Lists what has happened to groups, topics, transactions and clients, the newest first.</summary>
internal static class EventsPage
{
    private const int PageSize = 100,
        RefreshSeconds = 5;

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        ClusterInsight insight = await InsightReader.ReadAsync(page.Cluster, InsightParts.Events, page.Cluster.Timeout);
        PageFrame.Begin(html, "Events", "events", RefreshSeconds);
        html.WriteGaps(SilenceNotice.OtherGapsOf(page, insight));
        if (insight.IsAvailable)
            WriteList(page, html, insight.Events);
        PageFrame.End(html);
    }

    private static void WriteList(PageRequest page, Html html, IReadOnlyList<ClusterEvent> all)
    {
        var list = new NamedList(page, PageSize);
        string kind = page["kind"];
        bool isForWarnings = page["warnings"].Length > 0;
        HashSet<ClusterEvent> named =
        [
            .. list.Select(all, static each => each.Subject),
            .. list.Select(all, static each => each.Text(EventField.Client) ?? each.Subject),
        ];
        ClusterEvent[] events =
        [
            .. all.Reverse()
                .Where(each => named.Contains(each) && (kind.Length == 0 || each.Kind == kind) && (each.IsWarning || !isForWarnings)),
        ];
        html.Write($"<form action=\"events\">");
        list.WriteField(html, "Group, topic, transaction, client or user", "pay-*");
        html.Write($"<label>Kind <select name=\"kind\"><option value=\"\">any</option>");
        // Brokers of a later release may know further kinds.
        foreach (
            string name in EventCatalog
                .All.Select(static each => each.Name)
                .Union(all.Select(static each => each.Kind))
                .Order(StringComparer.Ordinal)
        )
            html.Write($"<option{new Flag("selected", name == kind)}>{name}</option>");
        html.Write(
            $"""
            </select></label><label>Show <select name="warnings"><option value="">all</option>
            <option value="1"{new Flag("selected", isForWarnings)}>only warnings</option></select></label><button>Show</button></form>
            """
        );
        list.Write(html, TableOf(events), events.Length, "event", "There are no such events.");
        html.Write(
            $"<p class=\"hint\">Each broker keeps its latest events in memory, since its start. Of repeats, the last one is shown.</p>"
        );
    }

    /// <summary>Returns a table of events.</summary>
    public static Table TableOf(ClusterEvent[] events)
    {
        var table = new Table(
            new("Time (UTC)", "time"),
            new("Kind", "kind"),
            new("About", "subject"),
            new("Count", "count", true),
            new("Broker", "node", true),
            new("Event", "")
        );
        foreach (ClusterEvent each in events)
        {
            table.Add(
                Cell.Of(Numbers.Time(each.LastMs)),
                Cell.Of(each.Kind) with
                {
                    Tone = each.IsWarning ? Tone.Warning : Tone.Plain,
                },
                SubjectOf(each),
                Cell.Count(each.Count),
                Cell.Broker(each.Node),
                Cell.Of(each.Message) with
                {
                    IsLong = true,
                }
            );
        }

        return table;
    }

    private static Cell SubjectOf(ClusterEvent each) =>
        each.SubjectType switch
        {
            SubjectTypes.Group => Cell.Group(each.Subject),
            SubjectTypes.Topic => Cell.Topic(each.Subject),
            SubjectTypes.Client => Cell.Client(each.Subject),
            SubjectTypes.Transaction => new Cell(each.Subject) { Link = $"transactions?q={Uri.EscapeDataString(each.Subject)}" },
            _ => Cell.Of(each.Subject),
        };
}
