using System.Text.RegularExpressions;

namespace Moldau.Web.Markup;

/// <summary>Writes JSON in colours. The text is only split, never parsed: it may be cut off, and every digit stays.</summary>
internal static partial class JsonMarkup
{
    // Browsers flatten elements that are nested some hundred levels deep.
    private const int FoldedLevelsMax = 32;

    /// <summary>Writes a text in which names, strings, numbers and constants differ.</summary>
    public static void Write(Html html, string text)
    {
        int end = 0;
        foreach (Match token in Token().Matches(text))
        {
            string kind = token.Value[0] switch
            {
                '"' => text.AsSpan(token.Index + token.Length).TrimStart() is [':', ..] ? "j-name" : "j-text",
                't' or 'f' or 'n' => "j-word",
                _ => "j-number",
            };
            html.Write($"{text[end..token.Index]}<span class=\"{kind}\">{token.Value}</span>");
            end = token.Index + token.Length;
        }

        html.Write($"{text[end..]}");
    }

    /// <summary>Writes a block in which each object and array can be folded.</summary>
    /// <param name="html">The page.</param>
    /// <param name="indented">Valid JSON in which each of them that is not empty ends the line of its opening bracket.</param>
    public static void WriteFoldable(Html html, string indented)
    {
        html.Write($"<div class=\"json\">");
        int depth = 0;
        foreach (string line in indented.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries))
        {
            bool opens = line is [.., '{' or '['] && depth++ < FoldedLevelsMax,
                closes = line.AsSpan().TrimStart() is ['}' or ']', ..] && --depth < FoldedLevelsMax;
            if (opens)
                html.Write($"<details open><summary class=\"{(line[^1] == '{' ? "object" : "array")}\">");
            else
                html.Write($"<div>");
            Write(html, line);
            if (opens)
                html.Write($"</summary>");
            else if (closes)
                html.Write($"</div></details>");
            else
                html.Write($"</div>");
        }

        html.Write($"</div>");
    }

    // A string that is cut off lacks its last quotation mark.
    [GeneratedRegex(
        """
            "(?>[^"\\]+|\\.)*"?|-?[0-9][0-9.eE+-]*|true|false|null
            """
    )]
    private static partial Regex Token();
}
