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

    /// <summary>Writes the fields of a form that changes one of these settings.</summary>
    public static void WriteFields(Html html, IEnumerable<ConfigEntry> settings)
    {
        html.Write($"<label>Config <input name=\"setting\" required list=\"settings\" size=\"34\"></label><datalist id=\"settings\">");
        foreach (ConfigEntry each in settings.Where(static each => !each.IsReadOnly))
            html.Write($"<option value=\"{each.Name}\">{each.Value}</option>");
        html.Write($"</datalist><label>Value <input name=\"value\" placeholder=\"the default\"></label>");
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
