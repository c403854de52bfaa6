using System.Globalization;
using Moldau.Operations.Formats;

namespace Moldau.Web.Markup;

/// <summary>Writes the tables that the command line prints, too.</summary>
internal static class HtmlTable
{
    /// <summary>Writes a table, or a sentence if it has no rows.</summary>
    /// <param name="html">The page.</param>
    /// <param name="listing">The rows.</param>
    /// <param name="empty">What to say if there are none.</param>
    /// <param name="link">Returns the address behind the first cell; null: it has none.</param>
    public static void Write(Html html, Listing listing, string empty, Func<string, string>? link = null)
    {
        var table = new Table([.. listing.Columns]);
        foreach (string[] row in listing.Texts)
        {
            Cell[] cells = [.. row.Select((text, index) => CellOf(listing.Columns[index], text))];
            cells[0] = cells[0] with { Link = link?.Invoke(row[0]) };
            table.Add(cells);
        }

        table.Write(html, empty);
    }

    private static Cell CellOf(Column column, string text)
    {
        if (!column.IsNumber || !double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double number))
        {
            return Cell.Of(text == "-" ? null : text) with
            {
                Tone = column.Name is "state" or "health" ? ToneOf(text) : Tone.Plain,
                IsLong = column.Name is "reason" or "file",
            };
        }

        return column.Name switch
        {
            "id" or "node" or "partition" or "leader" or "before" or "after" or "firstOffset" or "lastOffset" => new Cell(text, number),
            var name when name.StartsWith("bytes", StringComparison.Ordinal) => Cell.Bytes((long)number),
            _ => Cell.Fraction(number),
        };
    }

    private static Tone ToneOf(string state) =>
        state switch
        {
            "up" or "repaired" => Tone.Good,
            "down" or "offline" or "under-min-isr" or "lost" => Tone.Bad,
            _ => Tone.Warning,
        };
}
