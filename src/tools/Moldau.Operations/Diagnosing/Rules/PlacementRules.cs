using Moldau.Client.Clusters;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;
using Moldau.Protocol;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds topics that lose records, or stop, when one broker or rack fails. A cluster of one broker has no choice.</summary>
internal static class PlacementRules
{
    public const int UsualReplicas = 3;

    private const Exposure OfBrokers = Exposure.OneReplica | Exposure.BrokerLoss,
        OfRacks = Exposure.OneRack | Exposure.RackLoss | Exposure.Crowded;

    public static IEnumerable<Finding> Apply(Evidence evidence)
    {
        var domains = new FailureDomains(evidence.View.Cluster);
        Placed[] all = [.. Place(evidence, domains)];
        // No move helps these. They share a finding, because in a cluster of two racks they are all topics.
        Placed[] helpless = Array.FindAll(all, each => each.FailsWithRack && !domains.CanSurviveRackLoss(each.Replicas.Count, each.MinIsr));
        IEnumerable<Placed> others = all.Except(helpless.Where(static each => !each.Has(Exposure.Crowded)))
            .Where(static each => !(each.Has(Exposure.OneReplica) && each.Id.Topic == TopicTier.MetadataTopic));
        return [.. OfTopics(evidence, domains, others), .. OfFewRacks(helpless), .. OfOnlyRack(domains)];
    }

    /// <summary>Returns the findings about the partitions that are exposed in a new way after a change.</summary>
    public static IEnumerable<Finding> Added(Evidence before, Evidence after)
    {
        var domains = new FailureDomains(after.View.Cluster);
        Dictionary<TopicPartition, Exposure> known = Place(before, domains)
            .ToDictionary(static each => each.Id, static each => each.Exposure);
        return OfTopics(after, domains, Place(after, domains).Select(each => each with { Known = known.GetValueOrDefault(each.Id) }));
    }

    /// <summary>Returns the step that gives a topic the usual number of replicas.</summary>
    public static Remedy MoreReplicas(Evidence evidence, string topic, string text)
    {
        int down = evidence.View.Cluster.Fenced.Count,
            factor = Math.Min(UsualReplicas, evidence.View.Cluster.Brokers.Count + down);
        return new Remedy(down > 0 ? $"{text}, when all brokers are back." : $"{text}.", Proposals.Factor(topic, factor));
    }

    private static IEnumerable<Placed> Place(Evidence evidence, FailureDomains domains) =>
        from partition in evidence.View.Partitions
        let replicas = OngoingReassignments.Remaining(partition.State.Replicas, evidence.View.Moving.GetValueOrDefault(partition.Id))
        let minIsr = evidence.Number(partition.Id.Topic, TopicKeys.MinIsr) ?? 1
        select new Placed(partition.Id, replicas, minIsr, domains.Of(replicas, minIsr));

    private static IEnumerable<Finding> OfTopics(Evidence evidence, FailureDomains domains, IEnumerable<Placed> partitions) =>
        from topic in partitions.GroupBy(static each => each.Id.Topic).OrderBy(static topic => topic.Key, StringComparer.Ordinal)
        let inRacks = topic.Where(static each => each.IsNew(OfRacks)).ToArray()
        from finding in new[]
        {
            topic.Where(static each => each.IsNew(OfBrokers)).MinBy(static each => each.Replicas.Count) is { } fewest
                ? OfReplicas(evidence, domains, fewest)
                : null,
            OfOneRack(evidence, domains, Array.FindAll(inRacks, static each => each.Has(Exposure.OneRack))),
            OfRackLoss(evidence, domains, Array.FindAll(inRacks, static each => each.FailsWithRack)),
            OfCrowding(evidence, domains, Array.FindAll(inRacks, static each => each.IsOnlyCrowded)),
        }
        where finding is not null
        select finding;

    private static Finding OfReplicas(Evidence evidence, FailureDomains domains, Placed fewest)
    {
        (string topic, int replicas) = (fewest.Id.Topic, fewest.Replicas.Count);
        if (replicas == 1)
            return Found(
                RuleNames.OneReplica,
                topic,
                $"Topic {topic} has one replica: it is unavailable while a broker is down, and loses its records with one disk.",
                MoreReplicas(evidence, topic, "Add replicas")
            );
        return Found(
            RuleNames.MinIsr,
            topic,
            $"Topic {topic} has {TopicKeys.MinIsr}={fewest.MinIsr} and {Numbers.Count(replicas, "replica")}: while any of their brokers restarts, writes with acks=all are refused.",
            [
                .. replicas == 2 && fewest.MinIsr == 2 && domains.Brokers > 2
                    ? [MoreReplicas(evidence, topic, "Add a third replica")]
                    : Array.Empty<Remedy>(),
                new Remedy(
                    replicas > 2 ? "Allow one replica to be missing." : "Without a third replica, accept writes that only one broker has.",
                    Proposals.Alter(topic, TopicKeys.MinIsr, replicas - 1)
                ),
            ]
        );
    }

    private static Finding? OfOneRack(Evidence evidence, FailureDomains domains, Placed[] partitions) =>
        Spread(RuleNames.OneRack, evidence, domains, partitions, static (names, racks) =>
            $"All replicas of {names} are in one rack ({racks}), and fail with it."
        );

    private static Finding? OfRackLoss(Evidence evidence, FailureDomains domains, Placed[] partitions) =>
        Spread(RuleNames.RackLoss, evidence, domains, partitions, (names, racks) =>
            $"The loss of one rack ({racks}) leaves fewer replicas of {names} than {TopicKeys.MinIsr}={partitions[0].MinIsr}, "
            + "and writes with acks=all are refused."
        );

    private static Finding? OfCrowding(Evidence evidence, FailureDomains domains, Placed[] partitions) =>
        Spread(RuleNames.RackLoss, evidence, domains, partitions, static (names, racks) =>
            $"Replicas of {names} share a rack ({racks}), although the cluster has the racks to keep them apart."
        )
            is { } finding
            ? finding with
            {
                Severity = Severity.Notice,
            }
            : null;

    private static Finding? Spread(
        string rule,
        Evidence evidence,
        FailureDomains domains,
        Placed[] partitions,
        Func<string, string, string> describe
    )
    {
        if (partitions.Length == 0)
            return null;
        string[] racks = [.. partitions.Select(each => domains.FullestRack(each.Replicas).Rack).OfType<string>().Distinct()];
        BrokerEndpoint[] down =
        [
            .. evidence.View.Cluster.Fenced.Where(broker => broker.Rack is { } rack && racks.Any(other => other != rack)),
        ];
        return Found(
            rule,
            partitions[0].Id.Topic,
            describe(Phrases.Partitions(partitions.Select(static each => each.Id)), Phrases.List(racks))
                + string.Concat(down.Take(1).Select(static broker => $" Broker {broker.Id} in rack {broker.Rack} is down.")),
            new Remedy(
                down.Length > 0 ? "Spread them over the racks, when all brokers are back." : "Spread them over the racks.",
                ShellCommand.Of("cluster rebalance").With("--throttle", "50M")
            )
        );
    }

    private static IEnumerable<Finding> OfFewRacks(Placed[] partitions)
    {
        if (partitions.Length > 0)
            yield return new Finding(
                RuleNames.RackLoss,
                Severity.Notice,
                Subject.Cluster,
                $"The cluster has too few racks for {Phrases.Topics(partitions.Select(static each => each.Id))}: however the replicas are spread, the "
                    + $"loss of one rack leaves fewer than {TopicKeys.MinIsr}, and writes with acks=all are refused.",
                [new Remedy("Run brokers in a further rack or zone, or raise the replication factor.")]
            );
    }

    private static IEnumerable<Finding> OfOnlyRack(FailureDomains domains)
    {
        if (domains is { Brokers: > 1, OnlyRack: { } rack })
            yield return new Finding(
                RuleNames.OneRack,
                Severity.Notice,
                Subject.Cluster,
                $"All brokers, and so all replicas, are in one rack ({rack}), and fail with it.",
                [
                    new Remedy(
                        "Run brokers in other racks or zones, name these in broker.rack, and spread the replicas.",
                        ShellCommand.Of("cluster rebalance")
                    ),
                ]
            );
    }

    private static Finding Found(string rule, string topic, string text, params Remedy[] remedies) =>
        new(rule, Severity.Warning, Subject.Topic(topic), text, remedies);

    private sealed record Placed(TopicPartition Id, IReadOnlyList<int> Replicas, long MinIsr, Exposure Exposure)
    {
        /// <summary>Gets the risks that the partition had before a change.</summary>
        public Exposure Known { get; init; }

        /// <summary>Gets whether the loss of a rack stops writes, and no worse finding covers that.</summary>
        public bool FailsWithRack => Has(Exposure.RackLoss) && !Has(OfBrokers | Exposure.OneRack);

        public bool IsOnlyCrowded => Has(Exposure.Crowded) && !Has(Exposure.OneRack) && !FailsWithRack;

        public bool Has(Exposure any) => (Exposure & any) != 0;

        public bool IsNew(Exposure any) => (Exposure & ~Known & any) != 0;
    }
}
