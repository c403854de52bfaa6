using Moldau.Operations.DeadLetters;
using Moldau.Operations.Formats;
using Moldau.Web.Markup;
using Moldau.Web.Records;

namespace Moldau.Web.Pages;

/// <summary>Says why a record is a dead letter, and where it comes from.</summary>
internal static class DeadLetterNotice
{
    /// <summary>Writes the notice; nothing for a record that is no dead letter.</summary>
    public static void Write(Html html, DeadLetter letter, RedriveState state)
    {
        if (letter.Origin is { } origin)
            WriteFailure(html, letter, origin);
        if (letter.Incompleteness is { } refusal)
            html.Write($"<p class=\"bad\">{refusal}</p>");
        if (state.SentAtMs is { } sentAtMs)
            html.Write($"<p>It was sent back at {Numbers.Time(sentAtMs)}.</p>");
        if (state.Obstacle is { } obstacle)
            html.WriteGaps([$"It is unknown whether it was sent back: {obstacle}"]);
    }

    private static void WriteFailure(Html html, DeadLetter letter, string origin)
    {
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
