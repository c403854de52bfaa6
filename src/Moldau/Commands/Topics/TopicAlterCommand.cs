using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Commands.Clusters.Moving;
using Moldau.Operations;
using Moldau.Operations.Checks;
using Moldau.Operations.Formats;
using Moldau.Output;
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
    private static readonly Option<int?> Factor = new("--replication-factor", "-r")
    {
        Description = "The new number of replicas of each partition. The command chooses the brokers, and waits until they are in sync.",
        HelpName = "N",
    };
    private static readonly Option<string[]> Configs = new("--config", "-c")
    {
        Description = "Set a configuration key; repeatable.",
        HelpName = "KEY=VALUE",
    };
    private static readonly Option<string[]> Deletes = new("--delete-config")
    {
        Description = "Reset a configuration key to its default; repeatable.",
        HelpName = "KEY",
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("alter", "Add partitions to a topic, or change its replication factor or configuration.")
                {
                    Name,
                    Partitions,
                    Factor,
                    Configs,
                    Deletes,
                    PlanExecution.Throttle,
                    Confirmation.Yes,
                    DryRun.Option,
                },
                RunAsync
            )
            .WithExamples(
                "moldau topic alter lines --partitions 12",
                "moldau topic alter lines --replication-factor 3 --throttle 50M",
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
        (int? partitions, int? factor) = (parsed.GetValue(Partitions), parsed.GetValue(Factor));
        if (partitions is null && factor is null && changes.Count == 0)
            throw new UsageException("nothing to change: use --partitions, --replication-factor, --config or --delete-config");
        if (factor < 1)
            throw new UsageException("--replication-factor: must be greater than 0");
        if (PlanExecution.ReadThrottle(parsed) is not null && factor is null)
            throw new UsageException("--throttle needs --replication-factor");
        var report = new ResultReport(session.Json, DryRun.Verb(session, "changed", "change"));
        await TopicCheck.BeforeChangeAsync(session.Check, name, changes, partitions, factor);
        // A single request validates itself.
        bool isCombined = factor is not null || (partitions is not null && changes.Count > 0);
        ItemResult result = await AlterAsync(session, name, changes, partitions, validateOnly: isCombined || DryRun.IsRequested(session));
        MoveRun? run = null;
        if (result.Error == ErrorCode.None && factor is { } replicas)
        {
            run = await FactorPlan.PrepareAsync(session, name, replicas, changes);
            // The replicas come first: a higher min.insync.replicas needs them, and new partitions get the factor of the others.
            if (!DryRun.IsRequested(session) && await MoveAsync(session, run, report) is not ExitCode.Success and var code)
                return code;
        }

        if (result.Error == ErrorCode.None && isCombined && !DryRun.IsRequested(session))
            result = await AlterAsync(session, name, changes, partitions, validateOnly: false);
        report.Add(name, result.Error, result.Message);
        return report.Complete(run is null ? null : new("plan", run.ToJson(isComplete: !DryRun.IsRequested(session))));
    }

    private static async Task<ItemResult> AlterAsync(
        Session session,
        string name,
        List<ConfigChange> changes,
        int? partitions,
        bool validateOnly
    )
    {
        if (changes.Count > 0)
            await session.Admin.Configs.AlterAsync(
                new ConfigResource(ConfigResourceType.Topic, name),
                changes,
                validateOnly,
                session.Cancellation
            );
        return partitions is { } total
            ? await session.Admin.Topics.AddPartitionsAsync(name, total, validateOnly, session.Cancellation)
            : new ItemResult(name, ErrorCode.None, null);
    }

    private static async Task<int> MoveAsync(Session session, MoveRun run, ResultReport report)
    {
        if (
            run.Findings.Count > 0
            && !await Confirmation.AcceptsRiskAsync(session.Parsed, "Change the topic all the same?", session.Cancellation)
        )
            return ExitCode.Failure;
        int code = await run.ExecuteAsync();
        if (code == ExitCode.Success && run.Ledger.IsComplete)
            return code;
        foreach (PartitionResult refused in run.Ledger.Refused)
            report.Add($"{refused.Partition}", refused.Error, refused.Message);
        report.Add(
            session.Parsed.GetValue(Name)!,
            ErrorCode.InvalidReplicationFactor,
            "not all partitions have the new factor; nothing else was changed"
        );
        report.Complete(new("plan", run.ToJson(isComplete: false)));
        return code == ExitCode.Success ? ExitCode.Failure : code;
    }
}
