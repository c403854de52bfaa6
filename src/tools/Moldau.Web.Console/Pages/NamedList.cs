using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>
/// Represents the fields that narrow a long list of things with names: <c>q</c> is a part of a name or a pattern, and <c>page</c> counts
/// from 1.
/// </summary>
internal sealed class NamedList(PageRequest page, int pageSize)
{
    private readonly int number = Math.Clamp(page.Number("page") ?? 1, 1, int.MaxValue / pageSize);
    private Mistake? mistake;

    /// <summary>Gets the text for which the list is filtered; empty if it is not.</summary>
    public string Wanted => page["q"];

    /// <summary>Gets whether the list includes what <see cref="InternalNames"/> has.</summary>
    public bool ShowsInternal => page["internal"].Length > 0;

    private int Skipped => (number - 1) * pageSize;

    // The items are in the order of their names, so that another order needs the values of all.
    private bool IsSorted => page[Table.Order].Length > 0;

    /// <summary>Returns the items whose names are wanted; none for an invalid pattern, which <see cref="WriteField"/> explains.</summary>
    public T[] Select<T>(IEnumerable<T> items, Func<T, string> nameOf)
    {
        if (!NamePatterns.IsPattern(Wanted))
            return [.. items.Where(item => nameOf(item).Contains(Wanted, StringComparison.OrdinalIgnoreCase))];
        try
        {
            return [.. NamePatterns.Filter(items, nameOf, [Wanted])];
        }
        catch (UsageException e)
        {
            mistake = new Mistake("q", e.Message);
            return [];
        }
    }

    /// <summary>Returns the items for which the table needs rows: those of the page, or all if it is sorted.</summary>
    public IEnumerable<T> Needed<T>(T[] items) => IsSorted ? items : items.Skip(Skipped).Take(pageSize);

    /// <summary>Writes the field for a form, after <see cref="Select"/>.</summary>
    public void WriteField(Html html, string label, string example) =>
        html.Write(
            $"<label>{label} <input name=\"q\" value=\"{Wanted}\" size=\"26\" placeholder=\"part of a name, or {example}\""
                + $"{new Validity(mistake)}>{mistake}</label>"
        );

    /// <summary>Writes the field for <see cref="ShowsInternal"/>.</summary>
    public void WriteInternalField(Html html) =>
        html.Write(
            $"""
            <label>Internal <select name="internal"><option value="">hidden</option>
            <option value="1"{new Flag("selected", ShowsInternal)}>shown</option></select></label>
            """
        );

    /// <summary>Writes the page of a table, the number of all items, and links to the other pages.</summary>
    /// <param name="html">The page.</param>
    /// <param name="table">The rows of all items, or of those that are <see cref="Needed"/>.</param>
    /// <param name="count">The number of all items.</param>
    /// <param name="name">What they are, in the singular.</param>
    /// <param name="empty">What to say if there are none, and none was filtered out.</param>
    /// <param name="isPartial">Whether items are missing because their broker does not answer.</param>
    public void Write(Html html, Table table, int count, string name, string empty, bool isPartial = false)
    {
        string none = Wanted.Length > 0 || count > 0 ? $"There are no such {name}s." : empty;
        table.Write(
            html,
            isPartial ? $"No {name} was found, but the list is incomplete." : none,
            table.Count == count ? Skipped : 0,
            pageSize
        );
        if (count == 0)
            return;
        html.Write($"<p class=\"hint\">{Numbers.Of(count, name)}");
        if (number > 1)
            html.Write($" · <a href=\"{html.Query?.With(("page", $"{number - 1}"))}\">previous page</a>");
        if (Skipped + pageSize < count)
            html.Write($" · <a href=\"{html.Query?.With(("page", $"{number + 1}"))}\">next page</a>");
        html.Write($"</p>");
    }
}
