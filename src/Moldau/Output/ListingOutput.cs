using Moldau.Operations.Formats;
using Moldau.Security.Sasl;
using Spectre.Console;

namespace Moldau.Output;

/// <summary>
/// Writes a <see cref="Listing"/> as a table to a terminal, as tab-separated lines without a header to a pipe or file, or as a JSON array
/// with <c>--json</c>. Cells have names that clients have chosen: their control characters must not reach a terminal, or forge a row.
/// </summary>
internal static class ListingOutput
{
    public static void Write(this Listing listing, bool json)
    {
        if (json)
            JsonText.Write(listing.ToJson());
        else
            listing.WriteText();
    }

    /// <summary>Writes the rows as a table or as tab-separated lines.</summary>
    public static void WriteText(this Listing listing)
    {
        if (Console.IsOutputRedirected)
            WriteLines(listing);
        else
            WriteTable(listing);
    }

    private static void WriteLines(Listing listing)
    {
        foreach (string[] row in listing.Texts)
            Console.Out.WriteLine(string.Join('\t', row.Select(static cell => SafeText.OneLine(cell))));
    }

    private static void WriteTable(Listing listing)
    {
        var table = new Table { Border = TableBorder.Rounded };
        foreach (Column column in listing.Columns)
        {
            var shown = new TableColumn(new Text(column.Title, new Style(decoration: Decoration.Bold)));
            table.AddColumn(column.IsNumber ? shown.RightAligned() : shown);
        }

        foreach (string[] row in listing.Texts)
            table.AddRow([.. row.Select(static cell => new Text(KeepingLines(cell)))]);
        AnsiConsole.Write(table);
    }

    private static string KeepingLines(string cell) => string.Join('\n', cell.Split('\n').Select(static line => SafeText.OneLine(line)));
}
