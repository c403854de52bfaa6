using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Protocol;

namespace Moldau.Commands.Topics;

/// <summary><c>moldau topic alter</c>.</summary>
internal static class TopicAlterCommand
{
    private static readonly Argument<string> Name = new("NAME") { Description = "The topic." };
    private static readonly Option<int?> Partitions = new("--partitions", "-p")
    {
        Description = "The new number of partitions. It can only grow, and keys may then map to other partitions.",
        HelpName = "N",
    };
    private static readonly Option<string[]> Configs = new("--config", "-c")
    {
        Description = "Set a configuration key; repeatable.",
        HelpName = "KEY=VALUE",
        DefaultValueFactory = static _ => [],
    };
    private static readonly Option<string[]> Deletes = new("--delete-config")
    {
        Description = "Reset a configuration key to its default; repeatable.",
        HelpName = "KEY",
        DefaultValueFactory = static _ => [],
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("alter", "Add partitions to a topic or change its configuration.")
                {
                    Name,
                    Partitions,
                    Configs,
                    Deletes,
                    DryRun.Option,
                },
                RunAsync
            )
            .WithExamples(
                "moldau topic alter lines --partitions 12",
                "moldau topic alter lines -c retention.ms=3600000 --delete-config segment.bytes"
            );

    private static async Task<int> RunAsync(Session session)
    {
        ParseResult parsed = session.Parsed;
        string name = parsed.GetValue(Name)!;
        List<ConfigChange> changes =
        [
            .. KeyValueParser
                .ParseConfigs("--config", parsed.GetValue(Configs)!)
                .Select(static pair => new ConfigChange(pair.Key, ConfigOperation.Set, pair.Value)),
            .. parsed.GetValue(Deletes)!.Select(static key => new ConfigChange(key, ConfigOperation.Delete, null)),
        ];
        int? partitions = parsed.GetValue(Partitions);
        if (partitions is null && changes.Count == 0)
            throw new UsageException("nothing to change: use --partitions, --config or --delete-config");
        bool dryRun = DryRun.IsRequested(session);
        var report = new ResultReport(session.Json, DryRun.Verb(session, "changed", "change"));
        if (changes.Count > 0)
            await session.Admin.Configs.AlterAsync(
                new ConfigResource(ConfigResourceType.Topic, name),
                changes,
                dryRun,
                session.Cancellation
            );
        ItemResult result = partitions is { } total
            ? await session.Admin.Topics.AddPartitionsAsync(name, total, dryRun, session.Cancellation)
            : new ItemResult(name, ErrorCode.None, null);
        report.Add(name, result.Error, result.Message);
        return report.Complete();
    }
}
