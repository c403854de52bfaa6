using Moldau.Mirroring;
using Moldau.Operations.Formats;
using Moldau.Operations.Mirrors;
using Moldau.Protocol;
using Moldau.Web.Actions;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Lists the mirrors, and shows one of them.</summary>
internal static class MirrorsPage
{
    private const int PageSize = 100,
        LinesMax = 50,
        RefreshSeconds = 10;

    /// <summary>Writes the list.</summary>
    public static async Task WriteListAsync(PageRequest page, Html html)
    {
        var rows = new Table(
            new("Mirror", "name"),
            new("Source", "source"),
            new("State", "state"),
            new("Topics", "topics", true),
            new("Lag", "lag", true),
            new("Lag (time)", "time", true),
            new("Problems", "problems", true)
        );
        foreach (MirrorStatus mirror in await ListAsync(page))
        {
            var lag = MirrorLag.Of(MirrorFacts.Copies(mirror));
            rows.Add(
                new Cell(mirror.Definition.Name) { Link = AddressOf(mirror.Definition.Name) },
                new Cell(mirror.Definition.From) { IsLong = true },
                StateOf(MirrorFacts.StateOf(mirror)),
                Cell.Count(mirror.Topics.Count + mirror.HiddenTopics),
                Cell.Count(lag.Records),
                Cell.Seconds((long?)lag.Seconds),
                Cell.Count(MirrorFacts.Problems(mirror).Count)
            );
        }

        PageFrame.Begin(html, "Mirrors", "mirrors", RefreshSeconds);
        rows.Write(html, "There are none.");
        html.Write(
            $"<p class=\"hint\"><code>moldau mirror create NAME --from HOST:PORT --topics PATTERN</code> mirrors another cluster.</p>"
        );
        PageFrame.End(html);
    }

    /// <summary>Writes the details of a mirror.</summary>
    public static async Task WriteDetailsAsync(PageRequest page, Html html)
    {
        string name = page.Required("name");
        MirrorStatus mirror = (await ListAsync(page)).FirstOrDefault(each => each.Definition.Name == name)
            ?? throw new PageException(404, $"There is no mirror '{name}'.");
        var lag = MirrorLag.Of(MirrorFacts.Copies(mirror));
        PageFrame.Begin(html, $"Mirror {name}", "mirrors", RefreshSeconds, bar => WriteActions(bar, mirror));
        Figure.Write(
            html,
            new Figure("State", StateOf(MirrorFacts.StateOf(mirror))),
            new("Lag", Cell.Seconds((long?)lag.Seconds), lag.Records is { } records ? Numbers.Of(records, "record") : ""),
            new("Last complete", Cell.Seconds(mirror.IsEnded ? null : mirror.Point?.AgeMs / 1000), "with offsets and schemas")
        );
        foreach ((string title, string text) in MirrorFacts.Problems(mirror).Take(LinesMax))
            html.Write($"<p class=\"warning\"><b>{title}:</b> {text}</p>");
        if (MirrorFacts.Stops(mirror.Topics).Any())
            html.Write($"<p class=\"hint\"><code>{MirrorFacts.Continuing(mirror).ToString()}</code> shows how to go on, and asks.</p>");
        html.Write($"<dl>");
        foreach ((string title, string text) in MirrorFacts.Of(mirror).Where(static fact => fact.Title is not ("State" or "Lag")))
            html.Write($"<dt>{title}</dt><dd>{text}</dd>");
        (string Title, string Text)[] missing = [.. MirrorFacts.Omissions(mirror)];
        foreach ((string title, string text) in missing.Take(LinesMax))
            html.Write($"<dt>{title}</dt><dd>{text}</dd>");
        if (missing.Length > LinesMax)
            html.Write($"<dt>And</dt><dd>{missing.Length - LinesMax} more, which <code>moldau mirror status NAME --all</code> lists</dd>");
        html.Write($"</dl><h2>Topics</h2>");
        new NamedList(page, PageSize).Write(html, RowsOf(mirror), mirror.Topics.Count, "topic", "It has no topics yet.");
        PageFrame.End(html);
    }

    /// <summary>Returns the address of the page of a mirror.</summary>
    public static string AddressOf(string mirror) => $"mirror?name={Uri.EscapeDataString(mirror)}";

    private static async Task<IReadOnlyList<MirrorStatus>> ListAsync(PageRequest page)
    {
        try
        {
            return await new MirrorAdmin(page.Cluster.Client).ListAsync(page.Cluster.Cancellation);
        }
        catch (MirrorException refusal) when (refusal.Code == ErrorCode.UnsupportedVersion)
        {
            // Apache Kafka.
            return [];
        }
    }

    private static void WriteActions(ActionBar bar, MirrorStatus mirror)
    {
        if (!mirror.IsEnded)
            bar.Open(mirror.IsPaused ? MirrorActions.Resume : MirrorActions.Pause, ("name", mirror.Definition.Name));
    }

    private static Table RowsOf(MirrorStatus mirror)
    {
        var rows = new Table(
            new("Topic", "topic"),
            new("State", "state"),
            new("Partitions", "partitions", true),
            new("Lag", "lag", true),
            new("Lag (time)", "time", true)
        );
        foreach (TopicStatus topic in MirrorFacts.Ranked(mirror.Topics))
        {
            var lag = MirrorLag.Of([topic]);
            rows.Add(
                Cell.Topic(topic.Name),
                StateOf(MirrorFacts.Word(topic.State)),
                Cell.Count(topic.Partitions.Count),
                Cell.Count(lag.Records),
                Cell.Seconds((long?)lag.Seconds)
            );
        }

        return rows;
    }

    private static Cell StateOf(string state) =>
        new(state)
        {
            Tone = state switch
            {
                "copying" => Tone.Good,
                "stopped" or "failing" or "lost" => Tone.Bad,
                "paused" or "ending" => Tone.Warning,
                _ => Tone.Plain,
            },
        };
}
