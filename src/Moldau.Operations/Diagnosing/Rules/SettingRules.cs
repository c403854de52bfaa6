using Moldau.Client.Clusters;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Protocol;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds topics that lose records, or stop, when one broker or rack fails. A cluster of one broker has no choice.</summary>
internal static class SettingRules
{
    public const int UsualReplicas = 3;

    public static IEnumerable<Finding> Apply(Evidence evidence)
    {
        ClusterView view = evidence.View;
        BrokerEndpoint[] brokers = [.. view.Cluster.Brokers, .. view.Cluster.Fenced];
        if (brokers.Length < 2)
            return [];
        Dictionary<int, string?> racks = brokers.ToDictionary(static broker => broker.Id, static broker => broker.Rack);
        return
        [
            .. view
                .Topics.Where(static topic => topic.Partitions.Count > 0)
                .OrderBy(static topic => topic.Name, StringComparer.Ordinal)
                .SelectMany(topic => (Finding?[])[OfReplicas(evidence, topic, brokers), OfRacks(topic, racks), OfElection(evidence, topic)])
                .OfType<Finding>(),
            .. OfOneRack(racks),
        ];
    }

    private static Finding? OfReplicas(Evidence evidence, TopicMetadata topic, BrokerEndpoint[] brokers)
    {
        PartitionMetadata fewest = topic.Partitions.MinBy(static each => each.Replicas.Count)!;
        int replicas = fewest.Replicas.Count;
        if (replicas == 1 && topic.Name == TopicTier.MetadataTopic)
            return null;
        if (replicas == 1)
            return Found(
                RuleNames.OneReplica,
                topic,
                $"Topic {topic.Name} has one replica: it is unavailable while a broker is down, and loses its records with one disk.",
                MoreReplicas(evidence, topic, fewest, brokers, "Add replicas"),
                new Remedy("Then spread them and their leaders.", ShellCommand.Of("cluster rebalance"))
            );
        return evidence.Number(topic.Name, TopicKeys.MinIsr) is { } least && least >= replicas
            ? Found(
                RuleNames.MinIsr,
                topic,
                $"Topic {topic.Name} has {TopicKeys.MinIsr}={least} and {replicas} replicas: while any of their brokers restarts, writes with acks=all are refused.",
                [
                    .. replicas == 2 && least == 2 && brokers.Length > 2
                        ? [MoreReplicas(evidence, topic, fewest, brokers, "Add a third replica")]
                        : Array.Empty<Remedy>(),
                    new Remedy(
                        replicas > 2
                            ? "Allow one replica to be missing."
                            : "Without a third replica, accept writes that only one broker has.",
                        ShellCommand.Of("topic alter", topic.Name).With("--config", $"{TopicKeys.MinIsr}={replicas - 1}")
                    ),
                ]
            )
            : null;
    }

    /// <summary>Returns the move that gives a topic the usual number of replicas.</summary>
    public static Remedy MoreReplicas(
        Evidence evidence,
        TopicMetadata topic,
        PartitionMetadata fewest,
        BrokerEndpoint[] brokers,
        string text
    ) =>
        new(
            evidence.View.Cluster.Fenced.Count > 0 ? $"{text}, when all brokers are back: until then the moves cannot end." : $"{text}.",
            ShellCommand
                .Of("topic move", topic.Name)
                .With("--replicas", string.Join(',', fewest.Replicas.Union(brokers.Select(static each => each.Id)).Take(UsualReplicas)))
        );

    private static Finding? OfRacks(TopicMetadata topic, Dictionary<int, string?> racks)
    {
        string? RackOf(PartitionMetadata partition) =>
            partition.Replicas.Count > 1 && partition.Replicas.Select(id => racks.GetValueOrDefault(id)).Distinct().ToArray() is [var only]
                ? only
                : null;
        PartitionMetadata[] crowded =
        [
            .. topic.Partitions.Where(each => RackOf(each) is { } rack && racks.Values.Any(other => other != rack)),
        ];
        return crowded.Length == 0
            ? null
            : Found(
                RuleNames.OneRack,
                topic,
                $"All replicas of {Phrases.Partitions(crowded.Select(each => new TopicPartition(topic.Name, each.Number)))} are in one rack "
                    + $"({Phrases.List(crowded.Select(RackOf).OfType<string>().Distinct())}), and fail with it.",
                new Remedy("Spread them over the racks.", ShellCommand.Of("cluster rebalance").With("--throttle", "50M"))
            );
    }

    private static IEnumerable<Finding> OfOneRack(Dictionary<int, string?> racks)
    {
        if (racks.Values.Distinct().ToArray() is [{ } rack])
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

    private static Finding? OfElection(Evidence evidence, TopicMetadata topic) =>
        evidence.Settings.GetValueOrDefault((topic.Name, TopicKeys.UncleanElection)) == "true" && topic.Partitions[0].Replicas.Count > 1
            ? Found(
                RuleNames.UncleanElection,
                topic,
                $"Topic {topic.Name} has {TopicKeys.UncleanElection}=true: a replica that lacks acknowledged records may become its leader, and they are lost.",
                new Remedy(
                    "Unless availability matters more than records, turn it off.",
                    ShellCommand.Of("topic alter", topic.Name).With("--config", $"{TopicKeys.UncleanElection}=false")
                )
            ) with
            {
                Severity = Severity.Notice,
            }
            : null;

    private static Finding Found(string rule, TopicMetadata topic, string text, params Remedy[] remedies) =>
        new(rule, Severity.Warning, Subject.Topic(topic.Name), text, remedies);
}
