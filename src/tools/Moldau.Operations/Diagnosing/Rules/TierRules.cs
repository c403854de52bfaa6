using Moldau.Insight;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Health;
using Moldau.Protocol;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds brokers that lack an object store, or fail to read or delete in it.</summary>
internal static class TierRules
{
    public static readonly Remedy RepairStore = new(
        "Remove that cause. 'moldau store check' with the configuration of the broker tries its object store. The broker goes on by itself.",
        ShellCommand.Of("event list").With("--kind", EventCatalog.TierFailed.Name)
    );

    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        from report in evidence.Insight.Reports
        from finding in new[]
        {
            StoreMissing(evidence, report),
            ReadsFail(evidence, report.Node),
            CacheIsFull(evidence, report.Node),
            ReplicaWaits(evidence, report.Node),
            OtherFailure(evidence, report),
        }
        where finding is not null
        select finding;

    /// <summary>Returns the partitions that lack a replica for a reason that these rules name.</summary>
    public static IEnumerable<TopicPartition> Hindered(Evidence evidence) =>
        evidence.Insight.Reports.SelectMany(report => Unserved(evidence, report).Concat(Waiting(evidence, report.Node)));

    /// <summary>Returns whether a group stands before records that only the store has, while reads of them fail.</summary>
    public static bool WaitsForStore(Evidence evidence, WatchedPosition position) =>
        position.Offset < evidence.Partitions[position.Partition].LocalStart
        && Failures(evidence, TierWork.Reading).Any(each => each.Subject == position.Partition.Topic);

    /// <summary>Returns a message with one full stop.</summary>
    public static string Sentence(string message) => $"{message.TrimEnd('.')}.";

    private static IEnumerable<ClusterEvent> Failures(Evidence evidence, string work) =>
        evidence.RecentEvents.Where(each => each.Is(EventCatalog.TierFailed) && each.Text(EventField.Work) == work);

    private static string CauseOf(Evidence evidence, ClusterEvent failure) =>
        $"The last failure, {evidence.Ago(failure.LastMs)}: {Sentence(failure.Text(EventField.Reason) ?? "unknown")}";

    // A release without tiered storage reports none.
    private static TopicPartition[] Unserved(Evidence evidence, NodeReport report) =>
        report.Tier?.Store is not null
            ? []
            :
            [
                .. from each in evidence.View.Partitions
                where each.State.Replicas.Contains(report.Node) && evidence.IsTiered(each.Id.Topic)
                select each.Id,
            ];

    private static TopicPartition[] Waiting(Evidence evidence, int broker)
    {
        HashSet<string> topics =
        [
            .. Failures(evidence, TierWork.Starting).Where(each => each.Node == broker).Select(static each => each.Subject),
        ];
        return
        [
            .. from each in evidence.View.Partitions
            where topics.Contains(each.Id.Topic) && each.State.Replicas.Contains(broker) && !each.State.Isr.Contains(broker)
            select each.Id,
        ];
    }

    private static PartitionStatus[] Harmed(Evidence evidence, TopicPartition[] partitions) =>
        [.. evidence.Status.Partitions.IntersectBy(partitions, static each => each.Partition)];

    private static Finding? StoreMissing(Evidence evidence, NodeReport report)
    {
        if (Unserved(evidence, report) is not [_, ..] unserved)
            return null;
        string? store = evidence.Insight.Reports.Select(static each => each.Tier?.Store).FirstOrDefault(static each => each is not null);
        PartitionStatus[] harmed = Harmed(evidence, unserved);
        return new Finding(
            RuleNames.StoreMissing,
            Harm.SeverityOf(harmed),
            Subject.Broker(report.Node),
            $"Broker {report.Node} has no object store, and does not serve its replicas of tiered topics: "
                + $"{Phrases.Topics(unserved)}.{Harm.Describe(harmed)}",
            [
                new Remedy(
                    $"Restart it with the object store of the cluster{(store is null ? "" : $", {store}")}: --store, or moldau.store in its file. "
                        + "It has left the logs as they were."
                ),
            ]
        );
    }

    private static Finding? ReadsFail(Evidence evidence, int broker)
    {
        if (Failures(evidence, TierWork.Reading).Where(each => each.Node == broker).ToArray() is not [.., var last] failures)
            return null;
        HashSet<string> topics = [.. failures.Select(static each => each.Subject)];
        string[] groups =
        [
            .. evidence
                .Groups.Where(group =>
                    group.Behind.Any(each =>
                        each.Owner is not null && topics.Contains(each.Partition.Topic) && WaitsForStore(evidence, each)
                    )
                )
                .Select(static group => group.Id),
        ];
        return new Finding(
            RuleNames.TierReadsFail,
            evidence.SeverityAt(last.LastMs) == Severity.Warning ? Severity.Critical : Severity.Notice,
            Subject.Broker(broker),
            $"Broker {broker} cannot read the records that {Phrases.List(topics.Order(StringComparer.Ordinal))} "
                + $"{(topics.Count == 1 ? "has" : "have")} only in the object store. Consumers of those wait"
                + $"{(groups.Length > 0 ? $", such as group {Phrases.List(groups)}" : "")}. {CauseOf(evidence, last)}",
            [RepairStore]
        );
    }

    private static Finding? CacheIsFull(Evidence evidence, int broker) =>
        Failures(evidence, TierWork.Caching).LastOrDefault(each => each.Node == broker) is { } last
            ? new Finding(
                RuleNames.TierReadsFail,
                evidence.SeverityAt(last.LastMs) ?? Severity.Notice,
                Subject.Broker(broker),
                $"Cold reads on broker {broker} wait for room in its cache, which responses to other consumers fill. The object store is not "
                    + $"the cause. {CauseOf(evidence, last)}",
                [
                    new Remedy(
                        "The broker disconnects consumers that do not read their responses, and names them in its log. If all of them "
                            + "read, raise rsm.config.fetch.chunk.cache.size or the limit of file descriptors."
                    ),
                ]
            )
            : null;

    private static Finding? ReplicaWaits(Evidence evidence, int broker)
    {
        if (Waiting(evidence, broker) is not [_, ..] waiting)
            return null;
        PartitionStatus[] harmed = Harmed(evidence, waiting);
        return new Finding(
            RuleNames.TierReplicaWaits,
            Harm.SeverityOf(harmed),
            Subject.Broker(broker),
            $"Broker {broker} cannot get in sync with {Phrases.Topics(waiting)}: a replica that is empty or far behind begins with what the "
                + $"object store has. {CauseOf(evidence, Failures(evidence, TierWork.Starting).Last(each => each.Node == broker))}"
                + Harm.Describe(harmed),
            [RepairStore]
        );
    }

    // Copies have a rule of their own, and a store that fails them fails deletions too.
    private static Finding? OtherFailure(Evidence evidence, NodeReport report) =>
        report.Tier?.Logs.Any(static log => log.Failure is not null) != true
        && evidence.RecentEvents.LastOrDefault(each =>
            each.Is(EventCatalog.TierFailed)
            && each.Node == report.Node
            && each.Text(EventField.Work) is not (TierWork.Copying or TierWork.Reading or TierWork.Caching or TierWork.Starting)
        )
            is { } last
            ? new Finding(
                RuleNames.TierFailing,
                // One failure is usual while the leader of __remote_log_metadata changes.
                last.Count > 1
                    ? evidence.SeverityAt(last.LastMs) ?? Severity.Notice
                    : Severity.Notice,
                Subject.Broker(report.Node),
                $"Broker {report.Node}, {evidence.Ago(last.LastMs)}: {Sentence(last.Message)}",
                [RepairStore]
            )
            : null;
}
