using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Operations;
using Moldau.Operations.Connectors;
using Moldau.Operations.Formats;
using Moldau.Output;

namespace Moldau.Commands.Connectors;

/// <summary><c>moldau connector move</c>.</summary>
internal static class ConnectorMoveCommand
{
    private static readonly Option<string> From = new("--from")
    {
        Description = "A worker of the cluster that runs the connector now: Moldau's, or Java's from version 3.6 on.",
        HelpName = "URL",
        Required = true,
    };

    private static readonly Option<string[]> Set = new("--set")
    {
        Description = "Change a key for the new cluster, or remove it with an empty value. Repeatable.",
        HelpName = "KEY=VALUE",
    };

    public static Command Create() =>
        ConnectorCommand
            .SetAction(
                new(
                    "move",
                    "Move a connector with its offsets to the cluster of --connect. It stays in the old one, stopped. After a failure, repeat the command."
                )
                {
                    ConnectorCommand.Name,
                    From,
                    Set,
                    DryRun.Option,
                },
                RunAsync
            )
            .WithExamples(
                "moldau connector move shop --from http://java.example:8083 --dry-run",
                "moldau connector move shop --from http://127.0.0.1:8083 --connect http://java.example:8083"
            );

    private static async Task<int> RunAsync(ParseResult parsed, ConnectApi target)
    {
        Dictionary<string, string> changes = [];
        foreach (string[] pair in parsed.GetValue(Set)!.Select(static setting => setting.Split('=', 2, StringSplitOptions.TrimEntries)))
            changes[pair[0]] = pair is [{ Length: > 0 }, var value] ? value : throw new UsageException("--set: expected KEY=VALUE");
        using ConnectApi source = ConnectAddress.Open(parsed, parsed.GetValue(From)!);
        // A move continues the slot of the old connector, so the advice to choose another slot is wrong here.
        target.Warn = static warning =>
        {
            if (!warning.StartsWith("slot.name: the slot ", StringComparison.Ordinal))
                Terminal.Warning(warning);
        };
        ConnectorMove move = new(parsed.GetValue(ConnectorCommand.Name)!, source, target, default);
        MovePlan plan = await move.PlanAsync(changes);
        bool isJson = parsed.GetValue(Session.JsonOption);
        Listing keys = ChangedKeys(plan);
        if (!isJson && keys.Count > 0)
            keys.WriteText();
        foreach (string warning in plan.Warnings)
            Terminal.Warning(warning);
        ConnectorStatus? moved = parsed.GetValue(DryRun.Option)
            ? null
            : await move.RunAsync(plan, static step => Console.Error.WriteLine(Terminal.Printable(step)));
        if (isJson)
            JsonText.Write(
                new JsonObject
                {
                    ["keys"] = keys.ToJson(),
                    ["warnings"] = JsonArrays.Of(plan.Warnings),
                    ["state"] = moved?.Worst.State,
                }
            );
        else
            Console.WriteLine(
                moved is null
                    ? $"The connector {(plan.IsDone ? "has been" : "can be")} moved to {target.Address}."
                    : $"The connector is {moved.Worst.State} at {target.Address}."
            );
        if (moved is not { Worst: { State: "FAILED" or "RESTARTING" } job })
            return ExitCode.Success;
        Terminal.Error($"its {job.Name} does not run: {job.Cause}. Remove the cause, or move the connector back");
        return ExitCode.Failure;
    }

    private static Listing ChangedKeys(MovePlan plan)
    {
        Listing keys = new(new("Key", "key"), new("Before", "before"), new("After", "after"));
        foreach (string key in plan.Config.Keys.Union(plan.Old.Config.Keys).Order(StringComparer.Ordinal))
        {
            (string? before, string? after) = (plan.Old.Config.GetValueOrDefault(key), plan.Config.GetValueOrDefault(key));
            if (before != after)
                keys.Add(
                    key,
                    before is null ? null : ConnectorStatus.Shown(key, before),
                    after is null ? null : ConnectorStatus.Shown(key, after)
                );
        }
        return keys;
    }
}
