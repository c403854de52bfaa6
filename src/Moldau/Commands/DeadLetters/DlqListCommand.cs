using System.CommandLine;
using Moldau.Operations.DeadLetters;
using Moldau.Operations.Formats;
using Moldau.Output;

namespace Moldau.Commands.DeadLetters;

/// <summary><c>moldau dlq list</c>.</summary>
internal static class DlqListCommand
{
    public static Command Create() =>
        Session
            .SetAction(SelectedLetters.AddTo(new Command("list", "Count dead letters by origin and cause.")), RunAsync)
            .WithExamples("moldau dlq list dlq.billing", "moldau dlq list dlq.billing --since -1h --json");

    private static async Task<int> RunAsync(Session session)
    {
        SelectedLetters letters = await SelectedLetters.FindAsync(session);
        RedriveReceipts receipts = await RedriveReceipts.ReadAsync(session, letters.Topic);
        var summary = new DeadLetterSummary();
        await foreach (DeadLetter letter in letters.ReadAsync())
            summary.Add(letter, isSentBack: receipts.SentAtMs(letter.Record) is not null);
        var listing = new Listing(
            new("Origin", "origin"),
            new("Group", "group"),
            new("Open", "open", true),
            new("Sent back", "sentBack", true),
            new("Incomplete", "incomplete", true),
            new("First", "first"),
            new("Last", "last"),
            new("Cause", "cause")
        );
        foreach (DeadLetterKind kind in summary.Kinds)
            listing.Add(
                kind.Origin,
                kind.Group,
                kind.Open,
                kind.SentBack,
                kind.Refused,
                Numbers.Time(kind.FirstMs),
                Numbers.Time(kind.LastMs),
                kind.Cause
            );
        if (session.Json)
            listing.Write(json: true);
        else if (listing.Count > 0)
            listing.WriteNames();
        else
            Console.Error.WriteLine("No dead letters.");
        return ExitCode.Success;
    }
}
