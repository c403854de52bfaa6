using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations.Checks;

namespace Moldau.Commands.Transactions;

/// <summary><c>moldau transaction terminate</c>.</summary>
internal static class TransactionTerminateCommand
{
    private static readonly Argument<string> Id = new("ID") { Description = "The transactional id." };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("terminate", "Abort the open transaction of a transactional id, and fence its producer.") { Id, DryRun.Option },
                RunAsync
            )
            .WithExamples("moldau transaction terminate orders-1", "moldau transaction terminate orders-1 --dry-run");

    private static async Task<int> RunAsync(Session session)
    {
        // The coordinator would create an id that it does not know.
        TransactionDescription found = await session.Admin.Transactions.DescribeAsync(session.Parsed.GetValue(Id)!, session.Cancellation);
        await LiveClients.WarnOfFencingAsync(session.Check, found.Id);
        if (!DryRun.IsRequested(session))
            await session.Admin.Transactions.TerminateAsync(found.Id, session.Cancellation);
        return ResultReport.Succeeded(session.Json, DryRun.Verb(session, "terminated", "terminate"), found.Id);
    }
}
