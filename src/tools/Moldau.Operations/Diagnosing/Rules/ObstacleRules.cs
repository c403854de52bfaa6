using Moldau.Insight;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Explains the obstacles that brokers report for retention and compaction.</summary>
internal static class ObstacleRules
{
    private const long MiB = 1024 * 1024,
        DayMs = 86_400_000;

    // All replicas of a topic report the same obstacle.
    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        from report in evidence.Insight.Reports
        from obstacle in report.Outlook?.Obstacles ?? []
        let subject = ObstacleCauses.IsOfBroker(obstacle.Cause) ? Subject.Broker(report.Node) : Subject.Topic(obstacle.Topic)
        group (report, obstacle) by (obstacle.Cause, subject) into same
        let largest = same.MaxBy(static each => each.obstacle.Bytes)
        select Found(evidence, largest.report, largest.obstacle, same.Key.subject);

    private static Finding Found(Evidence evidence, NodeReport report, LogObstacle obstacle, Subject subject)
    {
        Explanation found = OfRetention(evidence, obstacle, report.NowMs)
            ?? OfCleaner(obstacle, report.Node)
            ?? OfDeadline(obstacle)
            ?? OfCompaction(obstacle, report.NowMs);
        return new Finding(
            obstacle.Cause == ObstacleCauses.SmallSegments ? RuleNames.ResourceLeak : RuleNames.WorkStalled,
            found.Severity,
            subject,
            $"{found.Effect} {obstacle.Topic}-{obstacle.Partition} ({ByteSize.Text(obstacle.Bytes)})"
                + $"{(obstacle.Logs > 1 ? $" and {Numbers.Of(obstacle.Logs - 1, "more log")}" : "")} on broker {report.Node}: {found.Cause}.",
            found.Remedies
        );
    }

    private static Explanation? OfRetention(Evidence evidence, LogObstacle obstacle, long nowMs) =>
        obstacle.Cause switch
        {
            ObstacleCauses.FutureTimestamp => OfFuture(evidence, obstacle, nowMs),
            ObstacleCauses.LongSegment => new(
                "Retention keeps expired records in",
                $"the first is {Phrases.Time(obstacle.Extent)} old ({TopicKeys.RetentionMs}={obstacle.Value}), but only whole segments are deleted, and its segment has newer ones",
                [new("Close segments sooner.", Proposals.Alter(obstacle.Topic, TopicKeys.SegmentMs, Math.Max(obstacle.Value, 60_000)))],
                Severity.Notice
            ),
            ObstacleCauses.LargeSegment => new(
                "Retention keeps too much of",
                $"it has {TopicKeys.RetentionBytes}={obstacle.Value}, but only whole segments are deleted, and the first has {ByteSize.Text(obstacle.Extent)}",
                [
                    new(
                        "Use smaller segments. The large one stays until all its records are past the limit.",
                        Proposals.Alter(obstacle.Topic, TopicKeys.SegmentBytes, Math.Max(obstacle.Value / 2, MiB))
                    ),
                ],
                Severity.Notice
            ),
            ObstacleCauses.RareRetention => new(
                "Retention has yet to delete expired segments of",
                $"it runs only every {Phrases.Time(obstacle.Value)} (log.retention.check.interval.ms={obstacle.Value})",
                [new("Remove that setting from the file of the broker, and restart it.")],
                obstacle.Value >= DayMs ? Severity.Warning : Severity.Notice
            ),
            ObstacleCauses.SmallSegments => new(
                "Small segments pile up in",
                $"it has {Numbers.Of(obstacle.Extent)}, each with three files, which slows retention and restarts ({TopicKeys.SegmentMs}={obstacle.Value})",
                [
                    new(
                        "Close segments less often; also check segment.index.bytes.",
                        Proposals.Alter(obstacle.Topic, TopicKeys.SegmentMs, Math.Max(10 * obstacle.Value, 3_600_000))
                    ),
                ],
                Severity.Notice
            ),
            _ => null,
        };

    private static Explanation OfFuture(Evidence evidence, LogObstacle obstacle, long nowMs)
    {
        string topic = obstacle.Topic;
        bool isCompaction = evidence.IsCompacted(topic) && !evidence.Deletes(topic);
        Remedy free =
            isCompaction ? new("Let the cleaner ignore timestamps.", Proposals.Alter(topic, "min.compaction.lag.ms", 0))
            : obstacle.Extent > 0
                ? new(
                    "When the records up to the end of that segment are no longer needed, delete them."
                        + LagRules.Readers(
                            evidence,
                            topic,
                            each => each.Partition.Partition == obstacle.Partition && each.Offset < obstacle.Extent,
                            "These groups have not read them all"
                        ),
                    ShellCommand.Of("topic trim", $"{topic}:{obstacle.Partition}").With("--before", obstacle.Extent)
                )
            : new(
                "Limit the topic with retention.bytes. Or close the segment by a smaller size: this finding then has the command that deletes it.",
                Proposals.Alter(topic, TopicKeys.SegmentBytes, MiB)
            );
        return new(
            $"{(isCompaction ? "Compaction" : "Retention")} is blocked in",
            $"a record has the timestamp {TimestampRules.DescribeAhead(obstacle.Value, nowMs)}, which holds back its segment and all later ones",
            [free, new("Refuse such timestamps from now on.", Proposals.Alter(topic, "message.timestamp.after.max.ms", 60_000))]
        );
    }

    private static Explanation? OfCleaner(LogObstacle obstacle, int broker)
    {
        Explanation Limited(string cause, string key, string value) =>
            new(
                "Compaction makes no progress in",
                $"{cause} ({key}={obstacle.Value})",
                [new("Change that setting.", ShellCommand.Of("config set", "broker", $"{key}={value}").With("--name", broker))]
            );
        return obstacle.Cause switch
        {
            ObstacleCauses.NoCleaner => new(
                "Compaction never runs in",
                "the broker has log.cleaner.enable=false, so that they grow without end",
                [new("Remove that setting from the file of the broker, and restart it.")]
            ),
            ObstacleCauses.RareCleaner => Limited(
                $"the cleaner sleeps for {Phrases.Time(obstacle.Value)} at a time",
                "log.cleaner.backoff.ms",
                "15000"
            ),
            ObstacleCauses.SlowCleaner => Limited(
                $"{ByteSize.Text(obstacle.Extent)} wait, and take at least {Numbers.Duration(obstacle.Extent / Math.Max(1, obstacle.Value))}",
                "log.cleaner.io.max.bytes.per.second",
                $"{Math.Max(100 * MiB, 10 * obstacle.Value)}"
            ),
            _ => null,
        };
    }

    private static Explanation? OfDeadline(LogObstacle obstacle)
    {
        Explanation Overdue(string cause, Remedy remedy) =>
            new(
                "Replaced values are not erased from",
                $"{TopicKeys.MaxCompactionLagMs}={obstacle.Value} is exceeded by {Phrases.Time(obstacle.Extent)}, because {cause}",
                [remedy]
            );
        return obstacle.Cause switch
        {
            ObstacleCauses.Overdue => Overdue(
                "the cleaner has not finished the log",
                new(
                    "Unless it is about to, raise log.cleaner.threads or log.cleaner.io.max.bytes.per.second, or lower log.cleaner.backoff.ms."
                )
            ),
            ObstacleCauses.OverdueWithoutCleaner => Overdue(
                "the broker has log.cleaner.enable=false",
                new("Remove that setting from the file of the broker, and restart it.")
            ),
            ObstacleCauses.OverdueByDamage => Overdue(
                "the log is damaged, or its cleaning has failed",
                new("The broker's log has the failure. Compaction continues after the repair, or the next pass of the scrubber.")
            ),
            ObstacleCauses.OverdueByMove => Overdue(
                "the log is being moved to another log directory",
                new("Wait for the move, or raise replica.alter.log.dirs.io.max.bytes.per.second.")
            ),
            ObstacleCauses.OverdueByTransaction => Overdue(
                "a transaction is open",
                new("Find the transaction, and end it if it hangs.", ShellCommand.Of("cluster producers", obstacle.Topic))
            ),
            ObstacleCauses.OverdueBySpace => Overdue(
                "the volume has too little space for the cleaned segments",
                new("Free some space, or enlarge the volume.")
            ),
            _ => null,
        };
    }

    private static Explanation OfCompaction(LogObstacle obstacle, long nowMs) =>
        obstacle.Cause switch
        {
            ObstacleCauses.DirtyRatio => new(
                "Compaction does not begin in",
                $"{ByteSize.Text(obstacle.Extent)} are not compacted, and it waits until that is more than {obstacle.Value} % ({TopicKeys.DirtyRatio})",
                [new("Let it begin at a half.", Proposals.Alter(obstacle.Topic, TopicKeys.DirtyRatio, "0.5"))],
                Severity.Notice
            ),
            ObstacleCauses.OpenTransaction => new(
                "Compaction is blocked in",
                $"it stops at offset {obstacle.Extent}, where a transaction is open that last wrote {Phrases.Time(nowMs - obstacle.Value)} ago",
                [new("Find the transaction, and end it if it hangs.", ShellCommand.Of("cluster producers", obstacle.Topic))],
                // The rule about the transaction decides when it has been open for too long.
                Severity.Notice
            ),
            _ => new(
                "Something hinders the cleanup of",
                obstacle.Cause,
                [new("The doctor of the broker's release explains it.")],
                Severity.Notice
            ),
        };

    private sealed record Explanation(string Effect, string Cause, Remedy[] Remedies, Severity Severity = Severity.Warning);
}
