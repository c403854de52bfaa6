using Moldau.Mirroring;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Formats;
using Moldau.Operations.Mirrors;
using Moldau.Protocol;

namespace Moldau.Commands.Mirrors;

/// <summary>Describes what an order will do, and what it has done.</summary>
/// <param name="Mirror">The name of the mirror.</param>
/// <param name="Order">The order.</param>
internal sealed record PlanText(string Mirror, MirrorOrder Order)
{
    /// <summary>Returns why a promotion would wait in vain; null if it would not.</summary>
    public static string? Obstacle(string mirror, MirrorPlan plan) =>
        With(plan, TopicStep.Promote).Any(static each => each.State == TopicState.Stopped)
            ? $"a partition has stopped. 'moldau mirror continue {mirror}' goes on, and a failover keeps the copy as it is"
        : With(plan, TopicStep.Promote).Any(static each => each.State == TopicState.Paused)
            ? $"the mirror is paused. 'moldau mirror resume {mirror}' goes on"
        : null;

    /// <summary>Returns what an order that is not complete waits for.</summary>
    public static IEnumerable<(string Title, string Text)> Waits(MirrorPlan plan) =>
        plan
            .Waits.Concat(
                MirrorFacts.Failures(plan.Topics.Select(static each => each.Status).Where(static each => each.State == TopicState.Ending))
            )
            .Select(static each => ("Waits for", each));

    /// <summary>Returns the topics of an order whose end is decided.</summary>
    public static IEnumerable<(string Title, string Text)> Ended(MirrorPlan plan) => Listed("Ended already", With(plan, TopicStep.None));

    /// <summary>Returns the plan.</summary>
    public IEnumerable<(string Title, string Text)> Before(MirrorPlan plan, string cluster) =>
        [
            ("Cluster", cluster),
            ("Mirror", Mirror),
            .. Order.Action == MirrorAction.Continue ? Continuation(plan) : Ending(plan),
            .. PointFacts.Of(plan.Point),
            .. PointFacts.Exclusions(plan.ExcludedFromPoint),
            .. Warnings(plan).Select(static each => ("Warning", each)),
            .. from topic in plan.Topics
            where topic.Step != TopicStep.CopyAgain
            from open in topic.Open
            select ("Aborts", MirrorFacts.Of(new TopicPartition(topic.Status.Name, open.Partition), open.Transaction)),
            .. Torn(plan),
            .. Waits(plan),
            ("Consent", plan.Consent),
        ];

    /// <summary>Returns what the operator should know before a promotion or failover.</summary>
    public static IEnumerable<string> Warnings(MirrorPlan plan)
    {
        if (With(plan, TopicStep.FailOver).Length > 0 && plan.OffsetGap == 0)
            yield return "new records get the offsets of those that were not copied, so a consumer that keeps its own offsets "
                + "(Flink, Spark) may skip them. --offset-gap 1000000 leaves a gap instead";
        if (plan.Expiring.Count > 0)
            yield return $"{Phrases.List(plan.Expiring)}: retention will delete the records that are older than retention.ms. "
                + "To keep them, first raise it with 'moldau mirror alter --config'";
    }

    /// <summary>Returns where a complete failover lacks the gap that was asked for; null if nowhere.</summary>
    public string? MissingGap(MirrorPlan plan, IEnumerable<TopicStatus> ordered)
    {
        HashSet<string> names = [.. ordered.Select(static each => each.Name)];
        TopicPartition[] without =
        [
            .. from each in MirroredPartition.Of(plan.Topics.Select(static each => each.Status))
            where
                Order.OffsetGap > 0
                && each.Status.ResumesAt is null
                && (names.Count == 0 ? each.Topic.State == TopicState.FailedOver : names.Contains(each.Topic.Name))
            select each.Id,
        ];
        return without.Length == 0
            ? null
            : $"no gap was left in {Phrases.Topics(without)}: the copy had ended already, or its leader is not upgraded";
    }

    /// <summary>Returns the question that asks for consent.</summary>
    public string Question(MirrorPlan plan) =>
        Order.Action switch
        {
            MirrorAction.Promote => "Promote? Nothing more is copied into these topics afterwards.",
            MirrorAction.FailOver => "Fail over? What is not copied by now stays missing.",
            _ when With(plan, TopicStep.CopyAgain) is { Length: > 0 } topics =>
                $"Delete {Numbers.Of(topics.Length, "topic")} with all records here, and continue?",
            _ => "Accept the loss, and continue?",
        };

    /// <summary>Returns the result of a complete order.</summary>
    public IEnumerable<(string Title, string Text)> After(MirrorPlan plan)
    {
        if (Order.Action == MirrorAction.Continue)
            return [.. Listed("Continued", With(plan, TopicStep.Continue)), .. Listed("Copying again", With(plan, TopicStep.CopyAgain))];
        TopicStatus[] all = [.. plan.Topics.Select(static each => each.Status)],
            failedOver = Array.FindAll(all, static each => each.State == TopicState.FailedOver);
        return
        [
            .. Listed("Promoted", Array.FindAll(all, static each => each.State == TopicState.Promoted)),
            .. Listed("Failed over", failedOver),
            .. failedOver.Length > 0 ? [("Last known lag", $"{MirrorLag.Of(failedOver)}")] : Array.Empty<(string, string)>(),
            .. MirrorFacts.Losses(all),
            .. PointFacts.Of(failedOver.Length > 0 && Order.Topics.Count == 0 ? plan.Point : null),
            .. from each in MirroredPartition.Of(failedOver)
            where each.Status.ResumesAt is not null
            select ("Offset gap", $"{each.Id} continues at offset {each.Status.ResumesAt}"),
            .. Torn(plan),
            .. MirrorFacts
                .LeftOut(
                    plan.NotCopied.Where(static each =>
                        each is { Kind: CopiedKind.Group } or { Kind: CopiedKind.Topic, IsProblem: true } or { IsPending: true }
                    )
                )
                .Select(static each => ("Not copied", each)),
            ("Next", "start the clients against this cluster. Producers must be new processes, not reconnected ones"),
            ("Later", $"'moldau mirror status {Mirror}' and the doctor report late writes to the source, until the mirror is deleted"),
        ];
    }

    /// <summary>Returns the topics of a plan that have a step.</summary>
    public static TopicStatus[] With(MirrorPlan plan, TopicStep step) =>
        [.. plan.Topics.Where(each => each.Step == step).Select(static each => each.Status)];

    private static IEnumerable<(string, string)> Listed(string title, TopicStatus[] topics) =>
        topics.Length == 0 ? [] : [(title, $"{MirrorFacts.Size(topics)}: {Phrases.List(topics.Select(static each => each.Name))}")];

    private static IEnumerable<(string, string)> Torn(MirrorPlan plan) =>
        plan
            .Torn.Select(static each =>
                (
                    "May be torn",
                    $"a transaction of producer {each.ProducerId}: aborted in {Phrases.List(each.Aborted)}"
                        + (each.Ended.Count > 0 ? $", and possibly committed in {Phrases.List(each.Ended)}" : "")
                )
            )
            .Concat(plan.Unknown.Select(static each => ("Not known", each)));

    private IEnumerable<(string, string)> Ending(MirrorPlan plan)
    {
        bool promotes = Order.Action == MirrorAction.Promote;
        TopicStatus[] topics = With(plan, promotes ? TopicStep.Promote : TopicStep.FailOver);
        return
        [
            .. Listed(promotes ? "Promotes" : "Fails over", topics),
            .. Ended(plan),
            .. Order.Topics.Count == 0 ? [("Ends", "the whole mirror: it takes no new topics")] : Array.Empty<(string, string)>(),
            (promotes ? "Lag" : "Last known lag", $"{MirrorLag.Of(topics)}"),
            .. from topic in MirrorFacts.Ranked(topics)
            let lag = MirrorLag.Of([topic])
            where !promotes && lag.Records > 0
            select ("Loses at least", $"{topic.Name}: {lag}"),
            .. plan.OffsetGap > 0
                ? [("Offset gap", $"{Numbers.Of(plan.OffsetGap, "offset")} after the last known end of each partition")]
                : Array.Empty<(string, string)>(),
            .. MirrorFacts.Of(plan.Followers),
            .. MirrorFacts.LeftOut(plan.NotCopied).Select(static each => ("Not copied", each)),
            .. MirrorFacts.Losses(topics),
            .. MirrorFacts.Stops(topics).Select(static each => ("Stopped", each)),
            .. MirrorFacts.Failures(promotes ? [] : topics).Select(static each => ("Problem", each)),
        ];
    }

    private static IEnumerable<(string, string)> Continuation(MirrorPlan plan)
    {
        TopicStatus[] deleted = With(plan, TopicStep.CopyAgain);
        foreach (string stop in MirrorFacts.Stops(plan.Topics.Select(static each => each.Status)))
            yield return ("Stopped", stop);
        foreach (MirroredPartition each in MirroredPartition.Of(With(plan, TopicStep.Continue)))
        {
            if (each.Status.Stop is { Kind: StopKind.Overtaken } stop)
                yield return ("Leaves out", $"{each.Id}: from offset {stop.Offset} to the first that the source still has");
            else if (each.Status.Stop is not null)
                yield return ("Keeps", $"{each.Id}, which may then have keys that the source has deleted");
        }

        if (
            MirroredPartition
                .Of(With(plan, TopicStep.Continue))
                .Any(static each => each.Status is { Stop.Kind: StopKind.Compacted, IsFirstCopy: true })
        )
            yield return (
                "Why",
                "another first copy would take as long, and stop again. 'moldau mirror verify' finds such keys. "
                    + "For an exact copy, raise delete.retention.ms at the source, and delete the topic here"
            );
        foreach (TopicStatus topic in deleted)
            yield return ("Deletes", $"{topic.Name} here, with all records and committed offsets, and copies what the source has now");
        if (deleted.Length > 0)
            yield return ("Instead", "a failover of a topic keeps its records, and ends its copy");
        if (
            deleted.Any(static topic =>
                topic.Partitions.All(static each => each.Stop?.Kind is null or StopKind.Overtaken or StopKind.Compacted)
            )
        )
            yield return ("Instead", "--keep-copy continues a compacted topic, which may then have keys that the source has deleted");
    }
}
