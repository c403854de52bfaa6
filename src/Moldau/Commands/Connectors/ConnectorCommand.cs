using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Commands.Connecting;
using Moldau.Operations.Connectors;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Connectors;

/// <summary><c>moldau connector</c>, with <c>list</c> and <c>describe</c>. It needs a Connect worker, and no broker.</summary>
internal static class ConnectorCommand
{
    public static readonly Argument<string> Name = new("CONNECTOR") { Description = "The name of the connector." };

    public static Command Create() =>
        new Command(
            "connector",
            $"List, describe, control and move the connectors of a Connect cluster, by default that at {ConnectAddress.Default}."
        )
        {
            SetAction(new("list", "List the connectors with their state."), ListAsync)
                .WithExamples("moldau connector list", "moldau connector list --connect connect.example:8083 --json"),
            SetAction(
                    new("describe", "Show the tasks, tables, offsets and configuration of a connector, without secrets.") { Name },
                    DescribeAsync
                )
                .WithExamples("moldau connector describe shop"),
            ConnectorStateCommands.Pause(),
            ConnectorStateCommands.Resume(),
            ConnectorStateCommands.Stop(),
            ConnectorStateCommands.Restart(),
            ConnectorStateCommands.Snapshot(),
            ConnectorMoveCommand.Create(),
            ConnectorSkipCommand.Create(),
            ConnectAddress.Option,
            Session.JsonOption,
            Session.TimeoutOption,
            ConnectionOptions.CommandConfig,
            ConnectionOptions.Property,
            ConnectionOptions.Profile,
        }.WithExamples(
            "moldau connector list",
            "moldau connector describe shop",
            "moldau connector move shop --from http://java.example:8083"
        );

    public static Command SetAction(Command command, Func<ParseResult, ConnectApi, Task<int>> action)
    {
        command.SetAction(
            async (parsed, _) =>
            {
                using ConnectApi connect = ConnectAddress.Find(parsed) ?? ConnectAddress.Open(parsed, ConnectAddress.Default);
                return await action(parsed, connect);
            }
        );
        return command;
    }

    private static async Task<int> ListAsync(ParseResult parsed, ConnectApi connect)
    {
        Listing listing = new(
            new("Connector", "name"),
            new("Type", "type"),
            new("State", "state"),
            new("Tasks", "tasks", true),
            new("Class", "class")
        );
        foreach (ConnectorStatus connector in await connect.ListAsync(default))
            listing.Add(connector.Name, connector.Type, connector.Worst.State, connector.Tasks.Count, connector.Class);
        listing.Write(parsed.GetValue(Session.JsonOption), ifEmpty: $"{connect.Address} has no connectors.");
        return ExitCode.Success;
    }

    private static async Task<int> DescribeAsync(ParseResult parsed, ConnectApi connect)
    {
        string name = parsed.GetValue(Name)!;
        ConnectorStatus connector = await connect.FindAsync(name, default)
            ?? throw new KafkaException(ErrorCode.ResourceNotFound, $"{connect.Address} has no connector '{name}'");
        Listing jobs = JobsOf(connector);
        Listing tables = new(new("Table", "name"), new("State", "state"), new("Cause", "cause"));
        foreach (TableState table in connector.Tables)
            tables.Add(table.Name, table.State, table.Cause);
        Listing config = new(new("Key", "key"), new("Value", "value"));
        foreach ((string key, string value) in connector.Config.OrderBy(static entry => entry.Key, StringComparer.Ordinal))
            config.Add(ConnectorStatus.ShownKey(key), ConnectorStatus.Shown(key, value));
        JsonArray offsets = await OffsetsAsync(connect, name);
        if (parsed.GetValue(Session.JsonOption))
        {
            JsonText.Write(
                new JsonObject
                {
                    ["name"] = name,
                    ["type"] = connector.Type,
                    ["parts"] = jobs.ToJson(),
                    ["tables"] = tables.ToJson(),
                    ["offsets"] = offsets,
                    ["config"] = config.ToJson(),
                }
            );
            return ExitCode.Success;
        }
        Listing positions = new(new("Partition", "partition"), new("Offset", "offset"));
        foreach (JsonNode? position in offsets)
            positions.Add(position?["partition"]?.ToJsonString(), Brief(position?["offset"]));
        foreach (Listing listing in ((Listing[])[jobs, tables, positions, config]).Where(static listing => listing.Count > 0))
        {
            Console.Write(listing == jobs ? "" : "\n");
            listing.WriteText();
        }
        return ExitCode.Success;
    }

    private static Listing JobsOf(ConnectorStatus connector)
    {
        Listing jobs = new(
            new("Part", "part"),
            new("State", "state"),
            new("Worker", "worker"),
            new("Figures", "figures"),
            new("Cause", "cause")
        );
        foreach (JobStatus job in connector.Jobs)
            jobs.Add(
                job.Name,
                job.State,
                job.Worker,
                string.Join(' ', job.Gauges.Select(static gauge => $"{gauge.Key}={gauge.Value}")),
                job.Cause
            );
        return jobs;
    }

    // The PostgreSQL source keeps the states of its tables in the offset, compressed.
    private static string? Brief(JsonNode? offset)
    {
        if (offset is JsonObject entries && entries.ContainsKey("tables"))
            entries["tables"] = "...";
        return offset?.ToJsonString();
    }

    // Java's worker serves them from version 3.5 on.
    private static async Task<JsonArray> OffsetsAsync(ConnectApi connect, string name)
    {
        try
        {
            return await connect.OffsetsAsync(name, default);
        }
        catch (KafkaException refusal)
        {
            Terminal.Warning($"the offsets are left out: {refusal.Message}");
            return [];
        }
    }
}
