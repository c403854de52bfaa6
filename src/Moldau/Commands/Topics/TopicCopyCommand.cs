using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Commands.Profiles;
using Moldau.Commands.Topics.Copying;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Output;

namespace Moldau.Commands.Topics;

/// <summary><c>moldau topic copy</c>.</summary>
internal static class TopicCopyCommand
{
    private static readonly Argument<string> Source = new("SOURCE") { Description = "The topic to copy." };
    private static readonly Argument<string?> Target = new("TARGET")
    {
        Description = "The name of the copy. Default: the same name. The topic is created if it does not exist.",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private static readonly Option<string?> To = new("--to")
    {
        Description = "The addresses of the cluster to copy to. Default: the same cluster.",
        HelpName = "HOST:PORT,...",
    };
    private static readonly Option<string?> ToConfig = new("--to-config")
    {
        Description = "A client properties file for the cluster to copy to.",
        HelpName = "FILE",
    };
    private static readonly Option<string?> ToProfile = new("--to-profile")
    {
        Description = "The profile of the cluster to copy to.",
        HelpName = "NAME",
    };

    private static readonly Option<bool> KeepSchemaIds = new("--keep-schema-ids")
    {
        Description = "Copy records even if their schema ids mean other schemas in the cluster to copy to.",
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command(
                    "copy",
                    "Copy the records of a topic, with their partitions, keys, headers and timestamps, up to its present end. A later call copies what is missing."
                )
                {
                    Source,
                    Target,
                    To,
                    ToConfig,
                    ToProfile,
                    KeepSchemaIds,
                },
                RunAsync
            )
            .WithExamples(
                "moldau topic copy orders orders-backup",
                "moldau topic copy orders --to broker1.example:9092",
                "moldau topic copy orders --profile prod --to-profile test"
            );

    private static async Task<int> RunAsync(Session session)
    {
        string source = session.Parsed.GetValue(Source)!,
            target = session.Parsed.GetValue(Target) ?? source;
        ClientProperties properties = TargetProperties(session.Parsed);
        await using KafkaClient client = properties.GetText("bootstrap.servers") is { } servers
            ? session.CreateClient(properties, To.Name, servers)
            : session.CreateClient();
        await client.ConnectAsync(session.Cancellation);
        CopyPlan plan = await CopyPlan.MakeAsync(session, client, source, target);
        using SchemaGuard? schemas =
            plan.IsToOtherCluster && !session.Parsed.GetValue(KeepSchemaIds) ? new SchemaGuard(session, client, properties, plan) : null;
        var run = new CopyRun(session, client, plan, properties, schemas);
        int code = await run.RunAsync();
        if (session.Json)
            JsonText.Write(
                new JsonObject
                {
                    ["source"] = source,
                    ["target"] = target,
                    ["records"] = run.Copied,
                    ["complete"] = code == ExitCode.Success,
                    ["gaps"] = JsonArrays.Of(run.Guard.Gaps, static each => new JsonObject
                    {
                        ["partition"] = each.Partition,
                        ["from"] = each.Range.From,
                        ["to"] = each.Range.To,
                    }),
                }
            );
        else
            Console.Out.WriteLine($"copied {Numbers.Count(run.Copied, "record")} of {source} to {target}");
        if (code == ExitCode.Interrupted)
            Terminal.Error("interrupted. The same command continues where this one has stopped");
        return code;
    }

    private static ClientProperties TargetProperties(ParseResult parsed)
    {
        Dictionary<string, string> properties = parsed.GetValue(ToProfile) is { } profile ? ProfileStore.Open().Read(profile) : [];
        foreach ((string key, string value) in ProfileStore.Resolve(ClientProperties.ReadFile(parsed.GetValue(ToConfig), ToConfig.Name)))
            properties[key] = value;
        if (parsed.GetValue(To) is { } servers)
            properties["bootstrap.servers"] = servers;
        if (properties.Count > 0 && !properties.ContainsKey("bootstrap.servers"))
            throw new UsageException("--to is missing: the addresses of the cluster to copy to");
        return new ClientProperties(properties);
    }
}
