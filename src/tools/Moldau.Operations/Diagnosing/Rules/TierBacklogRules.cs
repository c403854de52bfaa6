using Moldau.Insight;
using Moldau.Operations.Alerts;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;
using Moldau.Protocol;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds brokers whose copies to the object store fail or fall behind. Segments that are not due are no backlog here.</summary>
internal static class TierBacklogRules
{
    private const string QuotaKey = "remote.log.manager.copy.max.bytes.per.second";

    private const double CriticalSeconds = 3600;

    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        evidence.Insight.Reports.Select(report => Of(evidence, report)).OfType<Finding>();

    private static Finding? Of(Evidence evidence, NodeReport report)
    {
        if (report.Tier is not { } tier || tier.Logs.Where(static log => log.DueSeconds is not null).ToArray() is not [_, ..] due)
            return null;
        long seconds = due.Max(static log => log.DueSeconds ?? 0);
        double written = tier.Logs.Where(static log => log.Hold is null).Sum(static log => log.BytesInPerSecond);
        string? failure = due.Select(static log => log.Failure).FirstOrDefault(static each => each is not null);
        bool isLate = SharedAlerts.TierBehind.IsRaisedBy(seconds);
        if (failure is null && !isLate && !(written > tier.ReachedCopyQuota))
            return null;
        (string cause, Remedy[] remedies) =
            failure is null && tier.ReachedCopyQuota is { } quota ? Throttled(quota, written)
            : failure is null && tier.HidesCopyQuota
                ? ($"Copies are limited by {QuotaKey}, whose value needs DescribeConfigs on the cluster.", [])
            : Failing(evidence, report.Node, failure);
        (string outlook, double lasting) = Outlook(
            evidence,
            due,
            failure is null ? (tier.ReachedCopyQuota ?? 0) / Math.Max(1, written) : 0
        );
        return new Finding(
            RuleNames.TierBehind,
            lasting < CriticalSeconds ? Severity.Critical : Severity.Warning,
            Subject.Broker(report.Node),
            $"{ByteSize.Text(due.Sum(static log => log.BacklogBytes))} of {Phrases.Topics(due.Select(IdOf))} wait on broker {report.Node} "
                + $"for the object store {tier.Store}, the oldest for {Numbers.Duration(seconds)}. {cause}{outlook}",
            [
                .. remedies,
                new Remedy("No record is lost: segments stay on the disks until they are copied. Enlarge those if they do not last."),
            ]
        );
    }

    private static TopicPartition IdOf(TieredLog log) => new(log.Topic, log.Partition);

    private static (string, Remedy[]) Throttled(long quota, double written) =>
        (
            $"Copies are limited to {ByteSize.Text(quota)}/s ({QuotaKey}), while {ByteSize.Text((long)written)}/s are written.",
            [
                new Remedy(
                    "Raise the quota. A value that is set for this broker takes precedence over that of the cluster.",
                    ShellCommand.Of("config set", "cluster", $"{QuotaKey}={2 * Math.Max(quota, (long)written)}")
                ),
            ]
        );

    private static (string, Remedy[]) Failing(Evidence evidence, int broker, string? failure)
    {
        if (failure is not null)
            return ($"Copies fail: {TierRules.Sentence(failure)}", [TierRules.RepairStore]);
        // A leader that cannot read __remote_log_metadata does not get as far as a copy.
        if (evidence.RecentEvents.LastOrDefault(each => each.Is(EventCatalog.TierFailed) && each.Node == broker) is { } last)
            return (TierRules.Sentence(last.Message), [TierRules.RepairStore]);
        return (
            "No copy has failed: the object store or the way to it is too slow, or hangs.",
            [
                new Remedy(
                    "If a large topic has just become tiered, wait. Otherwise measure the object store from that machine with 'moldau store check'."
                ),
                new Remedy(
                    "Partitions are copied in parallel up to remote.log.manager.copier.thread.pool.size. Raise that, and "
                        + "rsm.config.upload.rate.limit.bytes.per.second if it is set."
                ),
            ]
        );
    }

    // Followers keep what is not copied too, so that the first disk to fill may be that of any broker.
    private static (string Text, double Seconds) Outlook(Evidence evidence, TieredLog[] due, double copiedShare)
    {
        HashSet<TopicPartition> waiting = [.. due.Select(IdOf)];
        double GrowthOf(TopicPartition id) =>
            evidence.Insight.TieredLogs.GetValueOrDefault(id) is { DueSeconds: not null } log
                ? log.BytesInPerSecond * (1 - copiedShare)
                : 0;
        return (
            from broker in evidence.View.Directories
            from directory in broker.Value
            where directory.UsableBytes > 0 && directory.Replicas.Any(each => waiting.Contains(each.Partition))
            let growth = directory.Replicas.Sum(each => GrowthOf(each.Partition))
            where growth >= 1
            let seconds = directory.UsableBytes / growth
            orderby seconds
            select ($" If that goes on, {directory.Path} of broker {broker.Key} is full in {Numbers.Duration((long)seconds)}.", seconds)
        ).FirstOrDefault(
            (due.Any(static log => log.BytesInPerSecond >= 1) ? "" : " Nothing is being written to them.", double.PositiveInfinity)
        );
    }
}
