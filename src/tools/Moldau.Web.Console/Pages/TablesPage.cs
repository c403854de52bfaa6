using Moldau.Operations.Formats;
using Moldau.Operations.Tables;
using Moldau.Tables;
using Moldau.Web.Actions;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>
/// Lists the topics that are written as tables, and shows one of them. The reader needs Read on the two topics of tables.
/// </summary>
internal static class TablesPage
{
    private const int PageSize = 100,
        RefreshSeconds = 10;

    /// <summary>Writes the list.</summary>
    public static async Task WriteListAsync(PageRequest page, Html html)
    {
        var list = new NamedList(page, PageSize);
        IReadOnlyList<TableDescription> all = await new TableAdmin(page.Cluster.Client).ListAsync(page.Cluster.Cancellation);
        TableDescription[] tables = list.Select(all, static table => table.Definition.Name);
        PageFrame.Begin(html, "Tables", "tables", RefreshSeconds);
        html.Write($"<form action=\"tables\">");
        list.WriteField(html, "Table", "orders-*");
        html.Write($"<button>Show</button></form>");
        list.Write(html, RowsOf(tables), tables.Length, "table", "There are none.");
        html.Write(
            $"<p class=\"hint\"><code>moldau table create TOPIC --to DESTINATION</code> writes a topic as an Apache Iceberg table.</p>"
        );
        PageFrame.End(html);
    }

    /// <summary>Writes the details of a table.</summary>
    public static async Task WriteDetailsAsync(PageRequest page, Html html)
    {
        string name = page.Required("name");
        TableDescription table = await FindAsync(page, name);
        TableStatus status = table.Status;
        PageFrame.Begin(html, $"Table {name}", "tables", RefreshSeconds, bar => WriteActions(bar, table));
        html.Write($"<p class=\"links\"><a href=\"{Cell.Topic(table.Definition.Topic).Link}\">Topic</a></p>");
        Figure.Write(
            html,
            new Figure("State", StateOf(status)),
            new("Rows", Cell.Count(status.Rows)),
            new("Error rows", Cell.Count(status.ErrorRows)),
            new("Lag", Cell.Seconds((long)status.Lag.TotalSeconds), Numbers.Of(status.LagRecords, "record"))
        );
        html.Write($"<dl>");
        foreach (
            (string title, string text) in TableFacts
                .Of(table)
                .Concat(TableFacts.Of(table.Definition))
                .Where(static fact => fact.Title is not ("State" or "Rows" or "Lag"))
        )
            html.Write($"<dt>{title}</dt><dd>{text}</dd>");
        html.Write($"</dl><h2>Columns</h2>");
        HtmlTable.Write(html, TableFacts.Of(table.Status.Columns), "No worker has written the table yet.");
        PageFrame.End(html);
    }

    private static void WriteActions(ActionBar bar, TableDescription table)
    {
        (string, string) subject = ("name", table.Definition.Name);
        if (table.Definition.IsPaused || table.Status.State == TableState.Failing)
            bar.Open(TableActions.Resume, subject);
        if (table.Definition.IsPaused)
            return;
        bar.Open(TableActions.Pause, subject);
        bar.Open(TableActions.Retry, subject);
    }

    private static async Task<TableDescription> FindAsync(PageRequest page, string name)
    {
        try
        {
            return await new TableAdmin(page.Cluster.Client).DescribeAsync(name, page.Cluster.Cancellation);
        }
        catch (TableException e) when (e.Failure == TableFailure.NotFound)
        {
            throw new PageException(404, $"There is no table '{name}'.");
        }
    }

    private static Table RowsOf(TableDescription[] tables)
    {
        var rows = new Table(
            new("Table", "name"),
            new("Topic", "topic"),
            new("State", "state"),
            new("Owner", "owner"),
            new("Rows", "rows", true),
            new("Error rows", "errors", true),
            new("Lag", "lag", true),
            new("Lag (time)", "time", true),
            new("Destination", "destination")
        );
        foreach ((TableDefinition table, TableStatus status) in tables)
        {
            rows.Add(
                new Cell(table.Name) { Link = $"table?name={Uri.EscapeDataString(table.Name)}" },
                Cell.Topic(table.Topic),
                StateOf(status),
                new Cell(table.Owner ?? "none"),
                Cell.Count(status.Rows),
                Cell.Count(status.ErrorRows),
                Cell.Count(status.LagRecords),
                Cell.Seconds((long)status.Lag.TotalSeconds),
                new Cell(table.Destination) { IsLong = true }
            );
        }

        return rows;
    }

    private static Cell StateOf(TableStatus status) => new(TableFacts.Word(status.State)) { Tone = ToneOf(status) };

    private static Tone ToneOf(TableStatus status) =>
        status.State switch
        {
            TableState.Running when status.Problem is null => Tone.Good,
            TableState.Failing or TableState.Stalled or TableState.Unattended => Tone.Bad,
            TableState.Paused when status.Problem is not null => Tone.Bad,
            _ => Tone.Warning,
        };
}
