using Moldau.Insight;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;
using Moldau.Operations.Groups;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds groups whose unread records retention has deleted, or is about to.</summary>
internal static class RetentionRules
{
    // Reported within this time before the deletion, or from this share of the limit on.
    private const long SoonSeconds = 3600;
    private const double Share = KnownProblem.RetentionShare;

    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        from watched in evidence.Groups
        from topic in watched.Positions.Where(static each => each.IsCommitted).GroupBy(static each => each.Partition.Topic)
        let finding = Lost(evidence, watched, [.. topic])
            ?? Threatened(evidence, watched, topic.Key, [.. topic.Where(static each => each.IsBehind || each.Finished > 0)])
        where finding is not null
        select finding;

    private static Finding? Lost(Evidence evidence, WatchedGroup group, WatchedPosition[] positions)
    {
        long Deleted(WatchedPosition each) => evidence.Partitions[each.Partition].Start - each.Offset;
        // Of the deleted records, a share group may have finished all but the first.
        long Missed(WatchedPosition each) => Math.Max(1, Deleted(each) - each.Finished);
        // A single offset may be the marker of a transaction.
        WatchedPosition[] overtaken = [.. positions.Where(each => Deleted(each) > 1)];
        if (overtaken.Length == 0)
            return null;
        string topic = overtaken[0].Partition.Topic;
        return new Finding(
            RuleNames.GroupRetention,
            overtaken.Any(static each => each.Owner is not null) ? Severity.Critical : Severity.Warning,
            Subject.Group(group.Id),
            $"Group {group.Id} has lost {Numbers.Of(overtaken.Sum(Missed), "record")} of {Phrases.Partitions(overtaken.Select(static each => each.Partition))}: "
                + "retention, or somebody, has deleted them before it read them.",
            [
                group.Latest.Type == GroupPositions.ShareType
                    ? new Remedy("It goes on at the first remaining record by itself. Let the producers send the others again.")
                    : new Remedy(
                        "With auto.offset.reset=latest it would skip the remaining ones too. "
                            + "While it has no members, let it go on at the first of them.",
                        Proposals.Reset(group.Id, [.. overtaken.Select(static each => each.Partition)], "beginning")
                    ),
                new Remedy(
                    "Raise retention.ms or retention.bytes.",
                    ShellCommand.Of("config describe", "topic").With("--name", topic).With("--all")
                ),
            ]
        );
    }

    private static Finding? Threatened(Evidence evidence, WatchedGroup group, string topic, WatchedPosition[] waiting)
    {
        if (!evidence.Deletes(topic))
            return OfTombstones(evidence, group, topic, waiting);
        if (
            evidence.Number(topic, TopicKeys.RetentionMs) is > 0 and long keptMs
            && waiting.MaxBy(static each => each.Seconds) is { } oldest
        )
        {
            long left = (keptMs / 1000) - oldest.Seconds;
            if (left <= Math.Max(SoonSeconds, keptMs / 1000 * (1 - Share)))
                return Found(
                    group,
                    oldest,
                    $"its first unread record is {Numbers.Duration(oldest.Seconds)} old, and can be deleted {(left > 0 ? $"in {Numbers.Duration(left)}" : "at any time")}",
                    (TopicKeys.RetentionMs, keptMs, Math.Max(keptMs, oldest.Seconds * 1000) + Math.Max(keptMs, 24 * SoonSeconds * 1000))
                ) with
                {
                    // With a short retention every group that is behind is within the last hour.
                    Severity = left <= keptMs / 1000 * (1 - Share) ? Severity.Critical : Severity.Warning,
                };
        }

        return
            evidence.Number(topic, TopicKeys.RetentionBytes) is > 0 and long keptBytes
            && waiting.MaxBy(each => UnreadBytes(evidence, each)) is { } largest
            && UnreadBytes(evidence, largest) is var bytes
            && bytes >= keptBytes * Share
            ? Found(
                group,
                largest,
                $"it has not read about {ByteSize.Text(bytes)}",
                (TopicKeys.RetentionBytes, keptBytes, 4 * Math.Max(keptBytes, bytes))
            )
            : null;
    }

    // A tombstone is kept for delete.retention.ms from its first cleaning on. The old records of a new reader are no sign of that.
    private static Finding? OfTombstones(Evidence evidence, WatchedGroup group, string topic, WatchedPosition[] waiting) =>
        evidence.IsCompacted(topic)
        && evidence.Number(topic, TopicKeys.DeleteRetentionMs) is { } keptMs
        && waiting.Where(static each => each is { Advance: 0, Offset: > 0 }).MaxBy(static each => each.Seconds) is { } oldest
        && oldest.Seconds * 1000 > keptMs
            ? Found(
                group,
                oldest,
                $"its first unread record is {Numbers.Duration(oldest.Seconds)} old, so that compaction can remove tombstones before it reads them, and it would keep deleted keys",
                (TopicKeys.DeleteRetentionMs, keptMs, (oldest.Seconds + (7 * 24 * SoonSeconds)) * 1000)
            ) with
            {
                Severity = Severity.Warning,
            }
            : null;

    private static long UnreadBytes(Evidence evidence, WatchedPosition position)
    {
        WatchedPartition log = evidence.Partitions[position.Partition];
        return (long)(evidence.WholeSize(position.Partition) * Math.Min(1, (double)position.Lag / Math.Max(1, log.End - log.Start)));
    }

    private static Finding Found(WatchedGroup group, WatchedPosition position, string why, (string Key, long Value, long Larger) limit) =>
        new(
            RuleNames.GroupRetention,
            Severity.Critical,
            Subject.Group(group.Id),
            $"Group {group.Id} is about to lose records of {position.Partition} to retention: {why} ({limit.Key}={limit.Value}).",
            [
                new Remedy(
                    "Keep the records for longer, until the group has caught up.",
                    ShellCommand.Of("topic alter", position.Partition.Topic).With("--config", $"{limit.Key}={limit.Larger}")
                ),
            ]
        );
}
