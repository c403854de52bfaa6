using System.Net;
using System.Text.RegularExpressions;

namespace Moldau.Cli.Fixtures.Consoles;

/// <summary>Reads a page as a person does: its text, and the cells of its tables.</summary>
internal static partial class PageText
{
    /// <summary>Returns the text without markup.</summary>
    public static string Of(string page) => WebUtility.HtmlDecode(Tag().Replace(page, ""));

    /// <summary>Returns the texts of the cells in all tables, without their headers.</summary>
    public static string[][] Rows(string page) =>
        [
            .. Row()
                .Matches(page)
                .Select(static row => Cell().Matches(row.Value).Select(static cell => Of(cell.Value)).ToArray())
                .Where(static cells => cells.Length > 0),
        ];

    /// <summary>Returns the first cell of each row.</summary>
    public static string[] Names(string page) => [.. Rows(page).Select(static cells => cells[0])];

    /// <summary>Returns the address of the first link with a text.</summary>
    public static string LinkTo(string page, string text)
    {
        Match link = Regex.Match(page, $"href=\"([^\"]*)\">{Regex.Escape(text)}</a>");
        Assert.True(link.Success, $"there is no link '{text}':\n{page}");
        return WebUtility.HtmlDecode(link.Groups[1].Value);
    }

    [GeneratedRegex("<[^>]*>")]
    private static partial Regex Tag();

    [GeneratedRegex("<tr.*?</tr>", RegexOptions.Singleline)]
    private static partial Regex Row();

    [GeneratedRegex("<td.*?</td>", RegexOptions.Singleline)]
    private static partial Regex Cell();
}
