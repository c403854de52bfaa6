using Moldau.Insight;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds clients whose logins, records or requests are refused, and consumers that may not join their group.</summary>
internal static class RefusalRules
{
    // A topic that is being created is unknown for a moment.
    private const int UnknownTopicMin = 20;

    // Fewer failed logins are probably a mistyped password, and only a notice.
    private const int FailedLoginsMin = 3;

    // A client without a coordinator asks at least once a second. If it has not asked for this long, it has found one.
    private const int CoordinatorSearchesMin = 10,
        CoordinatorSearchMs = 5000;

    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        [
            // The console writes for others, over HTTP.
            .. from client in evidence.Insight.Clients
            where !client.IsNode
            from refusal in client.Refusals
            let severity = evidence.SeverityAt(refusal.LastMs)
            where severity is not null
            orderby refusal.LastMs descending
            select Refused(evidence, client.Identity, refusal, severity.Value),
            .. from each in evidence.RecentEvents.Reverse()
            where each.Is(EventCatalog.MemberRefused) || each.Is(EventCatalog.TopologyRefused)
            select new Finding(
                RuleNames.GroupRefused,
                evidence.SeverityAt(each.LastMs)!.Value,
                Subject.Group(each.Subject),
                $"{each.Message} ({Numbers.Of(each.Count, "time")}, last {evidence.Ago(each.LastMs)}).",
                [
                    new Remedy(
                        "Correct the settings or permissions of that consumer. These are the members that it has to agree with.",
                        ShellCommand.Of("group members", each.Subject)
                    ),
                ]
            ),
            .. evidence
                .RecentEvents.Reverse()
                .Where(static each => each.Is(EventCatalog.LoginRefused))
                .Select(each => OfLogin(evidence, each)),
            .. evidence.Applications.SelectMany(client => OfErrors(evidence, client)),
        ];

    private static Finding OfLogin(Evidence evidence, ClusterEvent refusal) =>
        new(
            RuleNames.ClientErrors,
            refusal.Count >= FailedLoginsMin ? evidence.SeverityAt(refusal.LastMs)!.Value : Severity.Notice,
            Subject.Client(refusal.Subject),
            $"{refusal.Message} ({Numbers.Of(refusal.Count, "time")}, last {evidence.Ago(refusal.LastMs)}).",
            [new Remedy($"Its name, password or token is wrong. The log of broker {refusal.Node} says which (event 90).")]
        );

    private static Finding Refused(Evidence evidence, ClientIdentity client, RecordRefusal refusal, Severity severity)
    {
        (string? cause, IReadOnlyList<Remedy> remedies) =
            refusal.Error == "KAFKA_STORAGE_ERROR"
                ? DiskRules.ExplainRefusal(evidence, BrokersOf(evidence, refusal))
                : (null, [RemedyFor(client, refusal)]);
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
                + (refusal.Setting is { } setting ? $" ({setting}={refusal.Limit})." : "."),
            remedies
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

    private static Remedy RemedyFor(ClientIdentity client, RecordRefusal refusal) =>
        (refusal.Error, refusal.Setting) switch
        {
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
            (_, "cleanup.policy") => new("Give each record a key: the topic is compacted."),
            ("INVALID_TIMESTAMP", _) => new(
                "Correct the clock or the timestamps of the producer, or the limits of the topic.",
                Settings(refusal.Topic)
            ),
            _ => new("Correct the producer, or the settings of the topic.", Settings(refusal.Topic)),
        };

    private static ShellCommand Settings(string topic) => ShellCommand.Of("config describe", "topic").With("--name", topic).With("--all");

    // Refused records and members have findings of their own.
    private static IEnumerable<Finding> OfErrors(Evidence evidence, ClientActivity client) =>
        from error in client.Errors
        where error.Api is not ("JoinGroup" or "ConsumerGroupHeartbeat" or "ShareGroupHeartbeat" or "StreamsGroupHeartbeat")
        where !client.Refusals.Any(refusal => refusal.Error == error.Error)
        let severity = evidence.SeverityAt(error.LastMs)
        let remedy = RemedyFor(client, error) ?? WithoutCoordinator(evidence, error)
        where severity is not null && remedy is not null
        group (error, severity, remedy) by error.Error into same
        let last = same.First()
        select new Finding(
            RuleNames.ClientErrors,
            // A client that has left was a mistyped command, or has been stopped.
            client.Connections > 0
                ? last.severity!.Value
                : Severity.Notice,
            Subject.Client(client.Identity.ClientId),
            $"Client {Phrases.Client(client.Identity)} has got {same.Key} for {Numbers.Of(same.Sum(static each => each.error.Count), "request")} "
                + $"({string.Join(", ", same.Select(static each => each.error.Api))}), last {evidence.Ago(last.error.LastMs)}."
                + (
                    same.Select(static each => each.error.Subject).OfType<string>().FirstOrDefault() is { } subject
                        ? $" It has asked for {subject}."
                        : ""
                ),
            [last.remedy!]
        );

    // Only in a healthy cluster: a broker that is down also leaves clients without a coordinator, and has its own finding.
    private static Remedy? WithoutCoordinator(Evidence evidence, ClientError error) =>
        error is { Api: "FindCoordinator", Error: "COORDINATOR_NOT_AVAILABLE", Count: >= CoordinatorSearchesMin }
        && evidence.Insight.NowMs - error.LastMs <= CoordinatorSearchMs
        && evidence.Status.Faults.Count == 0
            ? new(
                "Its group or transaction has no coordinator, usually because the internal topic cannot be created: the cluster has "
                    + $"{Numbers.Of(evidence.View.Cluster.Brokers.Count, "broker")}, and offsets.topic.replication.factor and "
                    + "transaction.state.log.replication.factor are 3 by default. Start more brokers, or lower these and "
                    + "transaction.state.log.min.isr, and restart. The log of the broker has the reason (event 12)."
            )
            : null;

    private static Remedy? RemedyFor(ClientActivity client, ClientError error) =>
        error.Error switch
        {
            "UNKNOWN_SERVER_ERROR" => new("That is a bug, and the log of the broker has the details (event 1). Please report it."),
            "OFFSET_OUT_OF_RANGE" when error.Api == "Fetch" => new(
                "It has asked for records that are not there: usually retention had deleted them before it read them. "
                    + "It goes on at its auto.offset.reset. Raise retention.ms or retention.bytes, or let it read faster."
            ),
            "UNKNOWN_TOPIC_OR_PARTITION" when error.Count >= UnknownTopicMin && client.Connections > 0 && client.Topics.Count == 0 => new(
                "It waits for a topic that does not exist. Compare the name in its configuration.",
                ShellCommand.Of("topic list")
            ),
            _ when error.Error.EndsWith("_AUTHORIZATION_FAILED", StringComparison.Ordinal) => new(
                "The user lacks a permission. The error of the client names the resource, and so does the audit log (moldau.audit.file).",
                ShellCommand.Of("acl list").With("--user", client.Identity.User)
            ),
            _ => null,
        };
}
