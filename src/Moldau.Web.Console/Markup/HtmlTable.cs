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
        if (listing.Count == 0)
        {
            html.Write($"<p class=\"empty\">{empty}</p>");
            return;
        }

        html.Write($"<div class=\"scroll\" tabindex=\"0\"><table><thead><tr>");
        foreach (Column column in listing.Columns)
            html.Write($"<th scope=\"col\" class=\"{Class(column)}\">{column.Title}</th>");
        html.Write($"</tr></thead><tbody>");
        foreach (string[] row in listing.Texts)
        {
            html.Write($"<tr>");
            for (int i = 0; i < row.Length; i++)
            {
                html.Write($"<td class=\"{Class(listing.Columns[i])}\">");
                if (i == 0 && link is not null)
                    html.Write($"<a href=\"{link(row[0])}\">{row[0]}</a>");
                else
                    html.Write($"{Shown(listing.Columns[i], row[i])}");
                html.Write($"</td>");
            }

            html.Write($"</tr>");
        }

        html.Write($"</tbody></table></div>");
    }

    private static string Shown(Column column, string text) =>
        column.Name == "bytes" && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long bytes)
            ? ByteSize.Text(bytes)
            : text;

    private static string Class(Column column) => column.IsNumber ? "number" : "text";
}
