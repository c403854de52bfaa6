using Moldau.Operations.Connectors;
using Moldau.Operations.Diagnosing;
using Moldau.Security;
using Moldau.Web.Actions;
using Moldau.Web.Markup;
using Moldau.Web.Visitors;

namespace Moldau.Web.Pages;

/// <summary>Shows a connector with its tasks, the lag of a sink, and the tables of a source.</summary>
internal static class ConnectorPage
{
    /// <summary>Returns the address of the page of a connector.</summary>
    public static string AddressOf(string name) => $"connector?name={Uri.EscapeDataString(name)}";

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        ConnectorStatus connector = await ConnectorAccess.FindAsync(page, page.Required("name"), AclOperation.Describe);
        Task<GroupTable>? reading = connector.Group is null ? null : ConnectorsPage.ReadGroupsAsync(page, [connector]);
        GroupTable? groups = reading is null ? null : await Html.OrNullAsync(reading);
        PageFrame.Begin(html, $"Connector {connector.Name}", "connectors", ConnectorsPage.RefreshSeconds, bar =>
            WriteActions(bar, connector)
        );
        Figure[] lag = connector.Group is null ? [] : [new("Lag (records)", ConnectorsPage.LagOf(connector, groups))];
        Figure.Write(
            html,
            [
                new("State", ConnectorsPage.StateOf(ConnectorsPage.WorstOf(connector))),
                new("Tasks running", ConnectorsPage.RunningOf(connector)),
                .. lag,
                .. GaugesOf(connector),
                new("Type", Cell.Of(connector.Type), connector.Class.Split('.')[^1]),
            ]
        );
        html.Write($"<h2>Tasks</h2>");
        JobsOf(connector).Write(html, "");
        if (connector.Tables.Any())
        {
            html.Write($"<h2>Tables</h2>");
            TablesOf(connector).Write(html, "");
        }
        if (reading is not null)
        {
            html.Write($"<h2>Consumer group</h2>");
            await html.TryAsync(async () => WriteGroup(html, page, await reading));
        }

        string command = ShellCommand.Of("connector describe", connector.Name).With("--connect", page.Connect!.Address).ToString();
        html.Write($"<p class=\"hint\"><code>{command}</code> shows offsets and configuration.</p>");
        PageFrame.End(html);
    }

    private static void WriteActions(ActionBar bar, ConnectorStatus connector)
    {
        (string, string) subject = ("name", connector.Name);
        bar.Open(connector.Own.State is "PAUSED" or "STOPPED" ? ConnectorActions.Resume : ConnectorActions.Pause, subject);
        bar.Open(ConnectorActions.Restart, subject, ("only-failed", connector.Worst.State == "FAILED" ? "1" : ""));
    }

    // Only Moldau's worker has gauges. Counts add up; of sizes and durations the largest task decides.
    private static IEnumerable<Figure> GaugesOf(ConnectorStatus connector) =>
        from task in connector.Tasks
        from gauge in task.Gauges
        group gauge.Value by gauge.Key into same
        orderby same.Key
        select same.Key.Split('_') switch
        {
            [.. var words, "bytes"] => new Figure(TitleOf(words), Cell.Bytes(same.Max())),
            [.. var words, "seconds"] => new Figure(TitleOf(words), Cell.Seconds(same.Max())),
            [.. var words, "ms"] => new Figure(TitleOf(words), Cell.Seconds(same.Max() / 1000)),
            var words => new Figure(TitleOf(words), Cell.Count(same.Sum())),
        };

    private static string TitleOf(string[] words) =>
        string.Join(' ', words.Select(static word => word == "wal" ? "WAL" : word)) is [var first, .. var rest]
            ? $"{char.ToUpperInvariant(first)}{rest}"
            : "";

    private static Table JobsOf(ConnectorStatus connector)
    {
        Table jobs = new(new("Part", "part"), new("State", "state"), new("Worker", "worker"), new("Cause", "cause"));
        foreach (JobStatus job in connector.Jobs)
            jobs.Add(new Cell(job.Name), ConnectorsPage.StateOf(job), Cell.Of(job.Worker), Cell.Of(job.Cause) with { IsLong = true });
        return jobs;
    }

    private static Table TablesOf(ConnectorStatus connector)
    {
        Table tables = new(new("Table", "table"), new("State", "state"), new("Cause", "cause"));
        foreach ((string name, string state, string cause) in connector.Tables)
        {
            Tone tone = state switch
            {
                TableState.Streaming => Tone.Good,
                TableState.Incomplete => Tone.Bad,
                _ => Tone.Warning,
            };
            tables.Add(new Cell(name), new Cell(state.ToLowerInvariant()) { Tone = tone }, Cell.Of(cause) with { IsLong = true });
        }
        return tables;
    }

    private static void WriteGroup(Html html, PageRequest page, GroupTable groups)
    {
        groups.WriteGaps(html);
        groups
            .ToTable(page.Trends)
            .Write(
                html,
                groups.IsPartial ? "It was not found, but the list is incomplete." : "The sink has no group yet, or you may not see it."
            );
        groups.WriteWhyUnknown(html);
    }
}
