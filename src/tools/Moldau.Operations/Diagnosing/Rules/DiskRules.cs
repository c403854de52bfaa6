using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Operations.Alerts;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;
using Moldau.Operations.Health;
using Moldau.Protocol;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds disks that have failed, hang, are slow, saturated, full or nearly full.</summary>
internal static class DiskRules
{
    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        [
            .. from broker in evidence.View.Directories.OrderBy(static each => each.Key)
            from directory in broker.Value
            let finding = OfDirectory(evidence, broker.Key, directory)
            where finding is not null
            select finding,
            .. from report in evidence.Insight.Reports
            from gauge in report.Gauges
            where gauge.Name == SharedAlerts.DiskSlow.Measure && SharedAlerts.DiskSlow.IsRaisedBy(gauge.Value)
            select Slow(evidence.View, report.Node, gauge),
            .. evidence.Insight.Reports.SelectMany(report =>
                VolumeRules.Apply(report.Node, report.Gauges, evidence.BrokerConfigs.FirstOrDefault(each => each.Broker == report.Node))
            ),
        ];

    /// <summary>Returns the brokers with a directory that takes no records. Its finding also names their partitions.</summary>
    public static IEnumerable<int> Troubled(ClusterStatus status) =>
        from broker in status.View.Directories
        where broker.Value.Any(static each => each.Error != ErrorCode.None || each.UsableBytes == 0)
        select broker.Key;

    /// <summary>Returns why brokers have answered KAFKA_STORAGE_ERROR, as far as their disks still show it, and what helps.</summary>
    public static (string Reason, IReadOnlyList<Remedy> Remedies) ExplainRefusal(Evidence evidence, IReadOnlyCollection<int> brokers)
    {
        Finding? cause = Apply(evidence)
            .Where(each =>
                each.Rule is not (RuleNames.DiskFilling or RuleNames.DiskSaturated or RuleNames.DiskThrottled)
                && brokers.Select(Subject.Broker).Contains(each.Subject)
            )
            .MaxBy(static each => each.Severity);
        string disk = $"a disk of broker {cause?.Subject.Name ?? string.Join(" or ", brokers)}";
        return cause?.Rule switch
        {
            RuleNames.DiskFull => ($"{disk} is full", [cause.Remedies[0]]),
            RuleNames.DiskFailed => ($"{disk} has failed or does not answer", [cause.Remedies[0]]),
            RuleNames.DiskSlow => (
                $"{disk} is slow, and takes no records while a write or flush lasts for more than 2 s",
                [cause.Remedies[0]]
            ),
            _ => (
                $"{disk} was full or did not answer for 2 s, the node lacked file descriptors, or the partition was being filled from the backup",
                [
                    new Remedy(
                        "The log of that broker has the cause, which its disks no longer show. Producers try again by themselves.",
                        ShellCommand.Of("cluster logs")
                    ),
                ]
            ),
        };
    }

    /// <summary>Returns what is wrong with a log directory; null if it works and has enough free space.</summary>
    public static Finding? OfDirectory(Evidence evidence, int broker, LogDirDescription directory)
    {
        ClusterStatus status = evidence.Status;
        if (directory.Error != ErrorCode.None)
            return Failed(
                status,
                broker,
                $"Log directory {directory.Path} of broker {broker} has failed.",
                "Repair or replace the disk, and restart the node. A new disk gets only what other replicas or the backup have, so copy what is readable to it."
            );
        if (directory is { UsableBytes: 0, TotalBytes: < 0 })
            return Failed(
                status,
                broker,
                $"The disk of {directory.Path} on broker {broker} does not answer.",
                "Check the disk and the log of the operating system. The broker uses it again when it answers."
            );
        if (directory is not { UsableBytes: >= 0, TotalBytes: >= 0 })
            return null;
        if (directory.UsableBytes == 0)
            return new Finding(
                RuleNames.DiskFull,
                Severity.Critical,
                Subject.Broker(broker),
                $"The volume of {directory.Path} on broker {broker} is full, and records are refused.{Contents(directory)}{Harm.Describe(Harm.By(status, broker))}",
                MakeRoom(evidence, broker, directory)
            );
        double free = (double)directory.UsableBytes / directory.TotalBytes;
        AlertRule alert = SharedAlerts.DiskFillsUp;
        return alert.IsRaisedBy(free)
            ? new Finding(
                RuleNames.DiskFilling,
                Severity.Warning,
                Subject.Broker(broker),
                $"{alert.Describe(free, $"broker {broker}", directory.Path)} ({ByteSize.Text(directory.UsableBytes)}).{Contents(directory)}",
                MakeRoom(evidence, broker, directory)
            )
            : null;
    }

    private static Finding Failed(ClusterStatus status, int broker, string text, string remedy)
    {
        PartitionStatus[] harmed = Harm.By(status, broker);
        return new Finding(
            RuleNames.DiskFailed,
            Severity.Critical,
            Subject.Broker(broker),
            text + Harm.Describe(harmed),
            [new Remedy(remedy), .. Harm.LastResort(harmed)]
        );
    }

    private static Finding Slow(ClusterView view, int broker, NodeGauge gauge)
    {
        TopicPartition[] waiting = [.. view.Partitions.Where(each => each.State.Isr.Contains(broker)).Select(static each => each.Id)];
        Remedy drain = new(
            "Or give its replicas to the other brokers.",
            ShellCommand.Of("cluster drain", $"{broker}").With("--throttle", "50M")
        );
        return new Finding(
            RuleNames.DiskSlow,
            Severity.Warning,
            Subject.Broker(broker),
            $"{SharedAlerts.DiskSlow.Describe(gauge.Value, $"broker {broker}", "")}."
                + (waiting.Length > 0 ? $" Writes with acks=all wait for it: {Phrases.Topics(waiting)}." : ""),
            [
                new Remedy("Check the disk: it may be failing, at the limit of its volume type, or busy for another program."),
                .. view.Cluster.Brokers.Count > 1 && Harm.CanDrain(view, broker) ? [drain] : Array.Empty<Remedy>(),
            ]
        );
    }

    private static KeyValuePair<string, long>[] Largest(LogDirDescription directory) =>
        [
            .. TopicSizes
                .Of([directory])
                .Select(static topic => KeyValuePair.Create(topic.Key, topic.Value.Bytes))
                .OrderBy(static topic => TopicOrder.IsInternal(topic.Key))
                .ThenByDescending(static topic => topic.Value),
        ];

    private static string Contents(LogDirDescription directory)
    {
        KeyValuePair<string, long>[] topics = Largest(directory);
        long others = directory.TotalBytes - directory.UsableBytes - topics.Sum(static topic => topic.Value);
        return (
                topics.Length > 0
                    ? $" It has {Phrases.List(topics.Select(static each => $"{each.Key} ({ByteSize.Text(each.Value)})"))}."
                    : ""
            ) + (others > directory.TotalBytes / 2 ? $" Other files take {ByteSize.Text(others)} of the volume." : "");
    }

    private static Remedy[] MakeRoom(Evidence evidence, int broker, LogDirDescription directory) =>
        [
            new Remedy(
                "Enlarge the volume, or delete what is no longer needed. No restart is needed.",
                ShellCommand.Of("cluster logs").With("--by-topic")
            ),
            .. from topic in Largest(directory).Take(1) where !TopicOrder.IsInternal(topic.Key) select KeepLess(evidence, topic.Key),
            .. CanRelieve(evidence, broker)
                ? [new Remedy("Or move replicas to brokers with more room.", ShellCommand.Of("cluster rebalance").With("--dry-run"))]
                : Array.Empty<Remedy>(),
        ];

    // Without a plan, as while the cluster is not healthy, the dry run has to tell.
    private static bool CanRelieve(Evidence evidence, int broker) =>
        evidence.Plan?.Brokers.Any(each => each.Id == broker && each.After.Bytes < each.Before.Bytes)
        ?? evidence.View.Cluster.Brokers.Count > 1;

    /// <summary>Returns the step that makes a topic take less room.</summary>
    public static Remedy KeepLess(Evidence evidence, string topic) =>
        evidence.IsTiered(topic)
            ? new Remedy(
                $"Or keep less of {topic} on the disks, with local.retention.ms or local.retention.bytes. That deletes no records, and "
                    + "frees only what has been copied to the object store.",
                ShellCommand.Of("topic describe", topic)
            )
            : new Remedy(
                $"Or keep less of {topic}, with retention.ms or retention.bytes. That deletes its oldest records."
                    + LagRules.Readers(evidence, topic, static each => each.IsBehind, "These groups are behind in it"),
                ShellCommand.Of("config describe", "topic").With("--name", topic).With("--all")
            );
}
