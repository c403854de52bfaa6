using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Mirroring;
using Moldau.Operations;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Formats;
using Moldau.Operations.Mirrors;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Mirrors;

/// <summary><c>moldau mirror create</c> and <c>alter</c>.</summary>
internal static class MirrorDefineCommand
{
    private static readonly Argument<string> NewName = new("NAME") { Description = "The name of the new mirror." };

    private static readonly Option<string[]> Deleted = new("--delete-config")
    {
        Description = "Let a topic config follow the source again. Repeatable.",
        HelpName = "KEY",
    };

    public static Command Create() =>
        Session
            .SetAction(Define("create", "Copy topics of another cluster, which are read-only here until promoted.", NewName), CreateAsync)
            .WithExamples(
                "moldau mirror create prod --from old:9093 --from-config old.properties --topics 'orders-*'",
                "moldau mirror create all --from old:9092 --topics '*' --topics '!*-test' --schemas _schemas --dry-run",
                "moldau mirror create archive --from old:9092 --topics payments -c retention.ms=-1 -c retention.bytes=-1"
            );

    public static Command Alter()
    {
        Command command = Define("alter", "Change a mirror, and become its owner. What is not given stays as it is.", MirrorCommand.Name);
        command.Add(Deleted);
        return Session
            .SetAction(command, AlterAsync)
            .WithExamples("moldau mirror alter prod --throttle 50M", "moldau mirror alter prod --topics 'orders-*' --topics payments");
    }

    private static Command Define(string name, string description, Argument<string> argument)
    {
        var command = new Command(name, description) { argument };
        foreach (Option option in MirrorArguments.All.Append(DryRun.Option))
            command.Add(option);
        return command;
    }

    private static async Task<int> CreateAsync(Session session)
    {
        MirrorDefinition mirror = MirrorArguments.ApplyTo(new MirrorDefinition(session.Parsed.GetValue(NewName)!, "", []), session);
        if (mirror.From.Length == 0)
            throw new UsageException($"{MirrorArguments.From.Name} is required: the HOST:PORT of a broker of the source");
        if (mirror.Topics.Count == 0)
            throw new UsageException($"{MirrorArguments.Topics.Name} is required: a name, a pattern such as 'orders-*', or '*' for all");
        var admin = new MirrorAdmin(session.Client);
        return Report(
            session,
            mirror,
            await DefineAsync(session, admin, mirror, admin.CreateAsync),
            DryRun.Verb(session, "created", "create")
        );
    }

    private static async Task<int> AlterAsync(Session session)
    {
        var admin = new MirrorAdmin(session.Client);
        MirrorStatus known = await admin.DescribeAsync(session.Parsed.GetValue(MirrorCommand.Name)!, session.Cancellation);
        if (known.IsConfigHidden && !MirrorArguments.HasProperties(session))
            throw new MirrorException(ErrorCode.ClusterAuthorizationFailed, "changing a mirror needs 'alter-configs' on the cluster");
        Dictionary<string, string> configs = new(known.Definition.Configs);
        if (Array.Find(session.Parsed.GetValue(Deleted)!.Distinct().ToArray(), key => !configs.Remove(key)) is { } unset)
            throw new UsageException($"{Deleted.Name} {unset}: the mirror does not set this key");
        MirrorDefinition mirror = MirrorArguments.ApplyTo(known.Definition with { Configs = configs }, session);
        foreach (string risk in MirrorFacts.RisksOf(known.Definition, mirror))
            Terminal.Warning(risk);
        MirrorPreview preview = await DefineAsync(session, admin, mirror, admin.AlterAsync);
        if (mirror.Since != known.Definition.Since || mirror.ReplicationFactor != known.Definition.ReplicationFactor)
            Terminal.Warning("the start and the replication factor apply only to topics whose copy has not begun");
        return Report(session, mirror, preview, DryRun.Verb(session, "altered", "alter"));
    }

    private static async Task<MirrorPreview> DefineAsync(
        Session session,
        MirrorAdmin admin,
        MirrorDefinition mirror,
        Func<MirrorDefinition, bool, CancellationToken, Task<MirrorPreview>> define
    )
    {
        MirrorPreview preview = MirrorFacts.Permitted(await define(mirror, true, session.Cancellation));
        if (DryRun.IsRequested(session))
            return preview;
        preview = await define(mirror, false, session.Cancellation);
        NotCopied[] refused = await MirrorCommand.AwaitTopicsAsync(session, admin, mirror.Name, preview.Topics, replaced: []);
        return preview with { NotCopied = [.. preview.NotCopied.Union(refused)] };
    }

    private static int Report(Session session, MirrorDefinition mirror, MirrorPreview preview, string verb)
    {
        if (session.Json)
        {
            JsonObject json = MirrorOutput.ToJson(mirror, preview.SourceClusterId);
            json["dryRun"] = DryRun.IsRequested(session);
            json["topics"] = JsonArrays.Of(preview.Topics);
            json["notCopied"] = MirrorOutput.ToJson(preview.NotCopied);
            json["warnings"] = JsonArrays.Of(preview.Warnings);
            JsonText.Write(json);
        }
        else
        {
            Console.Out.WriteLine(Terminal.Printable($"{verb} {mirror.Name}"));
            MirrorOutput.Write([
                ("Source", $"{mirror.From} (cluster {preview.SourceClusterId})"),
                .. MirrorFacts.Of(mirror),
                ("Topics", $"{Numbers.Of(preview.Topics.Count)}{(preview.Topics.Count > 0 ? ": " : "")}{Phrases.List(preview.Topics)}"),
                .. MirrorFacts.LeftOut(preview.NotCopied.Where(static each => !each.IsProblem)).Select(static each => ("Not copied", each)),
            ]);
        }

        foreach (string problem in MirrorFacts.LeftOut(preview.NotCopied.Where(static each => each.IsProblem)))
            Terminal.Warning($"not copied: {problem}");
        foreach (string warning in preview.Warnings)
            Terminal.Warning(warning);
        if (preview.Topics.Count + preview.NotCopied.Count == 0)
            Terminal.Warning("no topic of the source matches so far, or the source hides them from the user of the mirror");
        return ExitCode.Success;
    }
}
