using Moldau.Client.Clusters;
using Moldau.Insight;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds brokers that disagree with each other, or whose settings do not fit the cluster.</summary>
internal static class AgreementRules
{
    private const long SkewMs = 5000;

    private static readonly (string Topic, string Key, string Owners)[] Coordinated =
    [
        ("__consumer_offsets", "offsets.topic.num.partitions", "groups"),
        ("__transaction_state", "transaction.state.log.num.partitions", "transactional ids"),
        ("__share_group_state", "share.coordinator.state.topic.num.partitions", "share groups"),
    ];

    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        [
            .. Settings(evidence),
            .. Listeners(evidence),
            .. Addresses(evidence),
            .. Overridden(evidence),
            .. Clocks(evidence),
            .. new[] { Versions(evidence), Racks(evidence), Defaults(evidence), Voters(evidence) }.OfType<Finding>(),
            .. Coordinators(evidence),
        ];

    private static IEnumerable<Finding> Settings(Evidence evidence) =>
        from setting in SharedSettings.Compare(evidence.BrokerConfigs)
        group setting by (setting.Broker, setting.Concern) into same
        let broker = same.Key.Broker
        select new Finding(
            RuleNames.SettingsDiffer,
            same.Key.Concern.IsHarmful ? Severity.Warning : Severity.Notice,
            Subject.Broker(broker),
            $"Broker {broker} has {string.Join("; and ", same.Select(static each => $"{each.Key}={each.Value}, but broker {each.Usual} has {each.UsualValue}"))}: "
                + $"{same.Key.Concern.Effect}.",
            [
                new Remedy(
                    "Give all brokers the same value: in their files, or with 'moldau config set cluster' if the key is dynamic. This shows where it is set.",
                    ShellCommand.Of("config describe", "broker").With("--name", broker)
                ),
            ]
        );

    // A listener of a few brokers may be meant for their administration.
    private static IEnumerable<Finding> Listeners(Evidence evidence) =>
        from broker in evidence.BrokerConfigs
        from name in NamesIn(broker, "listeners").Except(NamesIn(broker, "controller.listener.names"))
        group broker.Broker by name into having
        where 2 * having.Count() > evidence.BrokerConfigs.Count
        from lacking in evidence.BrokerConfigs.Select(static each => each.Broker).Except(having)
        select new Finding(
            RuleNames.SettingsDiffer,
            Severity.Warning,
            Subject.Broker(lacking),
            $"Broker {lacking} lacks the listener {having.Key}, which broker {having.First()} has: clients of that listener do not reach the "
                + "partitions that it leads.",
            [new Remedy("Add it to listeners and advertised.listeners in its file, and restart it.")]
        );

    private static IEnumerable<string> NamesIn(BrokerSettings broker, string key) =>
        (broker.ValueOf(key) ?? "")
            .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(static each => each.Split("://")[0].ToUpperInvariant());

    private static IEnumerable<Finding> Overridden(Evidence evidence) =>
        from broker in evidence.BrokerConfigs
        from keys in SharedSettings.Overridden(broker)
        group broker by keys into same
        let first = same.First()
        select new Finding(
            RuleNames.SettingIneffective,
            Severity.Notice,
            Subject.Broker(first.Broker),
            $"Broker {first.Broker} has {same.Key.Ignored}={first.ValueOf(same.Key.Ignored)}, without effect: "
                + $"{same.Key.Effective}={first.ValueOf(same.Key.Effective)} takes precedence.",
            [
                new Remedy(
                    "Keep only one of the two, on all brokers.",
                    ShellCommand.Of("config describe", "broker").With("--name", first.Broker)
                ),
            ]
        );

    // The doctor reaches only one listener of each broker. Its addresses have a rule of their own.
    private static IEnumerable<Finding> Addresses(Evidence evidence)
    {
        HashSet<string> own = [.. evidence.View.Cluster.Brokers.Select(static each => $"{each.Host}:{each.Port}")];
        return from broker in evidence.BrokerConfigs
            from listener in (broker.ValueOf("advertised.listeners") ?? "").Split(',', StringSplitOptions.TrimEntries)
            let address = listener.Split("://")[^1]
            where address is [not ':', ..] and not [.., ':', '0'] && !own.Contains(address)
            group broker.Broker by listener into same
            where same.Count() > 1
            select new Finding(
                RuleNames.BrokerAddress,
                // Each broker may have a listener for the tools on its own machine.
                IsLoopback(same.Key) ? Severity.Notice : Severity.Critical,
                Subject.Cluster,
                $"Brokers {string.Join(", ", same)} all advertise {same.Key}, so that clients of that listener do not reach the leaders of their partitions.",
                [
                    new Remedy(
                        "Give each broker an address of its own in advertised.listeners, and restart it. A load balancer serves only to bootstrap."
                    ),
                ]
            );
    }

    private static bool IsLoopback(string listener) =>
        Uri.TryCreate($"tcp://{listener.Split("://")[^1]}", UriKind.Absolute, out Uri? address) && address.IsLoopback;

    // The reports were made within the time that reading them took.
    private static IEnumerable<Finding> Clocks(Evidence evidence)
    {
        NodeReport[] reports = [.. evidence.Insight.Reports.OrderBy(static each => each.NowMs)];
        bool IsClose(NodeReport one, NodeReport other) => Math.Abs(one.NowMs - other.NowMs) <= SkewMs + evidence.InsightMs;
        NodeReport? usual = reports.MaxBy(each => (reports.Count(other => IsClose(each, other)), -Math.Abs(each.NowMs - evidence.NowMs)));
        return from report in reports
            where !IsClose(report, usual!)
            let aheadMs = report.NowMs - usual!.NowMs
            select new Finding(
                RuleNames.ClocksDiffer,
                Severity.Warning,
                Subject.Broker(report.Node),
                $"The clock of broker {report.Node} is {Phrases.Time(Math.Abs(aheadMs))} {(aheadMs > 0 ? "ahead of" : "behind")} that of broker {usual!.Node}. "
                    + "Retention, append times, the limits of timestamps, and the expiry of offsets, tokens and certificates go by it.",
                [new Remedy("Synchronize the clocks of all machines, as with NTP.")]
            );
    }

    private static Finding? Versions(Evidence evidence) =>
        evidence.Insight.Reports.GroupBy(static each => each.Outlook?.Version ?? "an earlier release", static each => each.Node).ToArray()
            is { Length: > 1 } versions
            ? new Finding(
                RuleNames.VersionsDiffer,
                Severity.Notice,
                Subject.Cluster,
                $"Brokers run different releases: {string.Join("; ", versions.Select(static same => $"{same.Key} on {string.Join(", ", same)}"))}.",
                [
                    new Remedy(
                        "Finish the rolling upgrade. New features begin when all nodes have them.",
                        ShellCommand.Of("cluster features")
                    ),
                ]
            )
            : null;

    private static Finding? Racks(Evidence evidence)
    {
        ILookup<bool, int> brokers = evidence.View.Cluster.Brokers.ToLookup(
            static each => string.IsNullOrEmpty(each.Rack),
            static each => each.Id
        );
        return brokers.Count < 2
            ? null
            : new Finding(
                RuleNames.SettingsDiffer,
                Severity.Warning,
                Subject.Broker(brokers[true].First()),
                $"Broker {string.Join(", ", brokers[true])} has no broker.rack, but broker {brokers[false].First()} has one: it counts as a rack of its own, "
                    + "so that all replicas of a partition may be in one zone.",
                [new Remedy("Set broker.rack in its file, and restart it.")]
            );
    }

    private static Finding? Defaults(Evidence evidence)
    {
        const string Key = "default.replication.factor";
        int brokers = evidence.View.Cluster.Brokers.Count + evidence.View.Cluster.Fenced.Count;
        return evidence.BrokerConfigs.Max(static each => each.NumberOf(Key)) is { } factor && factor > brokers
            ? new Finding(
                RuleNames.SettingIneffective,
                Severity.Warning,
                Subject.Cluster,
                $"The cluster has {Numbers.Of(brokers, "broker")} and {Key}={factor}: no topic can be created automatically, or without a replication factor.",
                [new Remedy($"Start more brokers, or lower {Key} and restart.")]
            )
            : null;
    }

    private static Finding? Voters(Evidence evidence) =>
        evidence.Status.Quorum?.Voters.Count == 2
            ? new Finding(
                RuleNames.TwoVoters,
                Severity.Notice,
                Subject.Cluster,
                "The KRaft quorum has two voters, and needs both: without either there is no controller.",
                [new Remedy("Add a third voter.", ShellCommand.Of("cluster quorum"))]
            )
            : null;

    private static IEnumerable<Finding> Coordinators(Evidence evidence) =>
        from TopicMetadata topic in evidence.View.Topics
        join each in Coordinated on topic.Name equals each.Topic
        let configured = evidence.BrokerConfigs.Max(broker => broker.NumberOf(each.Key))
        where topic.Partitions.Count > configured
        select new Finding(
            RuleNames.SettingsDiffer,
            // Brokers go by the topic, so that a topic which was created with that many is in order.
            Severity.Notice,
            Subject.Topic(topic.Name),
            $"Topic {topic.Name} has {Numbers.Count(topic.Partitions.Count, "partition")}, but the brokers have {each.Key}={configured}. If partitions were added, brokers "
                + $"that restart look for the state of {each.Owners} in the wrong ones.",
            [
                new Remedy(
                    $"If they were, save the committed offsets with 'moldau group export' before any restart. Otherwise set {each.Key}={topic.Partitions.Count}."
                ),
            ]
        );
}
