using System.CommandLine;
using Moldau.Mirroring;
using Moldau.Operations;
using Moldau.Operations.Diagnosing;
using Moldau.Output;

namespace Moldau.Commands.Mirrors;

/// <summary><c>moldau mirror</c>.</summary>
internal static class MirrorCommand
{
    /// <summary>Gets the argument that names an existing mirror.</summary>
    public static Argument<string> Name { get; } = new("MIRROR") { Description = "The mirror." };

    /// <summary>Gets the option that selects some topics of a mirror.</summary>
    public static Option<string[]> Topics { get; } =
        new("--topics", "--topic")
        {
            Description = "Only these topics of the mirror: a name, 'orders-*', or '!*-test' for exceptions. Repeatable.",
            HelpName = "PATTERN",
        };

    public static Command Create() =>
        Session
            .AddOptions(
                new Command("mirror", "Copy topics from another Kafka cluster with equal offsets, to migrate or for a second site.")
                {
                    MirrorDefineCommand.Create(),
                    MirrorDefineCommand.Alter(),
                    MirrorStatusCommand.List(),
                    MirrorStatusCommand.Status(),
                    MirrorVerifyCommand.Create(),
                    Pausing("pause", "Stop copying until the mirror is resumed. Its topics stay read-only.", isPaused: true),
                    Pausing("resume", "Copy again after a pause.", isPaused: false),
                    MirrorOrderCommand.Continue(),
                    MirrorOrderCommand.Promote(),
                    MirrorOrderCommand.FailOver(),
                    Delete(),
                }
            )
            .WithExamples(
                "moldau mirror create prod --from old:9093 --from-config old.properties --topics 'orders-*'",
                "moldau mirror status prod",
                "moldau mirror promote prod"
            );

    /// <summary>Returns the patterns of topics that an option has. A topic has no comma in its name, so a value may be a list.</summary>
    /// <exception cref="UsageException">A pattern is invalid.</exception>
    public static string[] PatternsOf(Session session, Option<string[]> option)
    {
        string[] patterns =
        [
            .. session.Parsed.GetValue(option)!.SelectMany(static each => each.Split(',', StringSplitOptions.TrimEntries)),
        ];
        if (patterns.Contains(""))
            throw new UsageException($"{option.Name} has an empty pattern; look for a comma too many");
        try
        {
            MirrorDefinition.Selecting(patterns);
            return patterns;
        }
        catch (MirrorException invalid)
        {
            throw new UsageException($"{option.Name} {invalid.Message}");
        }
    }

    /// <summary>Returns the mirror of the command line, with only the topics of <see cref="Topics"/>.</summary>
    /// <exception cref="MirrorException">A pattern matches no topic.</exception>
    public static async Task<MirrorStatus> DescribeAsync(Session session, MirrorAdmin admin)
    {
        string[] patterns = PatternsOf(session, Topics);
        MirrorStatus mirror = await admin.DescribeAsync(session.Parsed.GetValue(Name)!, session.Cancellation);
        if (patterns.Length == 0)
            return mirror;
        Predicate<string> selects = MirrorDefinition.Selecting(patterns);
        mirror = mirror with
        {
            Topics = [.. mirror.Topics.Where(each => selects(each.Name))],
            NotCopied = [.. mirror.NotCopied.Where(each => each.Kind is CopiedKind.Topic or CopiedKind.Config && selects(each.Name))],
        };
        string hint = mirror.HiddenTopics > 0 ? "; you need 'describe' on a topic to see it" : "";
        string[] found = [.. mirror.Topics.Select(static each => each.Name), .. mirror.NotCopied.Select(static each => each.Name)];
        if (MirrorDefinition.Unmatched(patterns, found) is { } pattern)
            throw MirrorException.Invalid($"no topic of the mirror '{mirror.Definition.Name}' matches {pattern}{hint}");
        return mirror with { HiddenTopics = 0 };
    }

    /// <summary>
    /// Waits until a mirror has created topics, and returns why it refuses some. A client that is started next could otherwise create them
    /// as ordinary ones.
    /// </summary>
    /// <param name="session">The session.</param>
    /// <param name="admin">Its admin.</param>
    /// <param name="name">The mirror.</param>
    /// <param name="topics">The names of the topics.</param>
    /// <param name="replaced">The ids of deleted copies, which the status may still have.</param>
    public static async Task<NotCopied[]> AwaitTopicsAsync(
        Session session,
        MirrorAdmin admin,
        string name,
        IReadOnlyList<string> topics,
        HashSet<string> replaced
    )
    {
        long began = session.Time.GetTimestamp();
        while (true)
        {
            MirrorStatus status = await admin.DescribeAsync(name, session.Cancellation);
            HashSet<string> missing = [.. topics.Except(from each in status.Topics where !replaced.Contains(each.Id) select each.Name)];
            NotCopied[] refused = [.. status.NotCopied.Where(each => each.Kind == CopiedKind.Topic && missing.Remove(each.Name))];
            if (missing.Count == 0)
                return refused;
            if (status.IsPaused || session.Time.GetElapsedTime(began) >= session.Timeout)
            {
                Terminal.Warning($"not created yet: {Phrases.List(missing)}. See 'moldau mirror status {name}'");
                return refused;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(100), session.Time, session.Cancellation);
        }
    }

    private static Command Pausing(string verb, string description, bool isPaused) =>
        Session
            .SetAction(new Command(verb, description) { Name }, async session =>
            {
                await new MirrorAdmin(session.Client).SetPausedAsync(session.Parsed.GetValue(Name)!, isPaused, session.Cancellation);
                return Report(session, $"{verb}d");
            })
            .WithExamples(isPaused ? "moldau mirror pause prod" : "moldau mirror resume prod");

    private static Command Delete() =>
        Session
            .SetAction(
                new Command("delete", "Delete a mirror whose topics are promoted, failed over or deleted. No topic is changed.")
                {
                    Name,
                    DryRun.Option,
                },
                static async session =>
                {
                    var admin = new MirrorAdmin(session.Client);
                    await admin.DeleteAsync(session.Parsed.GetValue(Name)!, DryRun.IsRequested(session), session.Cancellation);
                    return Report(session, DryRun.Verb(session, "deleted", "delete"));
                }
            )
            .WithExamples("moldau mirror delete prod");

    private static int Report(Session session, string verb) => ResultReport.Succeeded(session.Json, verb, session.Parsed.GetValue(Name)!);
}
