using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;
using Moldau.Operations.Insight;
using Moldau.Operations.Permissions;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds clients that flood the cluster with connections, requests or bytes, and those that a quota slows down.</summary>
internal static class FloodRules
{
    private const string Anonymous = "ANONYMOUS";

    // Each rate counts only with a total that no start of a client reaches.
    private const double ConnectsPerSecond = 5,
        ConnectsMin = 100,
        RequestsPerSecond = 100,
        RequestsMin = 1000,
        BytesPerSecond = 5 * 1024 * 1024,
        BytesMin = 16 * 1024 * 1024;

    private const double RequestsPerConnection = 20,
        CommitFactor = 10,
        MetadataFactor = 0.25;

    // A fetch that returns less has returned nothing, mostly.
    private const double EmptyFetchBytes = 10;

    // One client floods with bytes if it writes this many times as much as all others together.
    private const double Dominance = 10;

    public static IEnumerable<Finding> Apply(Evidence evidence)
    {
        double allBytes = evidence.Applications.Sum(static client => client.RecordsPerSecond.BytesIn);
        foreach (ClientActivity client in evidence.Applications.OrderByDescending(static client => client.RequestsPerSecond.Requests))
        {
            foreach (Throttling throttle in client.Throttles)
            {
                if (evidence.SeverityAt(throttle.LastMs) is { } severity)
                    yield return Throttled(evidence, client.Identity, throttle, severity);
            }

            double factor = evidence.Options.RateFactor;
            if (
                (
                    OfConnections(evidence, client, factor)
                    ?? OfRequests(evidence, client, factor)
                    ?? OfBytes(evidence, client, allBytes, factor)
                ) is
                { } flood
            )
                yield return flood;
        }
    }

    private static Finding Throttled(Evidence evidence, ClientIdentity client, Throttling throttle, Severity severity) =>
        new(
            RuleNames.ClientThrottled,
            severity,
            Subject.Client(client.ClientId),
            $"Client {Phrases.Client(client)} is throttled by the quota {throttle.Quota}"
                + (throttle.Limit is { } limit ? $"={limit.ToString("0.###", CultureInfo.InvariantCulture)}" : "")
                + $": {Numbers.Of(throttle.Count, "pause")} of {Numbers.Of(throttle.TotalMs / Math.Max(1, throttle.Count))} ms on average, the last {evidence.Ago(throttle.LastMs)}.",
            [new Remedy("If the client needs more, find its quota, and raise it with 'moldau quota set'.", ShellCommand.Of("quota list"))]
        );

    private static Finding? OfConnections(Evidence evidence, ClientActivity client, double factor) =>
        client.RequestsPerSecond.Connects > ConnectsPerSecond * factor && client.Requests.Connects - client.Connections >= ConnectsMin
            ? Flood(
                client,
                Severity.Warning,
                $"with connections: it opens {Phrases.Rate(client.RequestsPerSecond.Connects)} a second",
                new Remedy("Let the application keep one producer or consumer, instead of creating one for each record."),
                new Remedy(
                    "Until then, limit its address."
                        + Also(Others(evidence, client.Identity, [new(QuotaEntityType.Ip, client.Identity.Address)])),
                    ShellCommand.Of("quota set", "connection_creation_rate=5").With("--ip", client.Identity.Address)
                )
            )
            : null;

    private static Finding? OfRequests(Evidence evidence, ClientActivity client, double factor) =>
        client
            .Apis.Where(api => api.Requests >= RequestsMin && api.PerSecond > LimitOf(client, api) * factor && IsWaste(client, api))
            .MaxBy(static api => api.PerSecond)
            is { } most
            ? Flood(
                client,
                Severity.Warning,
                $"with requests: {Phrases.Rate(most.PerSecond)} {most.Api} requests a second",
                new Remedy(AdviceFor(most.Api)),
                Limit(evidence, client.Identity, "Until then, limit it.", "request_percentage=10")
            )
            : null;

    // Processes with the same client id and address count as one client. Many frameworks commit after each poll. Metadata is
    // needed once in minutes, and is expensive.
    private static double LimitOf(ClientActivity client, ApiActivity api) =>
        Math.Max(RequestsPerSecond, RequestsPerConnection * client.Connections)
        * api.Api switch
        {
            "OffsetCommit" => CommitFactor,
            "Metadata" => MetadataFactor,
            _ => 1,
        };

    // Requests that move records, or belong to their transactions, are the purpose of a cluster.
    private static bool IsWaste(ClientActivity client, ApiActivity api) =>
        api.Api switch
        {
            "Fetch" or "ShareFetch" => client.RecordsPerSecond.BytesOut < api.PerSecond * EmptyFetchBytes,
            "Produce" or "ShareAcknowledge" or "AddPartitionsToTxn" or "AddOffsetsToTxn" or "TxnOffsetCommit" or "EndTxn" => false,
            _ => true,
        };

    private static string AdviceFor(string api) =>
        api switch
        {
            "Fetch" or "ShareFetch" =>
                "They return nothing. In that consumer, raise fetch.max.wait.ms, and set fetch.min.bytes to at least 1.",
            "OffsetCommit" => "Let it commit after many records or some seconds, not after each record.",
            "Metadata" => "It asks in a loop, or for a topic that does not exist. Check metadata.max.age.ms and retry.backoff.ms.",
            _ => "The application sends them in a loop, or repeats them without a pause.",
        };

    private static Finding? OfBytes(Evidence evidence, ClientActivity client, double allBytes, double factor)
    {
        double own = client.RecordsPerSecond.BytesIn,
            others = allBytes - own;
        if (
            own <= BytesPerSecond * factor
            || client.Records.BytesIn < BytesMin
            || others < 1
            || own < others * Dominance
            || client.Throttles.Count > 0
        )
            return null;
        return Flood(
            client,
            Severity.Notice,
            $"with records: {ByteSize.Text((long)own)}/s to {Phrases.List(client.Topics.Where(static each => each.PerSecond.BytesIn > 0).Select(static each => each.Topic))}, "
                + $"{Phrases.Percent(own / allBytes)} of all that is written, and no quota limits it",
            Limit(
                evidence,
                client.Identity,
                "If others suffer from it, limit it.",
                $"producer_byte_rate={Math.Max(1, (long)own / 2 / (1024 * 1024))}M"
            )
        );
    }

    // The narrowest quota that covers the client. None is proposed if that is shared by applications which have nothing in common.
    private static Remedy Limit(Evidence evidence, ClientIdentity client, string advice, string limit)
    {
        QuotaEntityPart[] user = client.User == Anonymous ? [] : [new(QuotaEntityType.User, client.User)],
            id = client.ClientId.Length == 0 ? [] : [new(QuotaEntityType.ClientId, client.ClientId)];
        bool isDefault = DefaultClientIds.Contains(client.ClientId);
        string[] others = Others(evidence, client, [.. user, .. id]);
        if (user.Length == 0 && isDefault)
            return new Remedy(
                $"To limit it with 'moldau quota set {limit}', first give it a client.id or a user of its own: a quota would throttle every "
                    + $"application that has {(id.Length == 0 ? "no id" : $"the default id {client.ClientId}")}"
                    + (others.Length > 0 ? $", such as {Phrases.List(others)}." : ".")
            );
        ShellCommand command = ShellCommand.Of("quota set", limit);
        command = user.Length > 0 ? command.With("--user", client.User) : command;
        return new Remedy(
            advice
                + (isDefault ? $" The quota applies to all applications of {client.User} without a client.id of their own." : "")
                + Also(others),
            id.Length > 0 ? command.With("--client-id", client.ClientId) : command
        );
    }

    private static string[] Others(Evidence evidence, ClientIdentity flooding, QuotaEntityPart[] entity) =>
        [
            .. from client in evidence.Applications
            where client.Identity != flooding && client.Connections > 0 && QuotaReach.Covers(entity, client.Identity)
            select Phrases.Client(client.Identity),
        ];

    private static string Also(string[] others) => others.Length > 0 ? $" That also limits {Phrases.List(others.Distinct())}." : "";

    private static Finding Flood(ClientActivity client, Severity severity, string how, params Remedy[] remedies) =>
        new(
            RuleNames.ClientFloods,
            severity,
            Subject.Client(client.Identity.ClientId),
            $"Client {Phrases.Client(client.Identity)} floods the cluster {how}.",
            remedies
        );
}
