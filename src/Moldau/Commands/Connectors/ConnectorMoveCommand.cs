using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Configuration;
using Moldau.Encodings;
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

    private static readonly Option<string?> Worker = new("--from-worker")
    {
        Description = "The properties file of that worker. A connector that names no converters has the worker's, and keeps them.",
        HelpName = "FILE",
    };

    private static readonly Option<string[]> WorkerSet = new("--from-worker-set")
    {
        Description = "A property of that worker, instead of the file or above it. Repeatable.",
        HelpName = "KEY=VALUE",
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
                    Worker,
                    WorkerSet,
                    Set,
                    DryRun.Option,
                },
                RunAsync
            )
            .WithExamples(
                "moldau connector move shop --from http://java.example:8083 --from-worker worker.properties --dry-run",
                "moldau connector move shop --from http://127.0.0.1:8083 --connect http://java.example:8083"
            );

    private static async Task<int> RunAsync(ParseResult parsed, ConnectApi target)
    {
        Dictionary<string, string> changes = PairsOf(parsed, Set);
        using ConnectApi source = ConnectAddress.Open(parsed, parsed.GetValue(From)!);
        // A move continues the slot of the old connector, so the advice to choose another slot is wrong here.
        target.Warn = static warning =>
        {
            if (!warning.StartsWith("slot.name: the slot ", StringComparison.Ordinal))
                Terminal.Warning(warning);
        };
        ConnectorMove move = new(parsed.GetValue(ConnectorCommand.Name)!, source, target, default) { OldWorker = ReadWorker(parsed) };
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

    private static Dictionary<string, string> PairsOf(ParseResult parsed, Option<string[]> option)
    {
        Dictionary<string, string> pairs = [];
        foreach (string[] pair in parsed.GetValue(option)!.Select(static setting => setting.Split('=', 2, StringSplitOptions.TrimEntries)))
            pairs[pair[0]] = pair is [{ Length: > 0 }, var value] ? value : throw new UsageException($"{option.Name}: expected KEY=VALUE");
        return pairs;
    }

    private static Dictionary<string, string>? ReadWorker(ParseResult parsed)
    {
        Dictionary<string, string> given = PairsOf(parsed, WorkerSet);
        if (parsed.GetValue(Worker) is not { } path)
            return given.Count > 0 ? given : null;
        try
        {
            Dictionary<string, string> properties = [];
            foreach ((string key, string value) in PropertiesText.Parse(UnicodeText.Decode(File.ReadAllBytes(path))).Concat(given))
                properties[key] = value;
            return properties;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or FormatException or ArgumentException)
        {
            throw new UsageException($"{Worker.Name}: {failure.Message}");
        }
    }

    private static Listing ChangedKeys(MovePlan plan)
    {
        Listing keys = new(new("Key", "key"), new("Before", "before"), new("After", "after"));
        foreach (string key in plan.Config.Keys.Union(plan.Old.Config.Keys).Order(StringComparer.Ordinal))
        {
            string? before = plan.Old.Config.GetValueOrDefault(key);
            string? after = plan.Config.GetValueOrDefault(key);
            if (before != after)
                keys.Add(
                    ConnectorStatus.ShownKey(key),
                    before is null ? null : ConnectorStatus.Shown(key, before),
                    after is null ? null : ConnectorStatus.Shown(key, after)
                );
        }
        return keys;
    }
}
