using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Operations.Alerts;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Registry.Store;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds transactions that stay open, time out or cannot end, and producers that fence each other.</summary>
internal static class TransactionRules
{
    // One replaced producer is a restart.
    private const int FencedMin = 3;

    public static IEnumerable<Finding> Apply(Evidence evidence) => [.. OfOpen(evidence), .. OfEvents(evidence)];

    /// <summary>Returns a clause with the transaction, its client and its age.</summary>
    public static string Describe(Evidence evidence, LastingTransaction transaction)
    {
        string age = Phrases.Time(evidence.NowMs - transaction.SinceMs);
        if (transaction.Id is not { } id)
            return $"a transaction of producer {transaction.ProducerId} has been open for at least {age}, which no coordinator tells this user of";
        ClientIdentity? client = evidence
            .Insight.Clients.Where(each => each.TransactionalIds.Contains(id))
            .MaxBy(static each => each.LastMs)
            ?.Identity;
        return $"transaction {id}{(client is null ? "" : $" (client {client.ClientId}, {client.Address})")} has been open for {age}";
    }

    /// <summary>Returns the transaction with offsets of a group, for whose end a member waits before it reads; null if there is none.</summary>
    public static LastingTransaction? WithOffsetsOf(Evidence evidence, string group, MemberDescription member)
    {
        bool waits = evidence
            .Applications.Where(client => client.Identity.ClientId == member.ClientId)
            .SelectMany(static client => client.Errors)
            .Any(error => error.Error == "UNSTABLE_OFFSET_COMMIT" && evidence.SeverityAt(error.LastMs) == Severity.Warning);
        if (!waits)
            return null;
        HashSet<string?> ids =
        [
            .. evidence.Applications.Where(client => client.Groups.Contains(group)).SelectMany(static client => client.TransactionalIds),
        ];
        return evidence.Transactions.FirstOrDefault(each => ids.Contains(each.Id));
    }

    /// <summary>
    /// Returns whether an error only tells a schema registry that its transactional id has expired, or that another node has taken it. The
    /// registry then takes the id again, and repeats its change (docs/design/who-is-in-charge.md#fenced-writer).
    /// </summary>
    public static bool IsRoutineOfRegistry(ClientActivity client, string error) =>
        error is "INVALID_PRODUCER_ID_MAPPING" or "UNKNOWN_PRODUCER_ID" or "INVALID_PRODUCER_EPOCH" or "PRODUCER_FENCED"
        && client.TransactionalIds is [SchemaTopic.TransactionalId];

    public static Remedy[] RemediesFor(Evidence evidence, LastingTransaction transaction) =>
        transaction is { Id: { } id, Timeout: { } timeout }
            ?
            [
                new Remedy(
                    $"If its producer hangs or is gone, abort it. Otherwise the coordinator does so in {Phrases.Time(transaction.SinceMs + (long)timeout.TotalMilliseconds - evidence.NowMs)} (transaction.timeout.ms).",
                    ShellCommand.Of("transaction terminate", id)
                ),
            ]
            :
            [
                new Remedy(
                    "As a user who may describe all transactions, check that it hangs.",
                    ShellCommand
                        .Of("transaction find-hanging", transaction.Partitions[0].Topic)
                        .With("--idle", (long)evidence.Options.Behind.TotalSeconds)
                ),
                new Remedy(
                    "Then abort it.",
                    ShellCommand
                        .Of("transaction abort", transaction.Partitions[0].Topic)
                        .With("--partition", transaction.Partitions[0].Partition)
                        .With("--start-offset", evidence.Partitions[transaction.Partitions[0]].HeldAt ?? 0)
                ),
            ];

    // Some applications keep a transaction open from one checkpoint to the next.
    private static IEnumerable<Finding> OfOpen(Evidence evidence) =>
        from open in evidence.Transactions.Except(
            evidence
                .Groups.SelectMany(watched => watched.Behind.Select(each => LagRules.BlockerOf(evidence, watched, each)))
                .OfType<LastingTransaction>()
        )
        where evidence.NowMs - open.SinceMs >= evidence.Options.Behind.TotalMilliseconds
        select new Finding(
            RuleNames.TransactionOpen,
            open.Id is null || SharedAlerts.ConsumerBehind.IsRaisedBy((evidence.NowMs - open.SinceMs) / 1000.0)
                ? Severity.Warning
                : Severity.Notice,
            open.Id is { } id ? Subject.Transaction(id) : Subject.Topic(open.Partitions[0].Topic),
            $"Readers of committed records cannot go on in {Phrases.Partitions(open.Partitions)}: {Describe(evidence, open)}.",
            RemediesFor(evidence, open)
        );

    private static IEnumerable<Finding> OfEvents(Evidence evidence) =>
        from each in evidence.RecentEvents
        where each.SubjectType == SubjectTypes.Transaction
        group each by (each.Kind, each.Subject) into same
        let last = same.Last()
        let count = same.Sum(static each => each.Count)
        let advice = AdviceFor(evidence, last, count)
        where advice is not null
        select new Finding(
            RuleNames.TransactionFailing,
            evidence.SeverityAt(last.LastMs)!.Value,
            Subject.Transaction(last.Subject),
            $"{last.Message}. {(count == 1 ? "That was" : $"That happened {count} times, last")} {evidence.Ago(last.LastMs)}.{UsersOf(evidence, last.Subject)}",
            [new Remedy(advice, ShellCommand.Of("transaction describe", last.Subject))]
        );

    private static string UsersOf(Evidence evidence, string id)
    {
        string[] clients =
        [
            .. from client in evidence.Insight.Clients where client.TransactionalIds.Contains(id) select Phrases.Client(client.Identity),
        ];
        return clients.Length > 0 ? $" Written with this id by {Phrases.List(clients)}." : "";
    }

    private static string? AdviceFor(Evidence evidence, ClusterEvent each, long count) =>
        each.Is(EventCatalog.TransactionTimedOut) ? "Its producer has died or hangs, or needs a longer transaction.timeout.ms."
        : each.Is(EventCatalog.MarkerFailing) ? "Bring back the leader and the replicas of that partition. The coordinator keeps trying."
        // Schema registries share their id on purpose, and take it from each other to write
        // (docs/design/who-is-in-charge.md#fenced-writer).
        : each.Subject == SchemaTopic.TransactionalId ? null
        : each.Is(EventCatalog.ProducerFenced) && count - TimeoutsOf(evidence, each.Subject) >= FencedMin
            ? "Two processes seem to share this transactional.id. Give each its own."
        : null;

    // Each timeout fences a producer too, although it is the only one.
    private static long TimeoutsOf(Evidence evidence, string id) =>
        evidence.EventsOf(EventCatalog.TransactionTimedOut).Where(each => each.Subject == id).Sum(static each => each.Count);
}
