using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Operations.Connectors;
using Moldau.Operations.Formats;
using Moldau.Output;

namespace Moldau.Commands.Connectors;

/// <summary><c>moldau connector pause</c>, <c>resume</c>, <c>stop</c>, <c>restart</c> and <c>snapshot</c>.</summary>
internal static class ConnectorStateCommands
{
    private static readonly Option<bool> OnlyFailed = new("--only-failed") { Description = "Restart only what has failed." };

    private static readonly Argument<string[]> Tables = new("TABLE")
    {
        Description = "The captured tables, as SCHEMA.TABLE.",
        Arity = ArgumentArity.OneOrMore,
    };

    private static readonly Option<bool> AcceptGap = new("--accept-gap")
    {
        Description = "Count the tables as complete afterwards, although rows that were deleted during a gap may still be in their topics.",
    };

    public static Command Pause() =>
        Of(new("pause", "Pause a connector. Its tasks stay connected, and hand on no records."), static (control, _) =>
                control.PauseAsync()
            )
            .WithExamples("moldau connector pause shop");

    public static Command Resume() =>
        Of(new("resume", "Resume a connector that is paused or stopped."), static (control, _) => control.ResumeAsync())
            .WithExamples("moldau connector resume shop");

    public static Command Stop() =>
        Of(new("stop", "Stop a connector and end its tasks, so that its offsets are final."), static (control, _) => control.StopAsync())
            .WithExamples("moldau connector stop shop");

    public static Command Restart() =>
        Of(new("restart", "Restart a connector and its tasks.") { OnlyFailed }, static (control, parsed) =>
                control.RestartAsync(parsed.GetValue(OnlyFailed))
            )
            .WithExamples("moldau connector restart shop");

    public static Command Snapshot() =>
        ConnectorCommand
            .SetAction(
                new("snapshot", "Have a PostgreSQL source read the rows of tables again, while its stream goes on.")
                {
                    ConnectorCommand.Name,
                    Tables,
                    AcceptGap,
                },
                SnapshotAsync
            )
            .WithExamples("moldau connector snapshot shop public.orders public.customers");

    private static Command Of(Command command, Func<ConnectorControl, ParseResult, Task<ConnectorStatus>> change)
    {
        command.Add(ConnectorCommand.Name);
        return ConnectorCommand.SetAction(command, async (parsed, connect) =>
            Report(parsed, await change(ControlOf(parsed, connect), parsed))
        );
    }

    private static ConnectorControl ControlOf(ParseResult parsed, ConnectApi connect) =>
        new(parsed.GetValue(ConnectorCommand.Name)!, connect, default);

    private static int Report(ParseResult parsed, ConnectorStatus connector)
    {
        JobStatus worst = connector.Worst;
        if (parsed.GetValue(Session.JsonOption))
            JsonText.Write(new JsonObject { ["name"] = connector.Name, ["state"] = worst.State });
        else
            Console.WriteLine(Terminal.Printable($"Connector {connector.Name} is {worst.State}."));
        if (worst.State is not ("FAILED" or "RESTARTING"))
            return ExitCode.Success;
        Terminal.Error($"its {worst.Name} does not run: {worst.Cause}");
        return ExitCode.Failure;
    }

    private static async Task<int> SnapshotAsync(ParseResult parsed, ConnectApi connect)
    {
        string name = parsed.GetValue(ConnectorCommand.Name)!;
        string[] tables = parsed.GetValue(Tables)!;
        await ControlOf(parsed, connect).SnapshotAsync(tables, parsed.GetValue(AcceptGap));
        if (parsed.GetValue(Session.JsonOption))
            JsonText.Write(new JsonObject { ["name"] = name, ["tables"] = JsonArrays.Of(tables) });
        else
            Console.WriteLine(
                Terminal.Printable(
                    $"Connector {name} reads {string.Join(", ", tables)}. 'moldau connector describe' shows when it is done."
                )
            );
        return ExitCode.Success;
    }
}
