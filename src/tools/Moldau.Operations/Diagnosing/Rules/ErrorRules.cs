using Moldau.Insight;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds clients that get an error which does not pass by itself, and names the cause.</summary>
internal static class ErrorRules
{
    // A topic that is being created is unknown for a moment.
    private const int UnknownTopicMin = 20;

    // A client that retries does so at least once a second. If it has not for this long, it has got through.
    private const int RetriesMin = 10,
        RetryMs = 5000;

    private const double LastingShare = 0.25;

    // Errors that are wrong from the first one on.
    private static readonly Dictionary<string, string> Causes = new()
    {
        ["UNKNOWN_SERVER_ERROR"] = "That is a bug, and the log of the broker has the details (event 1). Please report it.",
        ["INVALID_TRANSACTION_TIMEOUT"] =
            "Its transaction.timeout.ms is above the transaction.max.timeout.ms of the brokers, 15 min by default. Lower the one, or raise the other.",
        ["INVALID_PRODUCER_ID_MAPPING"] =
            "Its transactional id has expired, because it was idle for transactional.id.expiration.ms. Let it create a new producer, or raise that.",
        ["OFFSET_METADATA_TOO_LARGE"] = "Its commits are refused. Shorten their metadata, or raise offset.metadata.max.bytes.",
        ["INVALID_COMMIT_OFFSET_SIZE"] = "Its commits are too large for __consumer_offsets. Raise max.message.bytes of that topic.",
        ["INVALID_TOPIC_EXCEPTION"] = "The name is invalid: it may have up to 249 letters, digits, dots, dashes and underscores.",
        ["INVALID_REPLICATION_FACTOR"] =
            "It creates a topic with more replicas than there are brokers. Lower its replication factor, or start more.",
        ["TOPIC_DELETION_DISABLED"] = "The cluster has delete.topic.enable=false.",
        ["LISTENER_NOT_FOUND"] =
            "A broker lacks the listener that this client uses. Add it to listeners and advertised.listeners of all brokers.",
        ["SHARE_SESSION_LIMIT_REACHED"] = "Stop the share consumers that are not needed, or raise group.share.max.share.sessions.",
    };

    // Errors that are normal now and then, and a problem if they last.
    private static readonly Dictionary<string, string> LastingCauses = new()
    {
        ["UNKNOWN_MEMBER_ID"] =
            "It uses a group in which it is no member. Usually it was removed for exceeding max.poll.interval.ms or session.timeout.ms, as the events of the group tell. "
            + "Only if it assigns partitions itself while others subscribe does it need a group.id of its own.",
        ["ILLEGAL_GENERATION"] = "It commits after its group has rebalanced, so that records are read twice. Lower max.poll.records.",
        ["OUT_OF_ORDER_SEQUENCE_NUMBER"] =
            "The partition has lost earlier batches of this producer, or two threads share its id. Let it create a new producer.",
        ["COORDINATOR_LOAD_IN_PROGRESS"] = "Its coordinator is still loading. That takes long if its internal topic is not compacted.",
        ["REQUEST_TIMED_OUT"] = "Replicas or the controller answer more slowly than its request.timeout.ms allows.",
    };

    // Only a notice: for a monitoring tool, an error may be the usual answer.
    private static readonly Remedy Unexplained = new(
        "It repeats a request that keeps failing. Its own log has the message of the broker.",
        ShellCommand.Of("client list")
    );

    // Answers to questions, and errors that other rules explain.
    private static readonly HashSet<string> Routine =
    [
        "TOPIC_ALREADY_EXISTS",
        "GROUP_ID_NOT_FOUND",
        "TRANSACTIONAL_ID_NOT_FOUND",
        "RESOURCE_NOT_FOUND",
        "ELECTION_NOT_NEEDED",
        "SECURITY_DISABLED",
        "DELEGATION_TOKEN_AUTH_DISABLED",
        "CONCURRENT_TRANSACTIONS",
        "UNSTABLE_OFFSET_COMMIT",
        "REBALANCE_IN_PROGRESS",
        "THROTTLING_QUOTA_EXCEEDED",
        "UNKNOWN_TOPIC_OR_PARTITION",
        "PRODUCER_FENCED",
        "FENCED_INSTANCE_ID",
        "INVALID_PRODUCER_EPOCH",
        "KAFKA_STORAGE_ERROR",
        "REPLICA_NOT_AVAILABLE",
        "CORRUPT_MESSAGE",
    ];

    // Refused records and members have findings of their own.
    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        from client in evidence.Applications
        from error in client.Errors
        where
            error.Api is not ("ApiVersions" or "JoinGroup" or "ConsumerGroupHeartbeat" or "ShareGroupHeartbeat" or "StreamsGroupHeartbeat")
        where evidence.SeverityAt(error.LastMs) is not null && !client.Refusals.Any(refusal => refusal.Error == error.Error)
        where !TransactionRules.IsRoutineOfRegistry(client, error.Error)
        let remedy = RemedyFor(evidence, client, error) ?? WhileLasting(evidence, client, error)
        where remedy is not null
        group (error, remedy) by (client, error.Error) into same
        select Found(evidence, same.Key.client, [.. same.Select(static each => each.error)], same.First().remedy);

    /// <summary>Returns the topic for which a client has last got an error; null if the error is about something else.</summary>
    public static string? TopicOf(ClientError error) => error.Subject?.Split(' ', 2) is ["topic", var topic] ? topic : null;

    private static Finding Found(Evidence evidence, ClientActivity client, ClientError[] errors, Remedy remedy)
    {
        ClientError last = errors[0];
        MissingAccess missing = MissingAccess.Of(evidence, client.Identity.User, client.Identity.Address, last.Error);
        string? subject = errors.Select(static each => each.Subject).OfType<string>().FirstOrDefault();
        return new Finding(
            RuleNames.ClientErrors,
            // A client that has left was a mistyped command, or has been stopped.
            client.Connections > 0
            && remedy != Unexplained
                ? evidence.SeverityAt(last.LastMs)!.Value
                : Severity.Notice,
            Subject.Client(client.Identity.ClientId),
            $"Client {Phrases.Client(client.Identity)} has got {last.Error} for {Numbers.Of(errors.Sum(static each => each.Count), "request")} "
                + $"({string.Join(", ", errors.Select(static each => each.Api))}), last {evidence.Ago(last.LastMs)}."
                + (subject is null ? "" : $" It has asked for {subject}{DeletionOf(evidence, subject)}.")
                + missing.Text,
            [.. missing.Remedies, remedy]
        );
    }

    private static string DeletionOf(Evidence evidence, string subject) =>
        evidence.EventsOf(EventCatalog.TopicDeleted).LastOrDefault(each => subject == $"topic {each.Subject}") is { } deleted
        && !evidence.HasTopic(deleted.Subject)
            ? $", which client {Phrases.Client(deleted)} has deleted {evidence.Ago(deleted.LastMs)}"
            : "";

    private static Remedy? RemedyFor(Evidence evidence, ClientActivity client, ClientError error) =>
        error.Error switch
        {
            "OFFSET_OUT_OF_RANGE" when error.Api == "Fetch" => new(
                "It has asked for records that are not there: usually retention had deleted them before it read them. "
                    + "It goes on at its auto.offset.reset, or fails. Raise retention.ms or retention.bytes, or let it read faster."
            ),
            "UNKNOWN_TOPIC_OR_PARTITION" when error.Count >= UnknownTopicMin && WaitsForTopic(evidence, client, error) => new(
                "It waits for a topic or partition that does not exist. Compare the name in its configuration.",
                ShellCommand.Of("topic list")
            ),
            _ when error.Error.EndsWith("_AUTHORIZATION_FAILED", StringComparison.Ordinal) => new(
                "These are the ACLs of the user. One that denies overrides those that allow.",
                ShellCommand.Of("acl list").With("--user", client.Identity.User)
            ),
            _ => Causes.TryGetValue(error.Error, out string? cause) ? new(cause) : null,
        };

    private static bool WaitsForTopic(Evidence evidence, ClientActivity client, ClientError error) =>
        TopicOf(error) is { } topic
            ? !evidence.HasTopic(topic)
            : client.Connections > 0 && (client.Topics.Count == 0 || evidence.Insight.NowMs - error.LastMs <= RetryMs);

    // Only in a healthy cluster: a broker that is down causes errors of all kinds, and has its own finding.
    private static Remedy? WhileLasting(Evidence evidence, ClientActivity client, ClientError error)
    {
        if (error.Count < RetriesMin || evidence.Insight.NowMs - error.LastMs > RetryMs || evidence.Status.Faults.Count > 0)
            return null;
        if (error is { Api: "FindCoordinator", Error: "COORDINATOR_NOT_AVAILABLE" })
            return new(
                "Its group or transaction has no coordinator, usually because the internal topic cannot be created: the cluster has "
                    + $"{Numbers.Of(evidence.View.Cluster.Brokers.Count, "broker")}, and offsets.topic.replication.factor and "
                    + "transaction.state.log.replication.factor are 3 by default. Start more brokers, or lower these and "
                    + "transaction.state.log.min.isr, and restart. The log of the broker has the reason (event 12)."
            );
        double requests = client.Apis.FirstOrDefault(each => each.Api == error.Api)?.Requests ?? 0;
        return error.Count < requests * LastingShare || Routine.Contains(error.Error) ? null
            : LastingCauses.TryGetValue(error.Error, out string? cause) ? new(cause, ShellCommand.Of("client list"))
            : Unexplained;
    }
}
