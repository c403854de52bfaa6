using System.CommandLine;
using Moldau.Operations.Formats;
using Moldau.Operations.Tables;
using Moldau.Output;
using Moldau.Tables;

namespace Moldau.Commands.Tables;

/// <summary><c>moldau table list</c>.</summary>
internal static class TableListCommand
{
    public static Command Create() =>
        TableCommand
            .SetAction(new Command("list", "List the tables with their state and lag."), RunAsync)
            .WithExamples("moldau table list", "moldau table list --json");

    private static async Task<int> RunAsync(Session session)
    {
        var listing = new Listing(
            new("Table", "name"),
            new("Topic", "topic"),
            new("State", "state"),
            new("Rows", "rows", true),
            new("Error rows", "errorRows", true),
            new("Lag", "lag", true),
            new("Lag (s)", "lagSeconds", true),
            new("Destination", "destination")
        );
        foreach ((TableDefinition table, TableStatus status) in await new TableAdmin(session.Client).ListAsync(session.Cancellation))
        {
            listing.Add(
                table.Name,
                table.Topic,
                TableFacts.Word(status.State),
                status.Rows,
                status.ErrorRows,
                status.LagRecords,
                (long)status.Lag.TotalSeconds,
                table.Destination
            );
        }

        if (session.Json)
            listing.Write(json: true);
        else if (listing.Count == 0)
            Console.Error.WriteLine("There are no tables. 'moldau table create TOPIC --to DESTINATION' defines one.");
        else
            listing.WriteNames();
        return ExitCode.Success;
    }
}
