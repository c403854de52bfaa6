using Moldau.Operations.Formats;
using Moldau.Protocol;

namespace Moldau.Web.Markup;

/// <summary>
/// Collects rows and writes them as a table whose headers are links that sort it. The field <c>sort</c> of the address names the column,
/// with a minus sign for the descending order. The server sorts, so that the order holds across the pages of a long list.
/// </summary>
internal sealed class Table(params Column[] columns)
{
    /// <summary>The field of the address that has the order.</summary>
    public const string Order = "sort";

    // With more columns, a phone shows each row as a block.
    private const int NarrowColumnsMax = 3;

    // A longer text wraps, so that it does not push the other columns out of the window. A time has 23 characters.
    private const int UnwrappedLengthMax = 24;

    private readonly List<Cell[]> rows = [];

    /// <summary>Gets the number of rows.</summary>
    public int Count => rows.Count;

    /// <summary>Adds a row.</summary>
    public void Add(params Cell[] cells)
    {
        Invariant.That(cells.Length == columns.Length);
        rows.Add(cells);
    }

    /// <summary>Writes the table, or a sentence if it has no rows.</summary>
    /// <param name="html">The page.</param>
    /// <param name="empty">What to say if there are no rows.</param>
    /// <param name="skip">The number of rows before the first one that is shown.</param>
    /// <param name="take">The maximum number of rows that are shown.</param>
    public void Write(Html html, string empty, int skip = 0, int take = int.MaxValue)
    {
        if (rows.Count <= skip)
        {
            html.Write($"<p class=\"empty\">{empty}</p>");
            return;
        }

        string order = html.Query?[Order] ?? "";
        html.Write(
            $"<div class=\"scroll\" tabindex=\"0\"><table class=\"{(columns.Length > NarrowColumnsMax ? "blocks" : "")}\"><thead><tr>"
        );
        foreach (Column column in columns)
            WriteHeader(html, column, order);
        html.Write($"</tr></thead><tbody>");
        foreach (Cell[] row in Sorted(order).Skip(skip).Take(take))
        {
            html.Write($"<tr>");
            for (int i = 0; i < row.Length; i++)
                WriteCell(html, columns[i], row[i]);
            html.Write($"</tr>");
        }

        html.Write($"</tbody></table></div>");
    }

    // Unknown numbers come last in both orders.
    private IEnumerable<Cell[]> Sorted(string order)
    {
        int index = Array.FindIndex(columns, column => column.Name.Length > 0 && column.Name == order.TrimStart('-'));
        if (index < 0)
            return rows;
        bool isDescending = order.StartsWith('-');
        if (columns[index].IsNumber)
            return rows.OrderBy(row => row[index].Number is null).ThenBy(row => isDescending ? -row[index].Number : row[index].Number);
        return isDescending
            ? rows.OrderByDescending(row => row[index].Text, StringComparer.OrdinalIgnoreCase)
            : rows.OrderBy(row => row[index].Text, StringComparer.OrdinalIgnoreCase);
    }

    // A column without a name cannot be sorted. Of numbers, the first click shows the largest.
    private void WriteHeader(Html html, Column column, string order)
    {
        if (html.Query is not { } query || column.Name.Length == 0 || rows.Count < 2)
        {
            html.Write($"<th scope=\"col\" class=\"{ClassOf(column)}\">{column.Title}</th>");
            return;
        }

        (string state, bool descends) =
            order == column.Name ? ("ascending", true)
            : order == $"-{column.Name}" ? ("descending", false)
            : ("none", column.IsNumber);
        string address = query.With((Order, descends ? $"-{column.Name}" : column.Name), ("page", ""));
        html.Write($"<th scope=\"col\" class=\"{ClassOf(column)}\" aria-sort=\"{state}\"><a href=\"{address}\">{column.Title}</a></th>");
    }

    private static void WriteCell(Html html, Column column, Cell cell)
    {
        bool wraps = cell.IsLong || (!column.IsNumber && cell.Content is null && cell.Text.Length > UnwrappedLengthMax);
        string text = cell.IsLong ? cell.Text : Names.Shown(cell.Text),
            classes = $"{(wraps ? "long" : ClassOf(column))} {(cell.Text == Cell.None ? "none" : cell.ToneClass)}".TrimEnd();
        html.Write($"<td class=\"{classes}\" data-title=\"{column.Title}\">");
        if (cell.Content is { } write)
            write(html);
        else if (cell.Link is { } link)
            html.Write($"<a href=\"{link}\">{text}</a>");
        else
            html.Write($"{text}");
        html.Write($"</td>");
    }

    private static string ClassOf(Column column) => column.IsNumber ? "number" : "text";
}
