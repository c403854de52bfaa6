using Moldau.Client.Admin;
using Moldau.Operations.Alerts;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;
using Moldau.Protocol;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds volumes that have room now, but will fill or be emptied.</summary>
internal static class CapacityRules
{
    private const double SoonSeconds = 3600;

    // A few seconds of traffic say little about a volume that has hardly any records.
    private const double FilledShare = 0.25;

    // The default of log.dirs, and the values in the sample files of Apache Kafka.
    private static readonly string[] TemporaryPaths = ["/tmp/kafka-logs", "/tmp/kraft-combined-logs", "/tmp/kraft-broker-logs"];

    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        from broker in evidence.View.Directories.OrderBy(static each => each.Key)
        from directory in broker.Value
        let hasRoom = directory is { UsableBytes: > 0, TotalBytes: > 0 }
            && !SharedAlerts.DiskFillsUp.IsRaisedBy((double)directory.UsableBytes / directory.TotalBytes)
        from finding in new[]
        {
            Temporary(broker.Key, directory),
            hasRoom ? Growing(evidence, broker.Key, directory) ?? Overbooked(evidence, broker.Key, directory) : null,
        }
        where finding is not null
        select finding;

    private static Finding? Temporary(int broker, LogDirDescription directory) =>
        TemporaryPaths.Contains(directory.Path)
            ? new Finding(
                RuleNames.DiskTemporary,
                // It is meant so on the machine of a developer.
                Severity.Notice,
                Subject.Broker(broker),
                $"Broker {broker} keeps its logs in {directory.Path}, whose files the system deletes at a reboot or after some days.",
                [new Remedy("Stop it, move the directory to a lasting volume, and name that in log.dirs.")]
            )
            : null;

    private static Finding? Growing(Evidence evidence, int broker, LogDirDescription directory)
    {
        if (directory.Replicas.Sum(static each => each.Bytes) < directory.TotalBytes * FilledShare)
            return null;
        KeyValuePair<string, double>[] topics =
        [
            .. directory
                .Replicas.Where(each => IsUnbounded(evidence, each.Partition))
                .AggregateBy(static each => each.Partition.Topic, 0.0, (sum, each) => sum + evidence.BytesPerSecond(each.Partition))
                .OrderByDescending(static each => each.Value),
        ];
        double growth = topics.Sum(static each => each.Value);
        return growth * SoonSeconds < directory.UsableBytes
            ? null
            : new Finding(
                RuleNames.DiskFilling,
                Severity.Warning,
                Subject.Broker(broker),
                $"The volume of {directory.Path} on broker {broker} is full in {Numbers.Duration((long)(directory.UsableBytes / growth))}, if it goes on "
                    + $"growing by {ByteSize.Text((long)growth)}/s. Most of that goes to {topics[0].Key}, of which retention has deleted nothing yet.",
                [DiskRules.KeepLess(evidence, topics[0].Key), new Remedy("Or enlarge the volume. No restart is needed.")]
            );
    }

    // A log that has begun to lose its oldest records stays about as large as it is.
    private static bool IsUnbounded(Evidence evidence, TopicPartition id) =>
        evidence.Partitions.GetValueOrDefault(id) is { Start: 0, Written: > 0 }
        && !evidence.IsCompacted(id.Topic)
        && !evidence.IsTiered(id.Topic)
        && evidence.Number(id.Topic, TopicKeys.RetentionBytes) is not >= 0
        && evidence.RetentionMsOf(id.Topic) / 1000 is not < (long)SoonSeconds;

    // A limit that fits the volume once, but not for each partition, was meant for the whole topic.
    private static Finding? Overbooked(Evidence evidence, int broker, LogDirDescription directory) =>
        (
            from topic in directory.Replicas.CountBy(static each => each.Partition.Topic)
            let limit = evidence.Number(topic.Key, TopicKeys.RetentionBytes) ?? -1
            where evidence.IsChosen(topic.Key, TopicKeys.RetentionBytes) && evidence.Deletes(topic.Key) && !evidence.IsTiered(topic.Key)
            where limit <= directory.TotalBytes && limit > directory.TotalBytes / topic.Value
            select new Finding(
                RuleNames.DiskFilling,
                Severity.Notice,
                Subject.Broker(broker),
                $"The volume of {directory.Path} on broker {broker} ({ByteSize.Text(directory.TotalBytes)}) is smaller than topic {topic.Key} may become: "
                    + $"{TopicKeys.RetentionBytes}={limit} applies to each of its {Numbers.Count(topic.Value, "partition")} there.",
                [
                    new Remedy(
                        "If it was meant for all together, divide it.",
                        Proposals.Alter(topic.Key, TopicKeys.RetentionBytes, limit / topic.Value)
                    ),
                ]
            )
        ).FirstOrDefault();
}
