using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Operations;
using Moldau.Operations.Checks;
using Moldau.Operations.DeadLetters;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Security.Sasl;

namespace Moldau.Commands.DeadLetters;

/// <summary><c>moldau dlq redrive</c>.</summary>
/// <remarks>It has no <c>--yes</c>: the writer of a dead letter chooses its origin, so consent to any origin would be consent to any write.</remarks>
internal sealed class DlqRedriveCommand(Session session, SelectedLetters letters, long max)
{
    private const int NamedRefusalsMax = 10;

    private static readonly Option<long?> Max = new("--max", "-n") { Description = "Send back at most N dead letters.", HelpName = "N" };
    private static readonly Option<double?> Rate = new("--rate")
    {
        Description = "Send back at most N dead letters a second.",
        HelpName = "N",
    };

    private readonly DeadLetterSummary plan = new();
    private long refused;

    private ILookup<string, DeadLetterKind> Origins =>
        plan.Kinds.Where(static kind => kind.Origin is not null).ToLookup(static kind => kind.Origin!);

    public static Command Create() =>
        Session
            .SetAction(
                SelectedLetters.AddTo(
                    new Command(
                        "redrive",
                        "Send dead letters back to their partitions, each of them once. Asks unless --origin names their topics."
                    )
                    {
                        Max,
                        Rate,
                        DryRun.Option,
                    }
                ),
                RunAsync
            )
            .WithExamples(
                "moldau dlq redrive dlq.billing --dry-run",
                "moldau dlq redrive dlq.billing --origin orders",
                "moldau dlq redrive dlq.billing --origin orders --cause timeout --rate 100"
            );

    private static async Task<int> RunAsync(Session session)
    {
        long max = SelectedLetters.MaxOf(session.Parsed, Max);
        if (session.Parsed.GetValue(Rate) is not (null or >= 0.001))
            throw new UsageException($"{Rate.Name}: expected 0.001 or more records a second");
        return await new DlqRedriveCommand(session, await SelectedLetters.FindAsync(session), max).RunAsync();
    }

    private async Task<int> RunAsync()
    {
        long planned = await PlanAsync();
        await ShowPlanAsync();
        if (DryRun.IsRequested(session) || planned == 0)
            return Report(planned);
        if (!await IsConfirmedAsync())
            return ExitCode.Failure;
        HashSet<string?> origins = [.. Origins.Select(static origin => origin.Key)];
        await using Redrive redrive = await Redrive.BeginAsync(session, letters.Topic);
        redrive.Refused = Refuse;
        try
        {
            await redrive.ForgetExpiredAsync(letters.Extent);
            await redrive.SendAsync(
                letters.ReadAsync().Where(letter => letter.Refusal is null && origins.Contains(letter.Origin)),
                max,
                session.Parsed.GetValue(Rate)
            );
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException)
        {
            Console.Error.WriteLine($"At least {Numbers.Of(redrive.Sent, "dead letter")} had been sent back. The same command continues.");
            throw;
        }

        return Report(redrive.Sent);
    }

    // Returns the number of dead letters to send.
    private async Task<long> PlanAsync()
    {
        RedriveReceipts receipts = await RedriveReceipts.ReadAsync(session, letters.Topic);
        var obstacles = new RedriveObstacles(session, letters.Topic);
        long planned = 0;
        await foreach (DeadLetter letter in letters.ReadAsync().Where(letter => receipts.SentAtMs(letter.Record) is null))
        {
            // A real run asks the origins when it sends.
            if ((DryRun.IsRequested(session) ? await obstacles.FindAsync(letter) : letter.Refusal) is { } refusal)
            {
                Refuse(letter, refusal);
                continue;
            }

            plan.Add(letter, isSentBack: false);
            if (++planned == max)
                break;
        }

        return planned;
    }

    private async Task ShowPlanAsync()
    {
        var readers = new TopicReaders(session.Check);
        foreach (IGrouping<string, DeadLetterKind> origin in Origins)
        {
            Console.Error.WriteLine(
                SafeText.OneLine($"To {origin.Key}: {Numbers.Of(origin.Sum(static kind => kind.Open), "dead letter")}")
            );
            await readers.BeforeRedriveAsync(origin.Key, [.. origin.Select(static kind => kind.Group)]);
        }
    }

    private async Task<bool> IsConfirmedAsync()
    {
        if (session.IsSpecified(SelectedLetters.Origin))
            return true;
        if (Console.IsInputRedirected)
            throw new UsageException(
                $"nothing was sent back: a dead letter can name any origin. Name the topics above that may be written, each with {SelectedLetters.Origin.Name}"
            );
        return await Confirmation.AskAsync("Write to these topics?", session.Cancellation);
    }

    private void Refuse(DeadLetter letter, string reason)
    {
        if (++refused <= NamedRefusalsMax)
            Terminal.Warning(SafeText.OneLine($"record {letter.Record.Partition.Partition}:{letter.Record.Offset} is left out. {reason}"));
    }

    private int Report(long sent)
    {
        bool isDryRun = DryRun.IsRequested(session);
        if (session.Json)
            JsonText.Write(
                new JsonObject
                {
                    ["topic"] = letters.Topic,
                    ["dryRun"] = isDryRun,
                    ["origins"] = JsonArrays.Of(Origins, static origin => JsonValue.Create(origin.Key)),
                    ["sentBack"] = sent,
                    ["leftOut"] = refused,
                }
            );
        else
            Console.Out.WriteLine($"{DryRun.Verb(session, "sent", "send")} back {Numbers.Count(sent, "dead letter")}");
        if (refused == 0)
            return ExitCode.Success;
        Terminal.Error($"{Numbers.Count(refused, "dead letter")} cannot be sent back");
        return ExitCode.Failure;
    }
}
