using System.Text.RegularExpressions;
using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds topics whose cleanup settings delete what has to stay.</summary>
internal static partial class CleanupRules
{
    private const long MinuteMs = 60_000,
        DayMs = 86_400_000;

    private static readonly string[] RetentionKeys = [TopicKeys.RetentionMs, TopicKeys.RetentionBytes],
        StatePrefixes = ["_", "connect-", "mm2-"];

    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        [
            .. from topic in evidence.View.Topics
            where evidence.Settings.ContainsKey((topic.Name, TopicKeys.CleanupPolicy))
            let finding = OfState(evidence, topic.Name)
                ?? (TopicOrder.IsInternal(topic.Name) ? null : OfShortRetention(evidence, topic.Name))
            where finding is not null
            select finding,
            .. OfChanges(evidence),
        ];

    // What a topic has that is rebuilt from all of its records, and the policy that it needs.
    private static (string Content, string Policy)? NeedOf(string topic) =>
        topic switch
        {
            "__consumer_offsets" => ("committed offsets", "compact"),
            "__transaction_state" => ("the state of transactions", "compact"),
            "__share_group_state" => ("the state of share groups", "delete"),
            ServiceTopics.Schemas => ("the schemas of the registry", "compact"),
            ServiceTopics.TableDefinitions or ServiceTopics.TableStatus => ("the state of tables", "compact"),
            ServiceTopics.Mirrors => ("the state of mirrors", "compact"),
            _ when ConnectTopic().IsMatch(topic) => ("the state of Kafka Connect", "compact"),
            _ when KsqlTopic().IsMatch(topic) => ("the statements of ksqlDB", "delete"),
            _ => null,
        };

    private static Finding? OfState(Evidence evidence, string topic)
    {
        // The changelogs of windows have both policies.
        bool isChangelog = IsChangelog(topic) && !evidence.IsCompacted(topic);
        if ((isChangelog ? ("the state of a stream processor", "compact") : NeedOf(topic)) is not (string content, string needed))
            return null;
        string[] limits = evidence.Deletes(topic) ? Array.FindAll(RetentionKeys, key => evidence.Number(topic, key) >= 0) : [];
        // Such a topic stays small, and inherits the retention.bytes of the brokers.
        if (needed == "delete" && !evidence.IsChosen(topic, TopicKeys.RetentionBytes))
            limits = Array.FindAll(limits, static key => key != TopicKeys.RetentionBytes);
        if (limits.Length == 0 && evidence.IsCompacted(topic) == (needed == "compact"))
            return null;
        long deleted = needed == "compact" ? evidence.PartitionsOf(topic).Sum(static log => log.Start) : 0;
        ShellCommand fix = Proposals.Alter(topic, TopicKeys.CleanupPolicy, needed);
        return new Finding(
            RuleNames.CleanupPolicy,
            !IsSurelyState(evidence, topic) ? Severity.Notice
                : limits.Length > 0 && TopicOrder.IsInternal(topic) ? Severity.Critical
                : Severity.Warning,
            Subject.Topic(topic),
            $"Topic {topic} has {evidence.Values(topic, [TopicKeys.CleanupPolicy, .. limits])}, but keeps {content}: "
                + (
                    limits.Length > 0
                        ? "retention deletes what has not changed lately, which is then missing after a restart."
                        : $"it needs the policy {needed}."
                )
                + (deleted > 0 ? $" It has lost {Numbers.Of(deleted, "record")} already." : ""),
            [
                new Remedy(
                    "Correct it now.",
                    needed == "compact" ? fix : limits.Aggregate(fix, static (command, key) => command.With("--config", $"{key}=-1"))
                ),
            ]
        );
    }

    // A topic of an application may be called orders-changelog or device.connect.status. Kafka Streams puts its group id in front.
    private static bool IsSurelyState(Evidence evidence, string topic) =>
        Array.Exists(StatePrefixes, prefix => topic.StartsWith(prefix, StringComparison.Ordinal))
        || evidence.Groups.Any(group => topic.StartsWith($"{group.Id}-", StringComparison.Ordinal) && topic != $"{group.Id}-changelog");

    private static Finding? OfShortRetention(Evidence evidence, string topic)
    {
        (string Key, string Meaning)? limit = (
            evidence.RetentionMsOf(topic),
            evidence.Deletes(topic) ? evidence.Number(topic, TopicKeys.RetentionBytes) : null
        ) switch
        {
            (long ms, _) when IsInSeconds(ms) => (
                TopicKeys.RetentionMs,
                $"for {Phrases.Time(ms)}: the unit is milliseconds, and {Numbers.Of(ms / 86_400, "day")} would be {ms * 1000}"
            ),
            (< MinuteMs and long ms, _) => (TopicKeys.RetentionMs, $"for {Phrases.Time(ms)}, as is set to purge a topic"),
            (_, >= 0 and < 64 * 1024 and long bytes) => (TopicKeys.RetentionBytes, $"up to {ByteSize.Text(bytes)} in each partition"),
            _ => null,
        };
        if (limit is not (string key, string meaning))
            return null;
        long deleted = evidence.PartitionsOf(topic).Sum(static log => log.Start);
        return new Finding(
            RuleNames.RetentionShort,
            // A short retention may be meant. A group that loses records by it has a finding of its own.
            deleted > 0
            && IsInSeconds(evidence.RetentionMsOf(topic))
                ? Severity.Warning
                : Severity.Notice,
            Subject.Topic(topic),
            $"Topic {topic} has {evidence.Values(topic, key)}, and keeps records only {meaning}. A consumer that pauses loses records"
                + $"{(deleted > 0 ? $"; {Numbers.Of(deleted)} are deleted so far" : "")}.",
            [
                new Remedy(
                    "Unless that is intended, keep them for longer.",
                    Proposals.Alter(topic, key, key == TopicKeys.RetentionMs ? 7 * DayMs : -1)
                ),
            ]
        );
    }

    // Whole days, if they were seconds.
    private static bool IsInSeconds(long? ms) => ms is > 0 and < DayMs && ms % 86_400 == 0 && ms % MinuteMs != 0;

    // What was deleted or compacted under the new policy does not come back with the old one.
    private static IEnumerable<Finding> OfChanges(Evidence evidence) =>
        from change in evidence.EventsOf(EventCatalog.TopicChanged).Reverse()
        where evidence.SeverityAt(change.LastMs) is not null
        where change.Text(EventField.Change)?.Contains(TopicKeys.CleanupPolicy, StringComparison.Ordinal) == true
        group change by change.Subject into same
        let topic = same.Key
        let isCompacted = evidence.IsCompacted(topic)
        where NeedOf(topic) is null && !IsChangelog(topic) && evidence.PartitionsOf(topic).Any(static log => log.End > 0)
        where isCompacted ? !evidence.Deletes(topic) : evidence.RetentionMsOf(topic) is not null
        select new Finding(
            RuleNames.CleanupPolicy,
            Severity.Notice,
            Subject.Topic(topic),
            $"Topic {topic} was given {evidence.Values(topic, TopicKeys.CleanupPolicy)} {evidence.Ago(same.First().LastMs)} by client "
                + $"{Phrases.Client(same.First())}: "
                + (
                    isCompacted
                        ? "compaction removes all but the latest record of each key."
                        : $"retention deletes also the latest record of a key ({evidence.Values(topic, TopicKeys.RetentionMs)})."
                ),
            [
                new Remedy(
                    "If that was a mistake, undo it now.",
                    Proposals.Alter(topic, TopicKeys.CleanupPolicy, isCompacted ? "delete" : "compact")
                ),
            ]
        );

    /// <summary>Returns whether a topic has the name that stream processors give to the log of a store.</summary>
    public static bool IsChangelog(string topic) => topic.EndsWith("-changelog", StringComparison.Ordinal);

    [GeneratedRegex(
        @"(^|[-_.])connect([-_.].*)?[-_.](offsets?|configs?|status(es)?)$|^mm2-(offsets|configs|status)\.",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex ConnectTopic();

    [GeneratedRegex("^_confluent-ksql-.*_command_topic$", RegexOptions.CultureInvariant)]
    private static partial Regex KsqlTopic();
}
