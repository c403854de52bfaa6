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

    /// <summary>Returns the address of the first form with a path, which has its subjects.</summary>
    public static string FormAt(string page, string path)
    {
        Match form = Regex.Match(page, $"method=\"post\" action=\"({Regex.Escape(path)}(?:\\?[^\"]*)?)\"");
        Assert.True(form.Success, $"there is no form '{path}':\n{page}");
        return WebUtility.HtmlDecode(form.Groups[1].Value);
    }

    /// <summary>Returns the value of the first input with a name.</summary>
    public static string ValueOf(string page, string name) =>
        WebUtility.HtmlDecode(Regex.Match(page, $"<input[^>]* name=\"{Regex.Escape(name)}\"[^>]* value=\"([^\"]*)\"").Groups[1].Value);

    /// <summary>Returns the name of the field that is marked as invalid, and the cause that is tied to it; empty texts if there is none.</summary>
    public static (string Field, string Message) Mistake(string page)
    {
        Match found = Problem().Match(page);
        return (found.Groups["field"].Value, Of(found.Groups["cause"].Value));
    }

    /// <summary>Returns what the form has done that has led to a page; empty if none has.</summary>
    public static string Outcome(string page) => Of(OutcomeBlock().Match(page).Value);

    [GeneratedRegex(
        "name=\"(?<field>[^\"]+)\"[^<>]* aria-invalid=\"true\" aria-describedby=\"(?<id>[^\"]+)\""
            + "(?:(?!<label).)*?<span class=\"problem\" id=\"\\k<id>\"[^>]*>(?<cause>.*?)</span>",
        RegexOptions.Singleline
    )]
    private static partial Regex Problem();

    [GeneratedRegex("<div id=\"outcome\".*?</div>", RegexOptions.Singleline)]
    private static partial Regex OutcomeBlock();

    [GeneratedRegex("<[^>]*>")]
    private static partial Regex Tag();

    [GeneratedRegex("<tr.*?</tr>", RegexOptions.Singleline)]
    private static partial Regex Row();

    [GeneratedRegex("<td.*?</td>", RegexOptions.Singleline)]
    private static partial Regex Cell();
}
