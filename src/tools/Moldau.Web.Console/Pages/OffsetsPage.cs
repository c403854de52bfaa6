using Moldau.Operations.Formats;
using Moldau.Web.Actions;
using Moldau.Web.Forms;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Shows where a group would read after a reset, and asks whether to make it.</summary>
internal static class OffsetsPage
{
    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        ResetPlan plan = await ResetPlan.FindAsync(page);
        PageFrame.Begin(html, $"Reset the offsets of group {Names.Shown(plan.Group)}?", "groups");
        foreach (string warning in plan.Warnings)
            html.Write($"<p class=\"warning\" role=\"alert\">Warning: {warning}.</p>");
        long skipped = plan.Moves.Sum(static each => each.Skipped);
        Figure.Write(
            html,
            PositionOf(page, plan.Position),
            new(
                "Records that are skipped",
                Cell.Count(skipped) with
                {
                    Tone = skipped > 0 ? Tone.Warning : Tone.Plain,
                },
                "at most, by offsets"
            ),
            new("Records that are read again", Cell.Count(plan.Moves.Sum(static each => each.Repeated)), "at most, by offsets")
        );
        var values = new FormValues(("id", plan.Group), ("offsets", GroupActions.Text(plan.Moves)));
        FormMarkup.Write(html, GroupActions.ConfirmReset, values, Cell.Group(plan.Group).Link!);
        TableOf(plan.Moves).Write(html, "");
        PageFrame.End(html);
    }

    private static Figure PositionOf(PageRequest page, OffsetArgument position)
    {
        if (position.Time is not { } time)
            return new Figure("To", Cell.Of(position.Offset is { } offset ? $"offset {offset}" : page["to"]));
        long seconds = (long)(page.Cluster.Time.GetUtcNow() - time).TotalSeconds;
        string age = seconds < 0 ? $"in {Numbers.Duration(-seconds)}" : $"{Numbers.Duration(seconds)} ago";
        return new Figure("To", Cell.Of($"{Numbers.Time(time.ToUnixTimeMilliseconds())} UTC"), age);
    }

    private static Table TableOf(OffsetMove[] moves)
    {
        var table = new Table(
            new("Topic", "topic"),
            new("Partition", "partition", true),
            new("Current offset", "before", true),
            new("New offset", "after", true),
            new("Skipped", "skipped", true),
            new("Read again", "repeated", true)
        );
        foreach (OffsetMove each in moves)
            table.Add(
                Cell.Topic(each.Partition.Topic),
                Cell.Id(each.Partition.Partition),
                Cell.Id(each.Before >= 0 ? each.Before : null),
                Cell.Id(each.After),
                Cell.Count(each.Skipped),
                Cell.Count(each.Repeated)
            );
        return table;
    }
}
