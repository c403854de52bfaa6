using Moldau.Client;
using Moldau.Operations.Connectors;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Lists the connectors of a Connect cluster with their tasks. It shows no configuration, and changes nothing.</summary>
internal static class ConnectorsPage
{
    private const int RefreshSeconds = 10;

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        Table rows = new(
            new("Connector", "name"),
            new("Class", "class"),
            new("Part", "part"),
            new("State", "state"),
            new("Worker", "worker"),
            new("Cause", "cause")
        );
        foreach (ConnectorStatus connector in await ListAsync(page))
        {
            // The connector's own instance is only of interest if it has no task, or is in trouble.
            foreach (JobStatus job in connector.Tasks.Count > 0 && connector.Own.Cause.Length == 0 ? connector.Tasks : connector.Jobs)
                rows.Add(
                    new Cell(connector.Name),
                    new Cell(connector.Class.Split('.')[^1]),
                    new Cell(job.Name),
                    StateOf(job),
                    new Cell(job.Worker),
                    new Cell(job.Cause) { IsLong = true }
                );
        }

        PageFrame.Begin(html, "Connectors", "connectors", RefreshSeconds);
        rows.Write(html, page.Connect is null ? "This console knows no Connect cluster." : "There are none.");
        if (page.Connect is null)
            html.Write(
                $"<p class=\"hint\"><code>moldau console --connect URL</code> shows the connectors of a worker, and so does a node with <code>moldau.console.connect.url</code>.</p>"
            );
        else
            html.Write(
                $"<p class=\"hint\"><code>moldau connector describe NAME --connect {page.Connect.Address}</code> shows offsets and configuration.</p>"
            );
        PageFrame.End(html);
    }

    private static async Task<ConnectorStatus[]> ListAsync(PageRequest page)
    {
        try
        {
            return page.Connect is null ? [] : await page.Connect.ListAsync(page.Cluster.Cancellation);
        }
        catch (KafkaException failure)
        {
            throw new PageException(502, failure.Message);
        }
    }

    private static Cell StateOf(JobStatus job) =>
        new(job.State.ToLowerInvariant())
        {
            Tone = job.State switch
            {
                "RUNNING" => Tone.Good,
                "FAILED" => Tone.Bad,
                "STOPPED" => Tone.Plain,
                _ => Tone.Warning,
            },
        };
}
