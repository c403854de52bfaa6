using Moldau.Web.Markup;
using Moldau.Web.Records;

namespace Moldau.Web.Pages;

/// <summary>Says why a record is a dead letter, and where it comes from.</summary>
internal static class DeadLetterNotice
{
    /// <summary>Writes the notice.</summary>
    public static void Write(Html html, DeadLetter letter)
    {
        html.Write($"<p class=\"bad\">");
        if (letter.Group is { } group)
            html.Write($"Group <a href=\"group?id={Uri.EscapeDataString(group)}\">{group}</a> could not handle it");
        else
            html.Write($"It could not be handled");
        if (letter.Attempts is { } attempts)
            html.Write($" in {attempts} {(attempts == "1" ? "attempt" : "attempts")}");
        html.Write($"{(letter.Reason is { } reason ? $": {reason}" : ".")}</p><p>It comes from ");
        string topic = Uri.EscapeDataString(letter.Topic);
        if (letter.Place is ({ } partition, { } offset))
            html.Write(
                $"<a href=\"record?topic={topic}&amp;partition={partition}&amp;offset={offset}\">record {offset} of "
                    + $"{letter.Topic}-{partition}</a>.</p>"
            );
        else
            html.Write($"the topic <a href=\"records?topic={topic}\">{letter.Topic}</a>.</p>");
    }
}
