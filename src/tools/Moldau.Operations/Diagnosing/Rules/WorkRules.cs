using Moldau.Insight;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds background work of brokers that fails, loses records, starts over again and again, or does not come to an end.</summary>
internal static class WorkRules
{
    private const long MinuteMs = 60_000,
        MonthMs = 30 * 24 * 60 * MinuteMs;

    // A restart or a short outage makes a broker leave once, or twice.
    private const int FlapsMin = 3;

    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        [.. Failures(evidence), .. Elections(evidence), .. Flapping(evidence), .. Scrubs(evidence), .. Balancing(evidence)];

    private static IEnumerable<Finding> Failures(Evidence evidence) =>
        from report in evidence.Insight.Reports
        from failure in report.Outlook?.Failures ?? []
        let severity = failure.IsLoss ? evidence.SeverityOfLoss(failure.LastMs, Severity.Warning) : evidence.SeverityAt(failure.LastMs)
        where severity is not null
        select new Finding(
            failure.IsLoss ? RuleNames.RecordsDropped : RuleNames.WorkFailing,
            severity.Value,
            Subject.Broker(report.Node),
            $"{failure.Work} on broker {report.Node} {(failure.IsLoss ? "has lost records" : "has a problem")}, last {evidence.Ago(failure.LastMs)}: "
                + TierRules.Sentence(failure.Message),
            [
                new Remedy(
                    $"Remove the cause that the message names. The log of that broker has {Numbers.Of(failure.Count, "such message")} (event {failure.Id})."
                ),
            ]
        );

    private static IEnumerable<Finding> Elections(Evidence evidence) =>
        from each in evidence.EventsOf(EventCatalog.LeaderUnclean).Reverse()
        let severity = evidence.SeverityOfLoss(each.LastMs, Severity.Warning)
        where severity is not null
        select new Finding(
            RuleNames.RecordsDropped,
            severity.Value,
            Subject.Topic(each.Subject),
            $"Topic {each.Subject} has lost any acknowledged records that broker {each.Node} lacked: it was not in sync, and became the leader of "
                + $"{each.Text(EventField.Partitions)} in an unclean election {evidence.Ago(each.LastMs)}.",
            [
                new Remedy(
                    "The former leader removes these records when it starts. It keeps them in a -stray folder (event 808), unless the topic "
                        + "allows unclean elections, or moldau.durability is pagecache. In those cases, copy its log directories first. "
                        + "'moldau storage detach' turns the copy into a cluster from which you can read them."
                ),
                new Remedy(
                    "If records are missing, let producers send them again. Consumers that had read them may skip the records that get their offsets."
                ),
            ]
        );

    private static IEnumerable<Finding> Flapping(Evidence evidence) =>
        from each in evidence.RecentEvents
        where
            (each.Is(EventCatalog.IsrShrunk) || each.Is(EventCatalog.BrokerDown) || each.Is(EventCatalog.BrokerFenced))
            && each.Count >= FlapsMin
        where !(int.TryParse(each.Subject, out int id) && evidence.View.IsDemoted(id))
        group each by each.Subject into broker
        let worst = broker.MaxBy(static each => (!each.Is(EventCatalog.IsrShrunk), each.Is(EventCatalog.BrokerFenced), each.Count))!
        let times = $"{worst.Count} times in {Phrases.Time(evidence.Insight.NowMs - worst.FirstMs)}, last {evidence.Ago(worst.LastMs)}"
        select new Finding(
            RuleNames.BrokerFlapping,
            evidence.SeverityAt(worst.LastMs)!.Value,
            new Subject(SubjectKind.Broker, broker.Key),
            !worst.Is(EventCatalog.IsrShrunk)
                ? $"Broker {broker.Key} keeps failing: it went down {times}, and its partitions change their leaders each time: {worst.Text(EventField.Reason)}."
                : $"Broker {broker.Key} keeps falling out of sync: it has left ISRs {times}, as that of {worst.Text(EventField.Partitions)}. Writes with acks=all wait for it each time.",
            [
                new Remedy(
                    "Read its log, and check its machine for pauses, restarts, a slow disk or a lossy network. Also check that replica.lag.time.max.ms "
                        + "is well above replica.fetch.wait.max.ms.",
                    ShellCommand.Of("event list", broker.Key)
                ),
            ]
        );

    private static IEnumerable<Finding> Scrubs(Evidence evidence) =>
        from report in evidence.Insight.Reports
        from pass in report.Integrity?.Passes ?? []
        where pass is { IsRunning: true, StartedMs: not null }
        let runningMs = report.NowMs - pass.StartedMs!.Value
        where runningMs > 10 * MinuteMs && (double)runningMs * pass.BytesTotal / Math.Max(1, pass.BytesDone) > MonthMs
        // It continues after a restart, and has not run while the node was down.
        where pass.StartedMs >= report.StartedMs || report.NowMs - report.StartedMs > MonthMs
        select new Finding(
            RuleNames.WorkStalled,
            Severity.Notice,
            Subject.Broker(report.Node),
            $"The scrubber needs more than a month for {pass.Directory} on broker {report.Node}, so that damage is found late: it has read "
                + $"{ByteSize.Text(pass.BytesDone)} of {ByteSize.Text(pass.BytesTotal)} in {Phrases.Time(runningMs)}.",
            [new Remedy("Raise moldau.scrub.bytes.per.second.", ShellCommand.Of("cluster scrub").With("--status"))]
        );

    private static IEnumerable<Finding> Balancing(Evidence evidence) =>
        from each in evidence.RecentEvents
        where each.Is(EventCatalog.BalancePostponed) && each.LastMs - each.FirstMs > 60 * MinuteMs
        select new Finding(
            RuleNames.WorkStalled,
            Severity.Notice,
            Subject.Cluster,
            $"Automatic balancing has waited for {Phrases.Time(each.LastMs - each.FirstMs)}: {TierRules.Sentence(each.Text(EventField.Reason) ?? "")}",
            [new Remedy("Remove that cause. It goes on by itself.", ShellCommand.Of("cluster status"))]
        );
}
