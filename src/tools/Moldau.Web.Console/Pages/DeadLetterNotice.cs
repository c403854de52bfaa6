using Moldau.Operations.DeadLetters;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Says why a record is a dead letter, and where it comes from.</summary>
internal static class DeadLetterNotice
{
    /// <summary>Writes the notice; nothing for a record that names no origin.</summary>
    public static void Write(Html html, DeadLetter letter)
    {
        if (letter.Origin is not { } origin)
            return;
        html.Write($"<p class=\"bad\">");
        if (letter.Group is { } group)
            html.Write($"Group <a href=\"group?id={Uri.EscapeDataString(group)}\">{group}</a> could not handle it");
        else
            html.Write($"It could not be handled");
        if (letter.Attempts is { } attempts)
            html.Write($" in {attempts} {(attempts == 1 ? "attempt" : "attempts")}");
        html.Write($"{(letter.Cause is { } cause ? $": {cause}" : ".")}</p><p>It comes from ");
        string topic = Uri.EscapeDataString(origin);
        if (letter is { Partition: { } partition, Offset: { } offset })
            html.Write(
                $"<a href=\"record?topic={topic}&amp;partition={partition}&amp;offset={offset}\">record {offset} of "
                    + $"{origin}-{partition}</a>.</p>"
            );
        else
            html.Write($"the topic <a href=\"records?topic={topic}\">{origin}</a>.</p>");
    }
}
