namespace Moldau.Web.Markup;

/// <summary>Represents a value that a page shows at a glance.</summary>
/// <param name="Title">What it is.</param>
/// <param name="Value">The value.</param>
/// <param name="Note">A few words below it; empty for none.</param>
internal readonly record struct Figure(string Title, Cell Value, string Note = "")
{
    /// <summary>Writes figures as a row of tiles.</summary>
    public static void Write(Html html, params IEnumerable<Figure> figures)
    {
        html.Write($"<div class=\"figures\">");
        foreach ((string title, Cell value, string note) in figures)
        {
            if (value.Tone == Tone.Plain)
                html.Write($"<div>{title} <b>{value.Text}</b>");
            else
                html.Write($"<div>{title} <b class=\"{value.ToneClass}\">{value.Text}</b>");
            html.Write($"<span class=\"empty\">{note}</span></div>\n");
        }

        html.Write($"</div>");
    }
}
