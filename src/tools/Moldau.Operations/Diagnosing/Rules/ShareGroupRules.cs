using Moldau.Insight;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds share groups that have lost records, or whose dead letter topics do not work.</summary>
internal static class ShareGroupRules
{
    // Leaves room for the prefix, and for the suffix of the topic with the receipts of redrives.
    private const int TopicCharactersMax = 200;

    private const string TopicKey = "errors.deadletterqueue.topic.name",
        EnableKey = "errors.deadletterqueue.group.enable";

    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        [
            .. DeadLetters(evidence),
            .. Lost(evidence, EventCatalog.RecordsUndelivered, Undelivered),
            .. Lost(evidence, EventCatalog.RecordsDiscarded, Discarded),
            .. Lost(evidence, EventCatalog.DeadLettersDropped, Dropped),
            .. Rejected(evidence),
        ];

    /// <summary>Returns whether records of a group wait for its dead letter topic, which explains that it does not advance.</summary>
    public static bool WaitsForDeadLetters(Evidence evidence, string group) =>
        ProblemsOf(evidence).Any(each => each.Group == group && each.Waiting > 0);

    private static IEnumerable<DeadLetterProblem> ProblemsOf(Evidence evidence) =>
        evidence.Insight.Reports.SelectMany(static report => report.Outlook?.DeadLetters ?? []);

    private static IEnumerable<Finding> DeadLetters(Evidence evidence) =>
        from problem in ProblemsOf(evidence)
        group problem by problem.Group into same
        let worst = same.MaxBy(static each => each.Waiting)!
        let waiting = same.Sum(static each => each.Waiting)
        select new Finding(
            RuleNames.DeadLettersBlocked,
            Severity.Warning,
            Subject.Group(same.Key),
            $"Share group {same.Key} cannot write to its dead letter topic: {worst.Reason}."
                + (
                    waiting == 0
                        ? ""
                        : $" It keeps {Numbers.Of(waiting, "record")} until it can, "
                            + "and a partition stalls when they reach share.partition.max.record.locks."
                ),
            [
                RemedyFor(evidence, worst),
                new Remedy(
                    "Or do without dead letters. That releases the group, and drops the records that wait.",
                    ShellCommand.Of("config delete", "group", TopicKey).With("--name", same.Key)
                ),
            ]
        );

    private static Remedy RemedyFor(Evidence evidence, DeadLetterProblem problem) =>
        problem switch
        {
            { Topic: { } topic } when problem.Reason.Contains(EnableKey, StringComparison.Ordinal) => new Remedy(
                "Let share groups write to the topic.",
                ShellCommand.Of("topic alter", topic).With("--config", $"{EnableKey}=true")
            ),
            { Topic: { } topic } when !evidence.HasTopic(topic) && problem.Reason.StartsWith($"topic {topic} ", StringComparison.Ordinal) =>
                new Remedy("Create the topic.", ShellCommand.Of("topic create", topic).With("--config", $"{EnableKey}=true")),
            _ => new Remedy("Remove that cause. The group then goes on by itself."),
        };

    // Brokers keep a limited number of events, so that the sum is a lower bound.
    private static IEnumerable<Finding> Lost(
        Evidence evidence,
        EventKind kind,
        Func<ClusterEvent, (string Why, Remedy[] Remedies)> explain
    ) =>
        from each in evidence.EventsOf(kind)
        where evidence.SeverityOfLoss(each.LastMs, Severity.Warning) is not null
        group each by each.Subject into same
        let last = same.Last()
        // A new leader repeats a report whose write its predecessor has not completed.
        let records = same.DistinctBy(static each => each.Message).Sum(RecordsOf)
        let explanation = explain(last)
        select new Finding(
            RuleNames.RecordsDropped,
            evidence.SeverityOfLoss(last.LastMs, Severity.Warning)!.Value,
            Subject.Group(last.Subject),
            $"Share group {last.Subject} has {(kind == EventCatalog.RecordsUndelivered ? "lost" : "given up")} "
                + $"at least {Numbers.Of(records, "record")}, "
                + $"last {evidence.Ago(last.LastMs)} at offset {LastOffsetOf(last)} "
                + $"of {last.Text(EventField.Topic)}-{last.Text(EventField.Partition)}: {explanation.Why}.",
            explanation.Remedies
        );

    // A notice, because an application may reject records that nobody needs.
    private static IEnumerable<Finding> Rejected(Evidence evidence) =>
        from each in evidence.EventsOf(EventCatalog.RecordsRejected)
        where evidence.SeverityOfLoss(each.LastMs, Severity.Warning) is not null
        group each by each.Subject into same
        let last = same.Last()
        select new Finding(
            RuleNames.RecordsDropped,
            Severity.Notice,
            Subject.Group(last.Subject),
            $"Share group {last.Subject} has dropped records of {Phrases.List(same.Select(static each => each.Text(EventField.Topic) ?? "").Distinct())}, "
                + $"last {evidence.Ago(last.LastMs)}: its members have rejected them, and the group has no dead letter queue.",
            [KeepDeadLetters(last.Subject), new Remedy("This shows one of them.", Show(last))]
        );

    private static Remedy KeepDeadLetters(string group)
    {
        string name = string.Concat(group.Take(TopicCharactersMax).Select(static each => char.IsAsciiLetterOrDigit(each) ? each : '-'));
        return new Remedy(
            "To keep such records from now on, give the group a dead letter topic.",
            ShellCommand.Of("config set", "group").With("--name", group).With("--dead-letters", $"dlq.{name}")
        );
    }

    // Earlier releases name no range, and count other records as a repeat.
    private static long RecordsOf(ClusterEvent each) =>
        (each.Number(EventField.Records) ?? 1) + (each.Text(EventField.FirstOffset) is null ? each.Count - 1 : 0);

    private static long LastOffsetOf(ClusterEvent each) => each.Number(EventField.LastOffset) ?? each.Number(EventField.Offset) ?? 0;

    private static (string, Remedy[]) Undelivered(ClusterEvent last) =>
        (
            "retention, or somebody, has deleted them before a member processed them. Transaction markers count as records",
            [
                new Remedy(
                    "Let their producers send them again. The events have the offsets.",
                    ShellCommand.Of("event list", last.Subject).With("--kind", EventCatalog.RecordsUndelivered.Name)
                ),
                new Remedy(
                    "Raise retention.ms or retention.bytes, or add members.",
                    ShellCommand.Of("config describe", "topic").With("--name", last.Text(EventField.Topic) ?? "").With("--all")
                ),
            ]
        );

    private static (string, Remedy[]) Discarded(ClusterEvent last) =>
        (
            $"no member has accepted them in {last.Text(EventField.Limit)} deliveries ({last.Text(EventField.Setting)}), "
                + "and the group has no dead letter queue",
            [
                new Remedy(
                    "Its members fail on them, or need longer than share.record.lock.duration.ms. This shows the record.",
                    Show(last)
                ),
                KeepDeadLetters(last.Subject),
            ]
        );

    private static (string, Remedy[]) Dropped(ClusterEvent last) =>
        (
            "its dead letter topic was unset while they waited for it",
            [new Remedy("They stay in their topic until retention removes them. This shows the last one.", Show(last))]
        );

    private static ShellCommand Show(ClusterEvent last) =>
        ShellCommand
            .Of("consume", last.Text(EventField.Topic) ?? "")
            .With("--partition", last.Number(EventField.Partition) ?? 0)
            .With("--from", LastOffsetOf(last))
            .With("--max", 1);
}
