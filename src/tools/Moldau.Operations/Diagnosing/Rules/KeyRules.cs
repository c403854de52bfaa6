using Moldau.Client.Clusters;
using Moldau.Insight;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;
using Moldau.Protocol;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds keys whose records are in several partitions, where they are neither ordered nor compacted together.</summary>
internal static class KeyRules
{
    private const int SampledMax = 32;

    /// <summary>Returns partitions of the topics that have grown, are compacted, or have producers that may disagree; the likeliest first.</summary>
    public static IEnumerable<TopicPartition> ToSample(Evidence evidence)
    {
        ILookup<string, ClientIdentity> writers = WritersOf(evidence);
        HashSet<string> grown = [.. Growths(evidence).Select(static each => each.Subject)];
        return (
            from topic in evidence.View.Topics
            where topic.Partitions.Count > 1 && HasOwnKeys(topic.Name)
            where grown.Contains(topic.Name) || writers[topic.Name].Count() > (evidence.IsCompacted(topic.Name) ? 0 : 1)
            orderby grown.Contains(topic.Name) descending, writers[topic.Name].DistinctBy(static each => each.Software).Count() descending
            from id in IdsOf(topic)
            where evidence.Partitions.GetValueOrDefault(id) is { } log && log.End > log.Start
            select id
        ).Take(SampledMax);
    }

    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        from sample in evidence.Samples
        from record in sample.Value
        where record.Key is { Length: > 0 } && HasOwnKeys(sample.Key.Topic)
        group sample.Key by (sample.Key.Topic, Key: Convert.ToBase64String(record.Key!)) into key
        group key.Distinct().ToArray() by key.Key.Topic into topic
        let split = topic.Where(static partitions => partitions.Length > 1).ToArray()
        where split.Length > 0
        select Split(evidence, topic.Key, $"{Numbers.Of(split.Length)} of {Numbers.Of(topic.Count(), "sampled key")}", split[0]);

    private static Finding Split(Evidence evidence, string topic, string share, TopicPartition[] example)
    {
        bool isCompacted = evidence.IsCompacted(topic);
        ClusterEvent? growth = Growths(evidence).LastOrDefault(each => each.Subject == topic);
        string writers = Phrases.List(WritersOf(evidence)[topic].Select(static each => $"{each.ClientId} ({each.Software})").Distinct());
        return new Finding(
            RuleNames.KeysSplit,
            isCompacted ? Severity.Warning : Severity.Notice,
            Subject.Topic(topic),
            $"Topic {topic} has records of {share} in several partitions, such as {Phrases.Partitions(example)}, so that they are not in order"
                + (isCompacted ? ", and compaction keeps outdated values." : ".")
                + (
                    growth is not null
                        ? $" Partitions were added {evidence.Ago(growth.LastMs)}."
                        : $" Its producers do not choose partitions by key, or not in the same way{(writers.Length > 0 ? $": {writers}" : "")}."
                ),
            [
                new Remedy(
                    growth is not null
                        ? "Adding partitions moves keys. Let consumers finish the earlier records first, or write all records to a new topic."
                        : "Give all producers the same partitioner, and not a round-robin one: partitioner=murmur2_random makes librdkafka agree with Java's client."
                ),
            ]
        );
    }

    // Each partition of a changelog belongs to a store of its own.
    private static bool HasOwnKeys(string topic) => !TopicOrder.IsInternal(topic) && !CleanupRules.IsChangelog(topic);

    private static IEnumerable<TopicPartition> IdsOf(TopicMetadata topic) =>
        topic.Partitions.Select(each => new TopicPartition(topic.Name, each.Number));

    private static IEnumerable<ClusterEvent> Growths(Evidence evidence) =>
        evidence
            .EventsOf(EventCatalog.TopicChanged)
            .Where(each => each.Text(EventField.Change)?.StartsWith("partitions: ", StringComparison.Ordinal) == true)
            .Where(each => evidence.SeverityOfLoss(each.LastMs, Severity.Notice) is not null);

    private static ILookup<string, ClientIdentity> WritersOf(Evidence evidence) =>
        (
            from client in evidence.Applications
            from topic in client.Topics
            where topic.Records.RecordsIn > 0
            select (topic.Topic, client.Identity)
        ).ToLookup(static each => each.Topic, static each => each.Identity);
}
