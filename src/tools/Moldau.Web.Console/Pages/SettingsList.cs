using System.Text.RegularExpressions;
using Moldau.Client.Admin;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Lists settings with their values and explanations.</summary>
internal static partial class SettingsList
{
    /// <summary>Writes the list, or a sentence if there are no settings.</summary>
    public static void Write(Html html, IReadOnlyCollection<ConfigEntry> settings, string empty)
    {
        if (settings.Count == 0)
        {
            html.Write($"<p class=\"empty\">{empty}</p>");
            return;
        }

        html.Write($"<dl class=\"settings\">");
        foreach (ConfigEntry each in settings)
        {
            html.Write($"<dt>{each.Name}</dt><dd>{(each.IsSensitive ? "hidden" : each.Value)}</dd>");
            if (each.Documentation is { Length: > 0 } text)
                WriteExplanation(html, text);
        }

        html.Write($"</dl>");
    }

    /// <summary>Writes the explanation of a setting. Moldau marks code with backticks; Apache Kafka uses HTML, which is removed.</summary>
    public static void WriteExplanation(Html html, string text)
    {
        string plain = Tag()
            .Replace(text, static tag => tag.Groups["code"].Success ? "`"
                : tag.Groups["block"].Success ? " "
                : "");
        html.Write($"<dd class=\"hint\">");
        html.WriteWithCode(plain);
        html.Write($"</dd>");
    }

    [GeneratedRegex("</?(?:(?<code>code)|(?<block>p|br|ul|li)|a|b|i)(?: [^<>]*)?/?>")]
    private static partial Regex Tag();
}
