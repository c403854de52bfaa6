using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Output;
using Moldau.Protocol;
using Moldau.Tables;

namespace Moldau.Commands.Tables;

/// <summary><c>moldau table alter</c>, <c>pause</c>, <c>resume</c> and <c>delete</c>.</summary>
internal static class TableChangeCommand
{
    private static readonly Argument<string[]> Names = new("TABLE") { Description = "The tables.", Arity = ArgumentArity.OneOrMore };
    private static readonly Option<bool> IfExists = new("--if-exists") { Description = "Succeed if the table does not exist." };

    private static readonly Option<string> Owner = new("--owner")
    {
        Description = "The new owner. Anybody but you needs alter on the cluster.",
        HelpName = "USER",
        Required = true,
    };

    public static Command Alter() =>
        TableCommand
            .SetAction(
                new Command("alter", "Give tables another owner. A table pauses while its owner may not read its topic.") { Names, Owner },
                static session =>
                    RunAsync(session, "altered", (admin, name) =>
                        admin.AlterOwnerAsync(name, session.Parsed.GetValue(Owner)!, session.Cancellation)
                    )
            )
            .WithExamples("moldau table alter orders --owner etl");

    public static Command Pause() =>
        TableCommand
            .SetAction(
                new Command("pause", "Stop writing tables. Their topics must keep the records until they are resumed.") { Names },
                static session => RunAsync(session, "paused", (admin, name) => admin.PauseAsync(name, session.Cancellation))
            )
            .WithExamples("moldau table pause orders");

    public static Command Resume() =>
        TableCommand
            .SetAction(
                new Command("resume", "Continue tables that are paused, or whose topic was created again.")
                {
                    Names,
                    TableArguments.TakeOver,
                },
                static session => RunAsync(session, "resumed", (admin, name) => ResumeAsync(session, admin, name))
            )
            .WithExamples("moldau table resume orders", "moldau table resume orders --take-over");

    public static Command Delete() =>
        TableCommand
            .SetAction(
                new Command("delete", "Delete the definitions of tables. Their files stay, and readers keep reading them.")
                {
                    Names,
                    IfExists,
                    DryRun.Option,
                },
                DeleteAsync
            )
            .WithExamples("moldau table delete orders", "moldau table delete orders --dry-run");

    private static async Task ResumeAsync(Session session, TableAdmin admin, string name)
    {
        TableProblem? problem = (await admin.DescribeAsync(name, session.Cancellation)).Status.Problem;
        await admin.ResumeAsync(name, session.Parsed.GetValue(TableArguments.TakeOver), session.Cancellation);
        if (problem?.Cause == TableFailure.Access)
            Terminal.Warning($"resuming does not end this pause of '{name}': {problem.Message}");
    }

    private static async Task<int> DeleteAsync(Session session)
    {
        TableAdmin admin = TableCommand.AdminOf(session);
        var report = new ResultReport(session.Json, DryRun.Verb(session, "deleted", "delete"));
        ErrorCode harmless = session.Parsed.GetValue(IfExists) ? ErrorCode.ResourceNotFound : ErrorCode.None;
        string[] names = [.. session.Parsed.GetValue(Names)!.Distinct()];
        IReadOnlyList<ItemResult> results = await CheckedChange.ForEachAsync(
            session,
            names,
            name => ResultOfAsync(name, () => admin.DescribeAsync(name, session.Cancellation)),
            name => ResultOfAsync(name, () => admin.DeleteAsync(name, session.Cancellation)),
            harmless
        );
        report.AddAll(results, harmless);
        return report.Complete();
    }

    private static async Task<int> RunAsync(Session session, string verb, Func<TableAdmin, string, Task> change)
    {
        TableAdmin admin = TableCommand.AdminOf(session);
        var report = new ResultReport(session.Json, verb);
        foreach (string name in session.Parsed.GetValue(Names)!.Distinct())
            report.AddAll([await ResultOfAsync(name, () => change(admin, name))]);
        return report.Complete();
    }

    private static async Task<ItemResult> ResultOfAsync(string name, Func<Task> request)
    {
        try
        {
            await request();
            return new ItemResult(name, ErrorCode.None, null);
        }
        catch (TableException e) when (e.Failure is TableFailure.NotFound or TableFailure.Topic)
        {
            return new ItemResult(
                name,
                e.Failure == TableFailure.Topic ? ErrorCode.UnknownTopicOrPartition : ErrorCode.ResourceNotFound,
                e.Message
            );
        }
    }
}
