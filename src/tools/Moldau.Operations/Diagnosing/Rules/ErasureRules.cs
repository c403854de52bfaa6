using Moldau.Client.Clusters;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;
using Moldau.Protocol;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>
/// Finds the copies of a topic with <c>max.compaction.lag.ms</c> that compaction does not reach. <see cref="ObstacleRules"/> has what
/// delays it in a running replica.
/// </summary>
internal static class ErasureRules
{
    public static IEnumerable<Finding> Apply(Evidence evidence)
    {
        bool isBackupBehind = evidence.Insight.Reports.Any(static report => report.Backup is { IsBehind: true });
        return from topic in evidence.View.Topics
            where evidence.IsCompacted(topic.Name) && evidence.Number(topic.Name, TopicKeys.MaxCompactionLagMs) < long.MaxValue
            from finding in new[] { OfReplicas(evidence, topic), isBackupBehind ? OfBackup(evidence, topic.Name) : null }
            where finding is not null
            select finding;
    }

    // A replica that a reassignment adds copies what the leader has left.
    private static Finding? OfReplicas(Evidence evidence, TopicMetadata topic)
    {
        IEnumerable<int> Added(PartitionMetadata partition) =>
            evidence.View.Moving.GetValueOrDefault(new TopicPartition(topic.Name, partition.Number))?.Adding ?? [];
        int[] away =
        [
            .. topic
                .Partitions.SelectMany(each => each.Replicas.Except(each.Isr).Except(Added(each)).Union(each.Offline))
                .Distinct()
                .Order(),
        ];
        if (away.Length == 0)
            return null;
        return Stalled(
            evidence,
            topic.Name,
            $"its replicas on {(away.Length == 1 ? "broker" : "brokers")} {Phrases.List(away.Select(static id => $"{id}"))} are offline or not in sync",
            "Bring the replicas back: they are compacted when they have caught up. If a disk does not return, wipe it."
        );
    }

    private static Finding OfBackup(Evidence evidence, string topic) =>
        Stalled(evidence, topic, "the backup is behind, and keeps its last copy", "Resolve the finding about the backup.");

    private static Finding Stalled(Evidence evidence, string topic, string cause, string remedy) =>
        new(
            RuleNames.WorkStalled,
            Severity.Warning,
            Subject.Topic(topic),
            $"Replaced values of topic {topic} may outlast {evidence.Values(topic, TopicKeys.MaxCompactionLagMs)}: {cause}.",
            [new Remedy(remedy)]
        );
}
