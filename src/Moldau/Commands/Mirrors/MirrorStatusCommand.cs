using System.CommandLine;
using Moldau.Mirroring;
using Moldau.Operations.Formats;
using Moldau.Operations.Mirrors;
using Moldau.Output;

namespace Moldau.Commands.Mirrors;

/// <summary><c>moldau mirror list</c> and <c>status</c>.</summary>
internal static class MirrorStatusCommand
{
    private static readonly Option<bool> All = new("--all")
    {
        Description = $"Show all topics and findings. Default: the {MirrorOutput.Shown} topics with the most lag.",
    };

    private static readonly Option<bool> Partitions = new("--partitions") { Description = "Show the offsets of each partition." };

    public static Command List() =>
        Session
            .SetAction(new Command("list", "List the mirrors with their state and lag."), ListAsync)
            .WithExamples("moldau mirror list", "moldau mirror list --json");

    public static Command Status() =>
        Session
            .SetAction(
                new Command("status", "Show a mirror's lag, stops, gaps and what is not copied. Exits with 1 if it needs attention.")
                {
                    MirrorCommand.Name,
                    MirrorCommand.Topics,
                    Partitions,
                    All,
                },
                StatusAsync
            )
            .WithExamples("moldau mirror status prod", "moldau mirror status prod --topics orders --partitions");

    private static async Task<int> ListAsync(Session session)
    {
        var listing = new Listing(
            new("Mirror", "name"),
            new("Source", "from"),
            new("State", "state"),
            new("Topics", "topics", true),
            new("Lag", "lag", true),
            new("Lag (s)", "lagSeconds", true),
            new("Problems", "problems", true)
        );
        IReadOnlyList<MirrorStatus> mirrors = await new MirrorAdmin(session.Client).ListAsync(session.Cancellation);
        foreach (MirrorStatus mirror in mirrors)
        {
            var lag = MirrorLag.Of(MirrorFacts.Copies(mirror));
            listing.Add(
                mirror.Definition.Name,
                mirror.Definition.From,
                MirrorFacts.StateOf(mirror),
                mirror.Topics.Count + mirror.HiddenTopics,
                lag.Records,
                lag.Seconds,
                MirrorFacts.Problems(mirror).Count
            );
        }

        if (session.Json)
            listing.Write(json: true);
        else if (listing.Count == 0)
            Console.Error.WriteLine("There are no mirrors. 'moldau mirror create NAME --from HOST:PORT --topics PATTERN' defines one.");
        else
            listing.WriteNames();
        if (mirrors.Any(static each => each.HiddenTopics > 0))
            Terminal.Warning("state and lag leave out the topics that you may not describe");
        return ExitCode.Success;
    }

    private static async Task<int> StatusAsync(Session session)
    {
        MirrorStatus mirror = await MirrorCommand.DescribeAsync(session, new MirrorAdmin(session.Client));
        List<(string Title, string Text)> problems = MirrorFacts.Problems(mirror);
        if (session.Json)
            JsonText.Write(MirrorOutput.ToJson(mirror));
        else
            Write(session, mirror, problems);
        // A script must not take a part of the mirror for all of it.
        if (mirror.HiddenTopics > 0)
            Terminal.Error("the status is incomplete: you need 'describe' on each of its topics, or --topics");
        return problems.Count + mirror.HiddenTopics > 0 ? ExitCode.Failure : ExitCode.Success;
    }

    private static void Write(Session session, MirrorStatus mirror, List<(string Title, string Text)> problems)
    {
        int shown = session.Parsed.GetValue(All) ? int.MaxValue : MirrorOutput.Shown;
        MirrorOutput.Write([("Mirror", mirror.Definition.Name), .. MirrorFacts.Of(mirror)]);
        if (mirror.Topics.Count > 0)
        {
            Console.Out.WriteLine();
            if (session.Parsed.GetValue(Partitions))
                MirrorOutput.Partitions(mirror.Topics).WriteNames();
            else
            {
                MirrorOutput
                    .Topics(mirror.Topics.Count > shown ? MirrorFacts.Ranked(mirror.Topics).Take(shown) : mirror.Topics)
                    .WriteNames();
                if (mirror.Topics.Count > shown)
                    Console.Out.WriteLine($"and {Numbers.Of(mirror.Topics.Count - shown, "more topic")}, which --all shows");
            }
        }

        (string, string)[] findings = [.. MirrorFacts.Omissions(mirror), .. problems];
        if (findings.Length > 0)
            Console.Out.WriteLine();
        MirrorOutput.Write(findings, shown);
        if (mirror is { IsPaused: false, Point.Holds: [var hold, ..] })
            MirrorOutput.Write([("To exclude", $"{PointFacts.Excluding(mirror.Definition, hold)}")]);
        if (MirrorFacts.Stops(mirror.Topics).Any())
            MirrorOutput.Write([("To continue", $"{MirrorFacts.Continuing(mirror)}")]);
    }
}
