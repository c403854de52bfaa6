using Moldau.Insight;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds clients whose connections, credentials or records are refused, and consumers that may not join their group.</summary>
internal static class RefusalRules
{
    // Fewer failed logins are probably a mistyped password, and only a notice.
    private const int FailedLoginsMin = 3;

    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        [
            // The console writes for others, over HTTP.
            .. from client in evidence.Insight.Clients
            where !client.IsNode
            from refusal in client.Refusals
            let severity = evidence.SeverityAt(refusal.LastMs)
            where severity is not null && !TransactionRules.IsRoutineOfRegistry(client, refusal.Error)
            orderby refusal.LastMs descending
            select Refused(evidence, client.Identity, refusal, severity.Value),
            .. from each in evidence.RecentEvents.Reverse()
            where
                (each.Is(EventCatalog.MemberRefused) && !DuplicateConsumerRules.IsAboutInstance(each))
                || each.Is(EventCatalog.TopologyRefused)
            select OfMigration(evidence, each) ?? OfMember(evidence, each),
            .. evidence
                .RecentEvents.Reverse()
                .Where(static each => each.Is(EventCatalog.LoginRefused))
                .Select(each => OfLogin(evidence, each)),
            .. evidence
                .RecentEvents.Reverse()
                .Where(static each => each.Is(EventCatalog.ConnectionRefused))
                .Select(each => OfConnection(evidence, each)),
        ];

    // The broker answers in the words of Apache Kafka, which calls each assignor custom that puts user data into its assignments.
    private static Finding? OfMigration(Evidence evidence, ClusterEvent refusal)
    {
        if (refusal.Text(EventField.Reason)?.Contains("custom assignor", StringComparison.Ordinal) != true)
            return null;
        string? assignor = evidence.Groups.FirstOrDefault(each => each.Id == refusal.Subject)?.Latest.Protocol;
        return new Finding(
            RuleNames.GroupRefused,
            evidence.SeverityAt(refusal.LastMs)!.Value,
            Subject.Group(refusal.Subject),
            $"Group {refusal.Subject} cannot move to the consumer protocol (KIP-848) while it has classic members, so client {Phrases.Client(refusal)} "
                + $"may not join ({Numbers.Of(refusal.Count, "time")}, last {evidence.Ago(refusal.LastMs)}). Their assignor"
                + $"{(assignor is [_, ..] ? $" {assignor}" : "")} puts user data into its assignments, as cooperative-sticky of librdkafka does. "
                + "That cannot be converted, on Apache Kafka either.",
            [
                new Remedy(
                    "Stop all these members, and then start them with group.protocol=consumer. The group keeps its committed offsets.",
                    ShellCommand.Of("group members", refusal.Subject)
                ),
            ]
        );
    }

    private static Finding OfMember(Evidence evidence, ClusterEvent refusal)
    {
        MissingAccess missing = MissingAccess.Of(
            evidence,
            refusal.Text(EventField.User),
            refusal.Text(EventField.Address),
            refusal.Text(EventField.Error)
        );
        return new Finding(
            RuleNames.GroupRefused,
            evidence.SeverityAt(refusal.LastMs)!.Value,
            Subject.Group(refusal.Subject),
            $"{refusal.Message} ({Numbers.Of(refusal.Count, "time")}, last {evidence.Ago(refusal.LastMs)}).{missing.Text}",
            [
                .. missing.Remedies,
                new Remedy(
                    $"{AdviceFor(evidence, refusal)} These are the members that it has to agree with.",
                    ShellCommand.Of("group members", refusal.Subject)
                ),
            ]
        );
    }

    private static string AdviceFor(Evidence evidence, ClusterEvent refusal) =>
        refusal.Text(EventField.Error) == "INCONSISTENT_GROUP_PROTOCOL"
        && evidence.Groups.FirstOrDefault(each => each.Id == refusal.Subject)?.Latest is { Type: "classic", Protocol.Length: > 0 } group
            ? $"The group is of the type {group.ProtocolType} and uses {group.Protocol}. Add that to the partition.assignment.strategy of the "
                + "consumer, or stop all members and start them with the new one."
            : "Correct the settings or permissions of that consumer.";

    private static Finding OfConnection(Evidence evidence, ClusterEvent refusal) =>
        new(
            RuleNames.ClientErrors,
            // A health check or a port scan looks the same.
            Severity.Notice,
            Subject.Client(refusal.Subject),
            $"{refusal.Message} (broker {refusal.Node}, {Numbers.Of(refusal.Count, "time")}, last {evidence.Ago(refusal.LastMs)}).",
            [new Remedy("Correct the client at that address, or the listener. The client itself sees only a closed connection.")]
        );

    private static Finding OfLogin(Evidence evidence, ClusterEvent refusal) =>
        new(
            RuleNames.ClientErrors,
            refusal.Count >= FailedLoginsMin ? evidence.SeverityAt(refusal.LastMs)!.Value : Severity.Notice,
            Subject.Client(refusal.Subject),
            $"{refusal.Message} ({Numbers.Of(refusal.Count, "time")}, last {evidence.Ago(refusal.LastMs)}).",
            [new Remedy($"Its mechanism, name, password or token is wrong. The log of broker {refusal.Node} says which (event 90).")]
        );

    private static Finding Refused(Evidence evidence, ClientIdentity client, RecordRefusal refusal, Severity severity)
    {
        (string? cause, IReadOnlyList<Remedy> remedies) =
            refusal.Error == "KAFKA_STORAGE_ERROR"
                ? DiskRules.ExplainRefusal(evidence, BrokersOf(evidence, refusal))
                : (null, [RemedyFor(evidence, client, refusal)]);
        MissingAccess missing = MissingAccess.Of(evidence, client.User, client.Address, refusal.Error);
        return new Finding(
            RuleNames.RecordsRefused,
            severity,
            Subject.Topic(refusal.Topic),
            $"Topic {refusal.Topic} has refused {Numbers.Of(refusal.Records, "record")} of client {Phrases.Client(client)}, retries included, last {evidence.Ago(refusal.LastMs)}: {refusal.Error}"
                + (
                    refusal.Error == "MESSAGE_TOO_LARGE" ? $" for a batch of {Numbers.Of(refusal.Bytes)} bytes"
                    : (refusal.Reason ?? cause) is { } reason ? $": {reason}"
                    : ""
                )
                + (refusal.Setting is { } setting ? $" ({setting}={refusal.Limit})." : ".")
                + missing.Text,
            refusal.Error == "TOPIC_AUTHORIZATION_FAILED" || missing.Remedies.Count == 0 ? remedies : missing.Remedies
        );
    }

    private static int[] BrokersOf(Evidence evidence, RecordRefusal refusal) =>
        [
            .. from report in evidence.Insight.Reports
            where
                report
                    .Clients.SelectMany(static client => client.Refusals)
                    .Any(each => (each.Topic, each.Error) == (refusal.Topic, refusal.Error) && evidence.SeverityAt(each.LastMs) is not null)
            select report.Node,
        ];

    private static Remedy RemedyFor(Evidence evidence, ClientIdentity client, RecordRefusal refusal) =>
        (refusal.Error, refusal.Setting) switch
        {
            (_, "max.message.bytes" or "segment.bytes") when evidence.Number(refusal.Topic, refusal.Setting) >= refusal.Bytes => new(
                "The limit has been raised since. Send those records again, if the producer has given them up."
            ),
            (_, "max.message.bytes" or "segment.bytes") => new(
                "Send smaller records, compress them, or raise the limit.",
                ShellCommand
                    .Of("topic alter", refusal.Topic)
                    .With("--config", $"{refusal.Setting}={Math.Min(int.MaxValue, 2 * refusal.Bytes)}")
            ),
            ("TOPIC_AUTHORIZATION_FAILED", _) => new(
                "If the user shall write there, allow it.",
                ShellCommand.Of("acl add", client.User, "write", $"topic:{refusal.Topic}")
            ),
            ("NOT_ENOUGH_REPLICAS" or "NOT_ENOUGH_REPLICAS_AFTER_APPEND", _) => new(
                "Bring back the brokers and disks of the topic. Producers try again by themselves.",
                ShellCommand.Of("cluster status")
            ),
            _ when evidence.MirrorOf(refusal.Topic) is { } mirror => new(
                "Let the producer write to the source of the mirror, until the topic is promoted.",
                ShellCommand.Of("mirror status", mirror)
            ),
            (_, "cleanup.policy") => new("Give each record a key: the topic is compacted."),
            ("INVALID_TIMESTAMP", _) => new(
                "Correct the clock or the timestamps of the producer, or the limits of the topic.",
                Settings(refusal.Topic)
            ),
            _ => new("Correct the producer, or the settings of the topic.", Settings(refusal.Topic)),
        };

    private static ShellCommand Settings(string topic) => ShellCommand.Of("config describe", "topic").With("--name", topic).With("--all");
}
