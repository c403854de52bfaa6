using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds bounded resources that are running out, and clients that take more and more of one.</summary>
internal static class ResourceRules
{
    private const string InitProducerId = "InitProducerId";

    private const double LowShare = 0.75;

    // No application needs this many idle connections to one broker, or producers that write hardly anything. Those behind one gateway
    // together may, so that it takes many more for a warning.
    private const int LeakMin = 100,
        SevereLeakMin = 1000,
        GroupsMin = 50;

    // A large fleet of producers may have some hundreds in one partition.
    private const int KeptIdsMin = 1000;

    // A connection that was opened and forgotten has sent a few requests, and then one for metadata every few minutes.
    private const double RequestsOfUnused = 20,
        IdlePerSecond = 0.1,
        ProducersPerSecond = 0.1;

    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        [
            .. from report in evidence.Insight.Reports
            from use in report.Outlook?.Resources ?? []
            where use.Limit > 0 && use.Used >= use.Limit * LowShare
            select Low(report, use),
            .. from report in evidence.Insight.Reports
            from use in report.Outlook?.Resources ?? []
            where use is { Resource: ResourceUse.AddressConnections, Used: >= LeakMin } && IsIdle(report, use)
            group (report, use) by use.Holder into address
            let most = address.MaxBy(static each => each.use.Used)
            select Connections(most.report, most.use),
            .. Producers(evidence).ToArray() is [_, ..] culprits ? culprits : ProducerIds(evidence),
            .. Groups(evidence),
        ];

    private static Finding Low(NodeReport report, ResourceUse use) =>
        new(
            RuleNames.ResourceLow,
            (use.Resource, IsFull: use.Used >= use.Limit) switch
            {
                (ResourceUse.FetchSessions, false) => Severity.Notice,
                (not ResourceUse.FetchSessions, true) => Severity.Critical,
                _ => Severity.Warning,
            },
            Subject.Broker(report.Node),
            $"Broker {report.Node} uses {Numbers.Of(use.Used)} of {Numbers.Of(use.Limit)} {use.Resource}{(use.Setting is null ? "" : $" ({use.Setting})")}. "
                + EffectOf(use)
                + (
                    use.Holder is null
                        ? ""
                        : $" The largest holder is {use.Holder}, with {Numbers.Of(use.Held)}{ClientsAt(report, use.Holder)}."
                ),
            [RemedyFor(use)]
        );

    private static string EffectOf(ResourceUse use) =>
        use.Resource switch
        {
            ResourceUse.Descriptors => "Beyond that, new connections are refused; the rest of its limit is kept for files.",
            ResourceUse.Connections => "Beyond that, new connections wait.",
            ResourceUse.ProducerIds => "Beyond that, the oldest are forgotten, and their retries can be stored twice.",
            ResourceUse.StateBytes =>
                "Beyond that, new producers, groups and transactional ids are refused, and retry; existing ones are served.",
            ResourceUse.FetchSessions => "Beyond that, consumers list all their partitions in each fetch, which slows them and the broker.",
            _ => "Beyond that, more are refused.",
        };

    private static Remedy RemedyFor(ResourceUse use) =>
        use switch
        {
            { Resource: ResourceUse.Descriptors } => new(
                "Let clients close the connections that they do not need, or raise the limit (ulimit -n, LimitNOFILE= of a systemd unit) and restart the node.",
                ShellCommand.Of("client list")
            ),
            { Resource: ResourceUse.ProducerIds } => new(
                "Let applications keep one producer. Until then, forget idle ones sooner.",
                ShellCommand.Of("config set", "cluster", "producer.id.expiration.ms=3600000")
            ),
            { Resource: ResourceUse.StateBytes, Holder: "producers" } => new(
                "Give the broker more memory, or let applications keep one producer. Until then, forget idle ones sooner.",
                ShellCommand.Of("config set", "cluster", "producer.id.expiration.ms=3600000")
            ),
            { Resource: ResourceUse.StateBytes, Holder: "transactions" } => new(
                "Give the broker more memory, or let applications reuse their transactional ids. Unused ones expire after transactional.id.expiration.ms.",
                ShellCommand.Of("transaction list")
            ),
            { Resource: ResourceUse.StateBytes } => new(
                "Give the broker more memory, or delete the groups that are no longer used.",
                ShellCommand.Of("group list")
            ),
            { Setting: "max.connections" or "max.connections.per.ip" } => new(
                "Let clients close the connections that they do not need, or raise the limit.",
                ShellCommand.Of("config set", "cluster", $"{use.Setting}={Math.Min(int.MaxValue, 2 * use.Limit ?? 0)}")
            ),
            _ => new($"Stop the clients that are not needed, or raise {use.Setting ?? "the limit"}.", ShellCommand.Of("client list")),
        };

    private static IEnumerable<ClientActivity> ConnectedAt(NodeReport report, string? address) =>
        report.Clients.Where(each => each.Identity.Address == address && each.Connections > 0);

    // Java's clients number their default ids, so that each leaked one is a client of its own.
    private static IGrouping<(string Stem, string User), ClientActivity>? LargestAt(NodeReport report, string? address) =>
        ConnectedAt(report, address)
            .GroupBy(static each => (NameStem.Of(each.Identity.ClientId), each.Identity.User))
            .MaxBy(static same => same.Sum(static each => each.Connections));

    private static string ClientsAt(NodeReport report, string address) =>
        LargestAt(report, address) is { } most
            ? $", {Numbers.Of(most.Sum(static each => each.Connections))} of them by client {NameOf([.. most])}"
            : "";

    private static string NameOf(ClientActivity[] same) =>
        Phrases.Client(same.Length == 1 ? same[0].Identity : same[0].Identity with { ClientId = NameStem.Of(same[0].Identity.ClientId) });

    // Connections that have sent nothing belong to no client. The clients that a report omits are less busy than its last one.
    private static bool IsIdle(NodeReport report, ResourceUse use) =>
        ConnectedAt(report, use.Holder).Where(IsBusy).Sum(static each => each.Connections) <= use.Used - LeakMin
        && (report.OmittedClients == 0 || !IsBusy(report.Clients[^1]));

    private static bool IsBusy(ClientActivity client) =>
        client.IsNode
        || (
            client.Requests.Requests >= RequestsOfUnused * client.Connections
            && client.RequestsPerSecond.Requests > IdlePerSecond * client.Connections
        );

    private static Finding Connections(NodeReport report, ResourceUse use) =>
        new(
            RuleNames.ResourceLeak,
            use.Used >= SevereLeakMin ? Severity.Warning : Severity.Notice,
            Subject.Client(LargestAt(report, use.Holder)?.First().Identity.ClientId ?? use.Holder ?? ""),
            $"Address {use.Holder} leaks connections: it has {Numbers.Of(use.Used)} to broker {report.Node}{ClientsAt(report, use.Holder ?? "")}, "
                + "and hardly uses them. Each takes a file descriptor and memory.",
            [
                new Remedy("Let that application keep one producer or consumer, and close those that it creates."),
                new Remedy(
                    "Until then, limit each address. Leave room for the other brokers, and for clients behind one gateway.",
                    ShellCommand.Of("config set", "cluster", $"max.connections.per.ip={2 * use.Used}")
                ),
            ]
        );

    private static IEnumerable<Finding> Producers(Evidence evidence) =>
        from client in evidence.Applications
        group client by client.Identity with
        {
            ClientId = NameStem.Of(client.Identity.ClientId),
        } into same
        let ids = same.Sum(IdsTakenBy)
        where ids >= LeakMin && same.Sum(static each => each.Requests.ProduceRequests) < RequestsOfUnused * ids
        let lastMs = same.Max(static each => each.LastMs)
        let spanMs = lastMs - same.Min(static each => each.FirstMs)
        let severity = evidence.SeverityAt(lastMs)
        where severity is not null && ids >= spanMs / 1000.0 * ProducersPerSecond * evidence.Options.RateFactor
        let topics = same.SelectMany(static each => each.Topics)
            .Where(static each => each.Records.RecordsIn > 0)
            .Select(static each => each.Topic)
        select new Finding(
            RuleNames.ResourceLeak,
            ids >= SevereLeakMin ? severity.Value : Severity.Notice,
            Subject.Client(same.First().Identity.ClientId),
            $"Client {NameOf([.. same])} leaks producer ids: it has taken {Numbers.Rounded(ids)} in {Phrases.Time(spanMs)}, for "
                + $"{Numbers.Of((long)same.Sum(static each => each.Records.RecordsIn), "record")}{(topics.Any() ? $" to {Phrases.List(topics.Distinct())}" : "")}. "
                + "Brokers keep each in memory for producer.id.expiration.ms, and a transactional id for transactional.id.expiration.ms.",
            [
                new Remedy("Let that application keep one producer. One that lives for a single record can set enable.idempotence=false."),
                RemedyFor(new ResourceUse(ResourceUse.ProducerIds)),
            ]
        );

    private static double IdsTakenBy(ClientActivity client) =>
        client.Apis.Where(static each => each.Api == InitProducerId).Sum(static each => each.Requests)
        - client.Errors.Where(static each => each.Api == InitProducerId).Sum(static each => each.Count);

    // The ids outlast the clients that have taken them, and a slow leak shows only in their number.
    private static Finding[] ProducerIds(Evidence evidence) =>
        [
            .. from use in evidence.Insight.Reports.SelectMany(static report => report.Outlook?.Resources ?? [])
            where use is { Resource: ResourceUse.ProducerIds, Used: >= KeptIdsMin }
            group use by use.Holder into partition
            select new Finding(
                RuleNames.ResourceLeak,
                Severity.Notice,
                Subject.Cluster,
                $"Partition {partition.Key} keeps {Numbers.Of(partition.Max(static each => each.Used))} producer ids in memory. Unless that many "
                    + "producers run, an application leaks them.",
                [RemedyFor(partition.First())]
            ),
        ];

    private static IEnumerable<Finding> Groups(Evidence evidence) =>
        from GroupDescription each in evidence.Groups.Select(static watched => watched.Latest)
        where each.Members.Count == 0
        group each.Id by NameStem.Of(each.Id) into same
        where same.Count() >= GroupsMin
        select new Finding(
            RuleNames.ResourceLeak,
            Severity.Notice,
            Subject.Cluster,
            $"An application leaks groups: {Numbers.Of(same.Count())} without members are named {same.Key}, such as {same.First()}. Coordinators keep "
                + "each for offsets.retention.minutes, and a consumer with a new group id begins at its auto.offset.reset.",
            [
                new Remedy(
                    "Give it a fixed group.id, or let it assign partitions without a group.",
                    ShellCommand.Of("group list").With("--state", "Empty")
                ),
            ]
        );
}
