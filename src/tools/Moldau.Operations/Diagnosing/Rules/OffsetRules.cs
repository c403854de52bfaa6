using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;
using Moldau.Operations.Groups;
using Moldau.Operations.Insight;
using Moldau.Protocol;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds groups that skip records or read them again, because their offsets are out of range, missing or expired.</summary>
internal static class OffsetRules
{
    private const string OffsetsRetention = "offsets.retention.minutes";
    private const long DayMs = 86_400_000;

    // Partitions beyond these are not searched for, so that many groups in a large topic take no time.
    private const int UnreadMax = 100;

    private static readonly Remedy KeepOffsets = new(
        $"Raise {OffsetsRetention} on all brokers above the longest pause of a consumer, and restart them."
    );

    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        [
            .. evidence.Groups.SelectMany(group => BeyondEnd(evidence, group)),
            .. Resets(evidence),
            .. Moves(evidence),
            .. Deleted(evidence),
            .. Expired(evidence),
            .. Expiring(evidence),
            .. Unread(evidence),
        ];

    private static bool IsOf(ClusterEvent reset, ClientIdentity client) =>
        (reset.Text(EventField.Client), reset.Text(EventField.Address)) == (client.ClientId, client.Address);

    private static IEnumerable<Finding> BeyondEnd(Evidence evidence, WatchedGroup watched) =>
        from position in watched.Positions
        where position.IsCommitted && position.Offset > evidence.Partitions[position.Partition].End
        group position by position.Partition.Topic into topic
        let first = topic.First()
        let partitions = topic.Select(static each => each.Partition).ToArray()
        select new Finding(
            RuleNames.OffsetBeyondEnd,
            Severity.Warning,
            Subject.Group(watched.Id),
            $"Group {watched.Id} has committed offsets beyond the end of {Phrases.Partitions(partitions)}: {first.Offset} in {first.Partition}, "
                + $"which ends at {evidence.Partitions[first.Partition].End}. A consumer that starts there goes to its auto.offset.reset, or "
                + "skips the records up to that offset once the log has reached it.",
            [
                new Remedy(
                    "The offsets are those of another cluster or topic, the log has lost its end, or the application commits wrong ones. Stop "
                        + "the members, and move the group to a time that it had reached, or to the beginning.",
                    Proposals.Reset(watched.Id, partitions, "beginning")
                ),
            ]
        );

    private static IEnumerable<Finding> Resets(Evidence evidence) =>
        from reset in evidence.EventsOf(EventCatalog.PositionReset)
        where evidence.SeverityOfLoss(reset.LastMs, Severity.Warning) is not null
        group reset by (reset.Subject, Client: reset.Text(EventField.Client), Address: reset.Text(EventField.Address)) into same
        let finding = Reset(evidence, [.. same], GroupsOf(evidence, same.Last()))
        where finding is not null
        select finding;

    // A fetch names no group. Processes with the same client id and address are one client, so that there may be several. A commit
    // identifies a group only if the id is the application's own, and the commit was not a reset.
    private static string[] GroupsOf(Evidence evidence, ClusterEvent reset)
    {
        HashSet<string> committed =
        [
            .. from client in evidence.Insight.Clients
            where IsOf(reset, client.Identity) && !DefaultClientIds.Contains(client.Identity.ClientId)
            from id in client.Groups
            where !evidence.EventsOf(EventCatalog.OffsetsReset).Any(each => each.Subject == id && IsOf(each, client.Identity))
            select id,
        ];
        bool IsClient(MemberDescription? owner) =>
            (owner?.ClientId, owner?.Host.TrimStart('/')) == (reset.Text(EventField.Client), reset.Text(EventField.Address));
        return
        [
            .. from watched in evidence.Groups
            where
                watched.Positions.Any(each =>
                    each.Partition == PartitionOf(reset) && (committed.Contains(watched.Id) || IsClient(each.Owner))
                )
            select watched.Id,
        ];
    }

    private static TopicPartition PartitionOf(ClusterEvent reset) => new(reset.Subject, (int)(reset.Number(EventField.Partition) ?? 0));

    private static Finding? Reset(Evidence evidence, ClusterEvent[] resets, string[] groups)
    {
        ClusterEvent last = resets[^1];
        long skipped = resets.Sum(static each => each.Number(EventField.Records) ?? 0),
            retained = resets.Sum(static each => each.Number(EventField.Retained) ?? 0);
        TopicPartition[] partitions = [.. resets.Select(PartitionOf).Distinct()];
        // Without a group, somebody may just have asked for offset 0.
        if (
            (groups.Length > 0 ? evidence.SeverityOfLoss(last.LastMs, Severity.Warning) : evidence.SeverityAt(last.LastMs))
            is not { } severity
        )
            return null;
        string client = Phrases.Client(last);
        Remedy again = ReadAgain(last, groups, partitions);
        Remedy cause = new(
            skipped > 0
                ? "Raise retention.ms or retention.bytes, or let it read faster. The events show who has deleted records."
                : "The topic was recreated or has lost its end, or the offset was a wrong one. The events show what has happened.",
            ShellCommand.Of("event list", last.Subject)
        );
        return new Finding(
            RuleNames.OffsetsSkipped,
            groups.Length == 0 && retained == 0 ? Severity.Notice : severity,
            groups is [var only] ? Subject.Group(only) : Subject.Client(last.Text(EventField.Client) ?? ""),
            $"{(groups.Length > 0 ? $"Group {string.Join(" or ", groups)}, with client {client}," : $"Client {client}")} has "
                + $"{(skipped > 0 ? $"skipped {Numbers.Of(skipped, "record")} of" : "lost its position in")} {Phrases.Partitions(partitions)}, last {evidence.Ago(last.LastMs)}: "
                + $"it got OFFSET_OUT_OF_RANGE for offset {last.Text(EventField.FirstOffset)} of {PartitionOf(last)}, and its auto.offset.reset went on at {last.Text(EventField.Offset)}."
                + (skipped > 0 ? $" {Numbers.Of(skipped - retained)} of them had been deleted." : ""),
            retained > 0 || skipped == 0 ? [again, cause] : [cause]
        );
    }

    private static Remedy ReadAgain(ClusterEvent reset, string[] groups, TopicPartition[] partitions)
    {
        const string Prevention = " With auto.offset.reset=earliest it skips only deleted records, and with none it fails instead.";
        if (groups is not [var group])
            return new Remedy($"To read what is still there, find out which application that is, and let it start earlier.{Prevention}");
        string doubt = DefaultClientIds.Contains(reset.Text(EventField.Client))
            ? "Other programs at that address may have the same default client id, so first check the log of the member. "
            : "";
        return new Remedy(
            $"{doubt}To read what is still there, stop the members and move the group back.{Prevention}",
            Proposals.Reset(group, partitions, "beginning")
        );
    }

    // Somebody has meant to do this, though perhaps not to this group.
    private static IEnumerable<Finding> Moves(Evidence evidence) =>
        from each in evidence.EventsOf(EventCatalog.OffsetsReset).Reverse().DistinctBy(static each => each.Subject)
        let effects = new[]
        {
            (Verb: "skips", Count: each.Number(EventField.Skipped)),
            (Verb: "repeats", Count: each.Number(EventField.Repeated)),
        }
            .Where(static effect => effect.Count > 0)
            .Select(static effect => $"{effect.Verb} {Numbers.Of(effect.Count!.Value, "record")}")
        where effects.Any() && evidence.SeverityAt(each.LastMs) is not null
        // Of two consumers that commit the same partition, the slower one looks like a tool that moves the group back.
        where !DuplicateConsumerRules.OverlapsOf(evidence).Any(overlap => overlap.Subject == each.Subject)
        select new Finding(
            RuleNames.OffsetsSkipped,
            Severity.Notice,
            Subject.Group(each.Subject),
            $"Group {each.Subject} {string.Join(" and ", effects)} of {each.Text(EventField.Topics)}: client {Phrases.Client(each)} has reset "
                + $"its offsets {evidence.Ago(each.LastMs)}.",
            [
                new Remedy(
                    "If that was a mistake, stop the members, and move the group to the time that it had reached with 'moldau group reset'.",
                    ShellCommand.Of("event list", each.Subject)
                ),
            ]
        );

    // Deleting the offsets of a group that is gone for good loses nothing.
    private static IEnumerable<Finding> Deleted(Evidence evidence) =>
        from each in evidence
            .EventsOf(EventCatalog.GroupDeleted)
            .Where(static each => each.Text(EventField.Client) is not null)
            .Concat(evidence.EventsOf(EventCatalog.OffsetsDeleted))
        where evidence.SeverityAt(each.LastMs) is not null
        join watched in evidence.Groups on each.Subject equals watched.Id
        let topics = each.Text(EventField.Topics)?.Split(", ")
        where watched.Positions.Any(position => position.Owner is not null && topics?.Contains(position.Partition.Topic) != false)
        select new Finding(
            RuleNames.OffsetsSkipped,
            Severity.Notice,
            Subject.Group(watched.Id),
            $"{each.Message}. That was {evidence.Ago(each.LastMs)}. It has read again since, and began at its auto.offset.reset, which skips "
                + "records or repeats them.",
            [new Remedy("To go on where it had stopped, stop the members, and move it to that time with 'moldau group reset'.")]
        );

    // The offsets of abandoned groups expire all the time. That is a loss only if the group comes back.
    private static IEnumerable<Finding> Expired(Evidence evidence)
    {
        HashSet<string> present = [.. evidence.Groups.Select(static each => each.Id)];
        HashSet<string> deleted = [.. evidence.EventsOf(EventCatalog.GroupDeleted).Select(static each => each.Subject)];
        return from each in evidence.EventsOf(EventCatalog.OffsetsExpired).Reverse().DistinctBy(static each => each.Subject)
            let isBack = present.Contains(each.Subject) && deleted.Contains(each.Subject)
            let severity = isBack ? evidence.SeverityOfLoss(each.LastMs, Severity.Warning) : evidence.SeverityAt(each.LastMs)
            where severity is not null
            select new Finding(
                RuleNames.OffsetsExpire,
                isBack ? severity.Value : Severity.Notice,
                Subject.Group(each.Subject),
                $"Group {each.Subject} has lost {Numbers.Of(each.Number(EventField.Offsets) ?? 0, "committed offset")} {evidence.Ago(each.LastMs)}, which "
                    + $"expired ({OffsetsRetention}={each.Text(EventField.Limit)}). "
                    + (isBack ? "It has come back since, and began" : "If it comes back, it begins")
                    + " at its auto.offset.reset, which skips records or repeats them.",
                [KeepOffsets, new Remedy("To go on where it had stopped, move it to that time with 'moldau group reset'.")]
            );
    }

    private static IEnumerable<Finding> Expiring(Evidence evidence)
    {
        ILookup<string, ClusterEvent> departures = LagRules.DeparturesOf(evidence);
        Dictionary<int, long?> minutes = evidence.BrokerConfigs.ToDictionary(
            static each => each.Broker,
            static each => each.NumberOf(OffsetsRetention)
        );
        return from watched in evidence.Groups
            where watched.Latest.Members.Count == 0 && watched.Positions.Count > 0 && watched.Latest.Type != GroupPositions.ShareType
            where !watched.Positions.Any(static each => each.Advance != 0)
            let keptMs = minutes.GetValueOrDefault(watched.Latest.Coordinator) * 60_000
            let leftMs = keptMs - (evidence.Insight.NowMs - departures[watched.Id].LastOrDefault()?.LastMs)
            where keptMs < DayMs || (leftMs < DayMs && watched.Behind.Any())
            select new Finding(
                RuleNames.OffsetsExpire,
                watched.Behind.Any() ? Severity.Warning : Severity.Notice,
                Subject.Group(watched.Id),
                $"Group {watched.Id} has no members, and its committed offsets expire {(leftMs is null ? "within" : "in")} {Phrases.Time(leftMs ?? keptMs!.Value)} "
                    + $"({OffsetsRetention}={keptMs / 60_000}). It then begins at its auto.offset.reset, which skips records or repeats them.",
                [KeepOffsets, new Remedy("Until then, start a member, or save the offsets.", ShellCommand.Of("group export", watched.Id))]
            );
    }

    private static IEnumerable<Finding> Unread(Evidence evidence)
    {
        ILookup<string, TopicPartition> filled = evidence
            .Partitions.Where(static each => each.Value.End - each.Value.Written > each.Value.Start)
            .ToLookup(static each => each.Key.Topic, static each => each.Key);
        return from watched in evidence.Groups
            where !watched.IsUnsettled && watched.Latest.Type != GroupPositions.ShareType
            from topic in watched.Positions.GroupBy(static each => each.Partition.Topic)
            // A group that has stopped has its lag to show for it.
            where topic.Any(static each => each.Owner is not null || each.Advance != 0)
            let unread = filled[topic.Key].Except(topic.Select(static each => each.Partition)).Take(UnreadMax).ToArray()
            where unread.Length > 0
            select new Finding(
                RuleNames.PartitionUnread,
                watched.Latest.Members.Count > 0 ? Severity.Warning : Severity.Notice,
                Subject.Group(watched.Id),
                $"Group {watched.Id} reads {topic.Key}, but has neither a member nor an offset for {Phrases.Partitions(unread)}, with "
                    + $"{Numbers.Of(unread.Sum(id => evidence.Partitions[id].End - evidence.Partitions[id].Start), "record")}. Its lag does not count them.",
                [
                    new Remedy(
                        "Consumers notice new partitions after metadata.max.age.ms, or never if they assign partitions themselves. With "
                            + "auto.offset.reset=latest they then skip these records: stop the members, and give the group offsets there.",
                        Proposals.Reset(watched.Id, unread, "beginning")
                    ),
                ]
            );
    }
}
