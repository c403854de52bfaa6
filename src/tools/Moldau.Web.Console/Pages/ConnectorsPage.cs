using Moldau.Operations.Connectors;
using Moldau.Web.Markup;
using Moldau.Web.Visitors;

namespace Moldau.Web.Pages;

/// <summary>Lists the connectors of a Connect cluster. Their configurations stay with the worker.</summary>
internal static class ConnectorsPage
{
    /// <summary>How often the pages of connectors are read again.</summary>
    public const int RefreshSeconds = 5;

    private const int PageSize = 100;

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        if (page.Connect is null)
        {
            WriteWithoutWorker(html);
            return;
        }

        var list = new NamedList(page, PageSize);
        ConnectorStatus[] connectors = list.Select(await ConnectorAccess.ListAsync(page), static each => each.Name),
            needed = [.. list.Needed(connectors)];
        GroupTable? groups = await Html.OrNullAsync(ReadGroupsAsync(page, needed));
        Table rows = new(
            new("Connector", "name"),
            new("Class", "class"),
            new("State", "state"),
            new("Tasks running", "tasks", true),
            new("Lag (records)", "lag", true),
            new("Cause", "cause")
        );
        foreach (ConnectorStatus connector in needed)
        {
            JobStatus worst = WorstOf(connector);
            rows.Add(
                new Cell(connector.Name) { Link = ConnectorPage.AddressOf(connector.Name) },
                Cell.Of(connector.Class.Split('.')[^1]),
                StateOf(worst),
                RunningOf(connector),
                LagOf(connector, groups),
                Cell.Of(worst.Cause) with
                {
                    IsLong = true,
                }
            );
        }

        PageFrame.Begin(html, "Connectors", "connectors", RefreshSeconds);
        html.Write($"<form action=\"connectors\">");
        list.WriteField(html, "Name", "shop-*");
        html.Write($"<button>Show</button></form>");
        groups?.WriteGaps(html);
        list.Write(html, rows, connectors.Length, "connector", "There are none.");
        PageFrame.End(html);
    }

    /// <summary>Reads the consumer groups of sinks.</summary>
    public static Task<GroupTable> ReadGroupsAsync(PageRequest page, IEnumerable<ConnectorStatus> connectors)
    {
        HashSet<string> wanted = [.. connectors.Select(static each => each.Group).OfType<string>()];
        return GroupTable.ReadAsync(page.Cluster, all => [.. all.Where(group => wanted.Contains(group.Id))]);
    }

    /// <summary>Returns the job that needs attention most, or the connector's own instance.</summary>
    public static JobStatus WorstOf(ConnectorStatus connector) =>
        connector.Jobs.MaxBy(static job => (job.State == "FAILED", StateOf(job).Tone))!;

    /// <summary>Returns the state of a job. One that runs is not good while it retries, skips or misses records, or lacks changes of a table.</summary>
    public static Cell StateOf(JobStatus job) =>
        job.State switch
        {
            "FAILED" => new Cell("failed") { Tone = Tone.Bad },
            "STOPPED" => new Cell("stopped"),
            not "RUNNING" => new Cell(job.State.ToLowerInvariant()) { Tone = Tone.Warning },
            _ when job.Gauges.GetValueOrDefault("incomplete_tables") > 0 => new Cell("tables incomplete") { Tone = Tone.Bad },
            _ when job.Gauges.GetValueOrDefault("skipping_all_seconds") > 0 => new Cell("skipping all records") { Tone = Tone.Bad },
            _ when job.Gauges.GetValueOrDefault("missed_records") > 0 => new Cell("running, has missed") { Tone = Tone.Bad },
            _ when job.Cause.Length > 0 => new Cell("retrying") { Tone = Tone.Warning },
            _ when job.Gauges.GetValueOrDefault("skipped_records") > 0 => new Cell("running, has skipped") { Tone = Tone.Warning },
            _ => new Cell("running") { Tone = Tone.Good },
        };

    /// <summary>Returns how many tasks run.</summary>
    public static Cell RunningOf(ConnectorStatus connector)
    {
        int running = connector.Tasks.Count(static task => task.State == "RUNNING");
        return new Cell($"{running} of {connector.Tasks.Count}", running);
    }

    /// <summary>Returns the consumer lag of a sink.</summary>
    public static Cell LagOf(ConnectorStatus connector, GroupTable? groups) =>
        connector.Group is { } group && groups is not null ? groups.LagOf(group) : Cell.Count(null);

    private static void WriteWithoutWorker(Html html)
    {
        PageFrame.Begin(html, "Connectors", "connectors");
        html.Write($"<p class=\"empty\">{ConnectorAccess.WhyNone}</p><p class=\"hint\">");
        html.WriteWithCode(
            "`moldau console --connect URL` shows the connectors of a worker, and so does a node with `moldau.console.connect.url`."
        );
        html.Write($"</p>");
        PageFrame.End(html);
    }
}
