using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>
/// Finds processes that share what each needs for itself: a <c>group.instance.id</c>, or the committed offset of a partition.
/// </summary>
/// <remarks>The old and the new process of a deployment do both for a moment. It is a warning only if it repeats or lasts.</remarks>
internal static class DuplicateConsumerRules
{
    private const string Fenced = "FENCED_INSTANCE_ID",
        Unreleased = "UNRELEASED_INSTANCE_ID";

    // Each of two processes has come back after it was fenced.
    private const int TakeoversMin = 3;

    // The default of group.consumer.max.session.timeout.ms, and more than the grace period of a pod.
    private const long HandoverMs = 60_000;

    // Three times the default of auto.commit.interval.ms.
    private const long OverdueMs = 15_000;

    private const string OwnId =
        "Give each process a group.instance.id of its own that survives its restarts, such as the name of its pod in a StatefulSet.";

    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        evidence
            .RecentEvents.Where(IsAboutInstance)
            .GroupBy(static each => (each.Subject, Instance: each.Text(EventField.Instance), Error: each.Text(EventField.Error)))
            .Select(same => same.Key.Error == Fenced ? OfFenced(evidence, [.. same]) : OfUnreleased(evidence, [.. same]))
            .OfType<Finding>()
            .Concat(OverlapsOf(evidence).Select(each => OfOverlap(evidence, each)));

    /// <summary>Returns whether an event says that a consumer was refused because another one has its instance id.</summary>
    public static bool IsAboutInstance(ClusterEvent each) =>
        each.Is(EventCatalog.MemberRefused)
        && each.Text(EventField.Instance) is not null
        && each.Text(EventField.Error) is Fenced or Unreleased;

    /// <summary>Returns the overlaps of commits that go on, or have recently lasted longer than a deployment explains.</summary>
    public static IEnumerable<ClusterEvent> OverlapsOf(Evidence evidence) =>
        evidence
            .EventsOf(EventCatalog.CommitsOverlap)
            .Where(each => evidence.SeverityAt(each.LastMs) is not null && (HasLasted(each) || GoesOn(evidence, each)));

    // In a classic group the newcomer wins. Only a process that still runs learns that it is fenced, so a restart never gets here.
    private static Finding OfFenced(Evidence evidence, ClusterEvent[] refusals)
    {
        ClusterEvent last = refusals[^1];
        ClusterEvent[] takeovers = [.. ArrivalsOf(evidence, last).Where(static each => each.Text(EventField.Reason) is not null)];
        // The description of a static member keeps the client id and address of its first process.
        ClusterEvent? rival = takeovers.LastOrDefault(each => ClientOf(each) != ClientOf(last)) ?? takeovers.LastOrDefault();
        bool repeats =
            takeovers.Sum(static each => each.Count) >= TakeoversMin
            && takeovers[^1].LastMs > refusals.Min(static each => each.FirstMs)
            && refusals.Sum(static each => each.Count) >= TakeoversMin;
        return Shared(
            last,
            repeats ? evidence.SeverityAt(last.LastMs)!.Value : Severity.Notice,
            $"client {Phrases.Client(last)} was fenced {evidence.Ago(last.LastMs)} while it was running"
                + (rival is null ? "." : $", by client {rival.Text(EventField.Client)} ({rival.Text(EventField.Address)}).")
                + (
                    repeats
                        ? $" They keep fencing each other: it has changed hands {Numbers.Count(takeovers.Sum(static each => each.Count), "time")}."
                        : ""
                ),
            repeats ? OwnId : $"{OwnId} If a deployment has started the new process before it stopped the old one, nothing is wrong."
        );
    }

    // In the other groups the holder wins. One that has crashed loses the id when its session ends, so one that outlasts that is alive.
    private static Finding? OfUnreleased(Evidence evidence, ClusterEvent[] refusals)
    {
        ClusterEvent last = refusals[^1];
        long heldSinceMs = ArrivalsOf(evidence, last).LastOrDefault()?.LastMs ?? 0;
        GroupDescription? group = evidence.Groups.FirstOrDefault(each => each.Id == last.Subject)?.Latest;
        MemberDescription? holder = group?.Members.FirstOrDefault(each => each.InstanceId == last.Text(EventField.Instance));
        if (last.LastMs < heldSinceMs || (group is not null && holder is null))
            return null;
        long refusedSinceMs = refusals.SelectMany(static each => (long[])[each.FirstMs, each.LastMs]).Where(ms => ms >= heldSinceMs).Min(),
            sessionMs = evidence.BrokerConfigs.Max(each => each.NumberOf($"group.{group?.Type}.max.session.timeout.ms")) ?? HandoverMs;
        Severity severity = evidence.SeverityAt(last.LastMs)!.Value;
        string refusal =
            $"client {Phrases.Client(last)} may not join ({Unreleased}, last {evidence.Ago(last.LastMs)}), because "
            + (holder is null ? "another member has the id." : $"client {holder.ClientId} ({holder.Host.TrimStart('/')}) has the id.");
        // The members were described before the events were read.
        if (holder is not null && evidence.Insight.NowMs - evidence.InsightMs - refusedSinceMs > sessionMs)
            return Shared(last, severity, refusal, OwnId);
        return new Finding(
            RuleNames.GroupRefused,
            severity,
            Subject.Group(last.Subject),
            $"Group {last.Subject} has two claims to the group.instance.id {last.Text(EventField.Instance)}: {refusal}",
            [
                new Remedy($"If both run, they share it. {OwnId}", ShellCommand.Of("group members", last.Subject)),
                new Remedy($"If that member has crashed, the id is free when its session ends, within {Phrases.Time(sessionMs)}."),
            ]
        );
    }

    private static Finding Shared(ClusterEvent refusal, Severity severity, string proof, string advice) =>
        new(
            RuleNames.InstanceShared,
            severity,
            Subject.Group(refusal.Subject),
            $"Two processes share the group.instance.id {refusal.Text(EventField.Instance)} in group {refusal.Subject}: {proof}",
            [new Remedy(advice, ShellCommand.Of("event list", refusal.Subject))]
        );

    private static IEnumerable<ClusterEvent> ArrivalsOf(Evidence evidence, ClusterEvent refusal) =>
        evidence
            .EventsOf(EventCatalog.MemberJoined)
            .Where(each => each.Subject == refusal.Subject && each.Text(EventField.Instance) == refusal.Text(EventField.Instance));

    private static (string?, string?) ClientOf(ClusterEvent each) => (each.Text(EventField.Client), each.Text(EventField.Address));

    private static bool HasLasted(ClusterEvent overlap) => overlap.LastMs - overlap.FirstMs >= HandoverMs;

    private static bool GoesOn(Evidence evidence, ClusterEvent overlap) =>
        evidence.Insight.NowMs - overlap.LastMs
        <= Math.Max(OverdueMs, 2 * (overlap.LastMs - overlap.FirstMs) / Math.Max(1, overlap.Count - 1));

    private static Finding OfOverlap(Evidence evidence, ClusterEvent overlap) =>
        new(
            RuleNames.CommitsOverlap,
            HasLasted(overlap) && GoesOn(evidence, overlap) ? Severity.Warning : Severity.Notice,
            Subject.Group(overlap.Subject),
            $"{overlap.Message} ({Numbers.Of(overlap.Count, "time")}, last {evidence.Ago(overlap.LastMs)}). They call assign() instead of "
                + "subscribe(), so both read these records, and after a restart each continues at the other's offset.",
            [
                new Remedy(
                    "If each needs all records, give it a group.id of its own. To share the work, use subscribe(), "
                        + "or assign each partition once."
                ),
            ]
        );
}
