using System.Globalization;
using Moldau.Client.Clusters;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds topics whose cleanup settings do not free the space that they were set for. Needs no report of a broker.</summary>
internal static class IdleSettingRules
{
    private const long MinuteMs = 60_000,
        HourMs = 60 * MinuteMs,
        DayMs = 24 * HourMs,
        MiB = 1024 * 1024;

    // Fewer records are not worth compacting.
    private const int RecordsMin = 100;

    private static readonly string[] RetentionKeys = [TopicKeys.RetentionMs, TopicKeys.RetentionBytes],
        LocalKeys = [TopicKeys.LocalRetentionMs, TopicKeys.LocalRetentionBytes],
        CompactionKeys = [TopicKeys.DeleteRetentionMs, TopicKeys.DirtyRatio, TopicKeys.MaxCompactionLagMs];

    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        from topic in evidence.View.Topics
        where evidence.Settings.ContainsKey((topic.Name, TopicKeys.CleanupPolicy)) && !TopicOrder.IsInternal(topic.Name)
        let finding = OfPolicy(evidence, topic.Name)
            ?? OfCompactionLag(evidence, topic.Name)
            ?? OfActiveSegment(evidence, topic)
            ?? OfLocalRetention(evidence, topic.Name)
            ?? OfDeleteDelay(evidence, topic.Name)
        where finding is not null
        select finding;

    private static Finding? OfPolicy(Evidence evidence, string topic)
    {
        bool isCompacted = evidence.IsCompacted(topic);
        string[] idle =
        [
            .. evidence.Deletes(topic) ? [] : ChosenLimits(evidence, topic, RetentionKeys),
            .. isCompacted ? [] : CompactionKeys.Where(key => evidence.IsChosen(topic, key)),
        ];
        if (idle.Length == 0)
            return null;
        return Ineffective(
            topic,
            $"{evidence.Values(topic, idle)}, without effect: with {evidence.Values(topic, TopicKeys.CleanupPolicy)} "
                + (
                    isCompacted
                        ? "the latest record of each key stays for ever."
                        : "nothing is compacted, and only retention.ms and retention.bytes delete records."
                ),
            new Remedy(
                isCompacted
                    ? "If old keys shall be deleted too, use both policies."
                    : "If only the latest record of each key shall stay, compact it.",
                Proposals.Alter(topic, TopicKeys.CleanupPolicy, isCompacted ? "compact,delete" : "compact")
            )
        );
    }

    // Every compacted topic has such a segment. It is reported only where somebody has tried to make compaction quicker.
    private static Finding? OfActiveSegment(Evidence evidence, TopicMetadata metadata)
    {
        string topic = metadata.Name;
        string[] eager = EagerKeys(evidence, topic);
        if (!evidence.IsCompacted(topic) || eager.Length == 0 || eager.Contains(TopicKeys.MaxCompactionLagMs))
            return null;
        if (
            evidence.Number(topic, TopicKeys.SegmentMs) is not (>= DayMs and long ms)
            || evidence.Number(topic, TopicKeys.SegmentBytes) is not (>= 100 * MiB and long bytes)
        )
            return null;
        if (
            evidence.PartitionsOf(topic).Sum(static log => log.End) < RecordsMin
            || metadata.Partitions.Any(each => evidence.Sizes.GetValueOrDefault(new(topic, each.Number)) >= bytes)
        )
            return null;
        return Ineffective(
            topic,
            $"{evidence.Values(topic, eager)}, but its latest records are not compacted: the cleaner leaves out the active segment, which stays open for "
                + $"{Phrases.Time(ms)} or {ByteSize.Text(bytes)} (segment.ms, segment.bytes).",
            new Remedy(
                "Close segments sooner. That takes effect with the next record.",
                Proposals.Alter(topic, TopicKeys.SegmentMs, HourMs)
            )
        );
    }

    private static Finding? OfCompactionLag(Evidence evidence, string topic) =>
        evidence.IsCompacted(topic)
        && evidence.Number(topic, TopicKeys.MinCompactionLagMs) is >= HourMs and long ms
        && (ms > 30 * DayMs || ms >= evidence.RetentionMsOf(topic) || EagerKeys(evidence, topic).Length > 0)
        && evidence.PartitionsOf(topic).Sum(static log => log.End) >= RecordsMin
            ? Ineffective(
                topic,
                $"{evidence.Values(topic, TopicKeys.MinCompactionLagMs)}: no record is compacted before it is {Phrases.Time(ms)} old.",
                new Remedy(
                    "Unless consumers need each value for that long, lower it.",
                    Proposals.Alter(topic, TopicKeys.MinCompactionLagMs, 0)
                )
            )
            : null;

    private static Finding? OfDeleteDelay(Evidence evidence, string topic) =>
        evidence.Number(topic, TopicKeys.FileDeleteDelayMs) is >= HourMs and long ms
        && evidence.PartitionsOf(topic).Any(static log => log.Start > 0)
            ? Ineffective(
                topic,
                $"{evidence.Values(topic, TopicKeys.FileDeleteDelayMs)}: its deleted segments take space for another {Phrases.Time(ms)}.",
                new Remedy("Remove their files sooner.", Proposals.Alter(topic, TopicKeys.FileDeleteDelayMs, MinuteMs))
            )
            : null;

    private static Finding? OfLocalRetention(Evidence evidence, string topic) =>
        !evidence.IsTiered(topic) && ChosenLimits(evidence, topic, LocalKeys) is [_, ..] keys
            ? Ineffective(
                topic,
                $"{evidence.Values(topic, keys)}, without effect: it is not tiered, so that all its records stay on the disks.",
                new Remedy($"Set {TopicTier.Key}=true if the cluster has an object store, or lower retention.ms or retention.bytes.")
            )
            : null;

    private static string[] ChosenLimits(Evidence evidence, string topic, string[] keys) =>
        Array.FindAll(keys, key => evidence.IsChosen(topic, key) && evidence.Number(topic, key) >= 0);

    // The settings with which somebody has tried to make compaction quicker.
    private static string[] EagerKeys(Evidence evidence, string topic) =>
        Array.FindAll(CompactionKeys, key =>
            evidence.IsChosen(topic, key)
            && (key == TopicKeys.DirtyRatio ? RatioOf(evidence, topic) < 0.5 : evidence.Number(topic, key) < DayMs)
        );

    private static double? RatioOf(Evidence evidence, string topic) =>
        double.TryParse(evidence.Settings.GetValueOrDefault((topic, TopicKeys.DirtyRatio)), CultureInfo.InvariantCulture, out double ratio)
            ? ratio
            : null;

    private static Finding Ineffective(string topic, string text, Remedy remedy) =>
        new(RuleNames.SettingIneffective, Severity.Notice, Subject.Topic(topic), $"Topic {topic} has {text}", [remedy]);
}
