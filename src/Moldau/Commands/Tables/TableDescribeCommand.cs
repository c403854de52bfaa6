using System.CommandLine;
using Moldau.Operations.Tables;
using Moldau.Output;
using Moldau.Tables;

namespace Moldau.Commands.Tables;

/// <summary><c>moldau table describe</c>.</summary>
internal static class TableDescribeCommand
{
    private static readonly Argument<string> Name = new("TABLE") { Description = "The table." };

    public static Command Create() =>
        TableCommand
            .SetAction(new Command("describe", "Show a table: its definition, state, lag, problem, gaps and columns.") { Name }, RunAsync)
            .WithExamples("moldau table describe orders", "moldau table describe orders --json");

    private static async Task<int> RunAsync(Session session)
    {
        TableDescription table = await new TableAdmin(session.Client).DescribeAsync(session.Parsed.GetValue(Name)!, session.Cancellation);
        if (session.Json)
        {
            JsonText.Write(TableOutput.ToJson(table));
            return ExitCode.Success;
        }

        TableOutput.Write([("Table", table.Definition.Name), .. TableFacts.Of(table.Definition), .. TableFacts.Of(table)]);
        TableOutput.WriteColumns(table.Status.Columns);
        return ExitCode.Success;
    }
}
