using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations.Formats;
using Moldau.Output;

namespace Moldau.Commands.Transactions;

/// <summary><c>moldau transaction list</c>.</summary>
internal static class TransactionListCommand
{
    private static readonly Option<string[]> States = new("--state")
    {
        Description =
            "Only transactional ids whose last transaction is in this state: Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit or CompleteAbort; repeatable.",
        HelpName = "STATE",
    };
    private static readonly Option<long[]> Producers = new("--producer-id")
    {
        Description = "Only the transactional id of this producer; repeatable.",
        HelpName = "N",
    };
    private static readonly Option<double?> Age = new("--older-than")
    {
        Description = "Only transactional ids whose last transaction began longer ago than this, in seconds.",
        HelpName = "SECONDS",
    };
    private static readonly Option<string?> Pattern = new("--pattern")
    {
        Description = "Only transactional ids that match this regular expression.",
        HelpName = "REGEX",
    };

    public static Command Create() =>
        Session
            .SetAction(new Command("list", "List transactional ids.") { States, Producers, Age, Pattern }, RunAsync)
            .WithExamples("moldau transaction list", "moldau transaction list --state Ongoing --older-than 60");

    private static async Task<int> RunAsync(Session session)
    {
        var filter = new TransactionFilter
        {
            States = session.Parsed.GetValue(States)!,
            ProducerIds = session.Parsed.GetValue(Producers)!,
            OlderThan = session.Parsed.GetValue(Age) is { } age
                ? TimeArgument.Period(Age.Name, age, TimeSpan.FromSeconds(1), "seconds")
                : null,
            Pattern = session.Parsed.GetValue(Pattern),
        };
        var listing = new Listing(
            new("Transactional id", "transactionalId"),
            new("State", "state"),
            new("Producer", "producerId", true),
            new("Coordinator", "coordinator", true)
        );
        foreach (TransactionListing each in await session.Admin.Transactions.ListAsync(filter, session.Cancellation))
            listing.Add(each.Id, each.State, each.ProducerId, each.Coordinator);
        listing.Write(session.Json, ifEmpty: "There are no such transactions that you may see.");
        return ExitCode.Success;
    }
}
