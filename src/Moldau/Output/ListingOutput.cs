using Moldau.Operations.Formats;
using Moldau.Security.Sasl;
using Spectre.Console;

namespace Moldau.Output;

/// <summary>
/// Writes a <see cref="Listing"/> as a table to a terminal, as tab-separated lines without a header to a pipe or file, or as a JSON array
/// with <c>--json</c>. Cells have names that clients have chosen: their control characters must not reach a terminal.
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

    /// <summary>Writes the rows, or a sentence to standard error in place of an empty table. JSON has an empty array.</summary>
    public static void Write(this Listing listing, bool json, string ifEmpty)
    {
        if (listing.Count == 0 && !json)
            Console.Error.WriteLine(ifEmpty);
        else
            listing.Write(json);
    }

    /// <summary>Writes the rows as a table or as tab-separated lines. Tabs and line breaks in cells, as in records, are kept.</summary>
    public static void WriteText(this Listing listing) => WriteCells(listing, Terminal.Printable);

    /// <summary>Writes rows whose cells are names, which cannot forge a row or column with a line break or tab.</summary>
    public static void WriteNames(this Listing listing) => WriteCells(listing, static cell => SafeText.OneLine(cell));

    private static void WriteCells(Listing listing, Func<string, string> clean)
    {
        if (Console.IsOutputRedirected)
            WriteLines(listing, clean);
        else
            WriteTable(listing, clean);
    }

    private static void WriteLines(Listing listing, Func<string, string> clean)
    {
        foreach (string[] row in listing.Texts)
            Console.Out.WriteLine(string.Join('\t', row.Select(clean)));
    }

    private static void WriteTable(Listing listing, Func<string, string> clean)
    {
        var table = new Table { Border = TableBorder.Rounded };
        foreach (Column column in listing.Columns)
        {
            var shown = new TableColumn(new Text(column.Title, new Style(decoration: Decoration.Bold)));
            table.AddColumn(column.IsNumber ? shown.RightAligned() : shown);
        }

        foreach (string[] row in listing.Texts)
            table.AddRow([.. row.Select(cell => new Text(clean(cell)))]);
        AnsiConsole.Write(table);
    }
}
