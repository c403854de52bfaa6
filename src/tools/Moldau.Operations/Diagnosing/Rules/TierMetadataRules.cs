using Moldau.Client.Clusters;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds what endangers <c>__remote_log_metadata</c>, without which the segments in the object store are unknown.</summary>
internal static class TierMetadataRules
{
    private const string Name = TopicTier.MetadataTopic;

    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        from topic in evidence.View.Topics
        where topic is { Name: Name, Partitions.Count: > 0 }
        from finding in new[] { OfReplicas(evidence, topic), OfRetention(evidence) }
        where finding is not null
        select finding;

    private static Finding? OfReplicas(Evidence evidence, TopicMetadata topic)
    {
        BrokerEndpoint[] brokers = [.. evidence.View.Cluster.Brokers, .. evidence.View.Cluster.Fenced];
        PartitionMetadata fewest = topic.Partitions.MinBy(static each => each.Replicas.Count)!;
        return fewest.Replicas.Count >= Math.Min(PlacementRules.UsualReplicas, brokers.Length)
            ? null
            : new Finding(
                RuleNames.TierMetadata,
                Severity.Warning,
                Subject.Topic(Name),
                $"Topic {Name} has {Numbers.Of(fewest.Replicas.Count, "replica")}. If it is lost, so is all that tiered topics have only in "
                    + "the object store.",
                [PlacementRules.MoreReplicas(evidence, Name, "Add replicas")]
            );
    }

    private static Finding? OfRetention(Evidence evidence)
    {
        string[] limits = [.. new[] { TopicKeys.RetentionMs, TopicKeys.RetentionBytes }.Where(key => evidence.Number(Name, key) >= 0)];
        if (
            limits.Length == 0
            || !evidence.Settings.GetValueOrDefault((Name, TopicKeys.CleanupPolicy), "").Contains("delete", StringComparison.Ordinal)
        )
            return null;
        bool outlastsAll =
            limits is [TopicKeys.RetentionMs]
            && evidence
                .View.Topics.Where(each => evidence.IsTiered(each.Name))
                .All(each =>
                    evidence.Number(each.Name, TopicKeys.RetentionMs) is >= 0 and var ms
                    && ms < evidence.Number(Name, TopicKeys.RetentionMs)
                );
        return new Finding(
            RuleNames.TierMetadata,
            outlastsAll ? Severity.Notice : Severity.Critical,
            Subject.Topic(Name),
            $"Topic {Name} has {string.Join(" and ", limits.Select(key => $"{key}={evidence.Number(Name, key)}"))}. When its records are deleted, "
                + $"brokers that start no longer find the segments that those describe{(outlastsAll ? ": no tiered topic may keep records for longer" : "")}.",
            [
                new Remedy(
                    "Remove the limit.",
                    limits.Aggregate(ShellCommand.Of("topic alter", Name), static (command, key) => command.With("--config", $"{key}=-1"))
                ),
            ]
        );
    }
}
