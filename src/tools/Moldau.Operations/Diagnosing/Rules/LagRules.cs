using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;
using Moldau.Operations.Groups;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds out why a group is behind: nobody reads, a transaction blocks it, it is stuck, or it is too slow.</summary>
internal static class LagRules
{
    // The assignor of a group of Connect workers, which shares out tasks and no partitions.
    private const string ConnectWorkers = "moldau-connect";

    // Between the last record that a group has committed and an open transaction there may be markers of others. Not every user may
    // read the partition to find that out.
    private const int MarkersMax = 10;

    private const double SoonSeconds = 60;

    // Rates that are closer than this are equal, as far as a short watch can tell.
    private const double CatchingUpFactor = 1.05;

    private static readonly Remedy Faster = new("Or make the application faster for each record."),
        EndCycle = new("End its rebalances first, as the finding about them says: each one interrupts the reading."),
        Resume = new("That member goes on in other partitions, so it may have paused this one and never resumed it. Restart it.");

    private enum Cause
    {
        Unread,
        Blocked,
        Stuck,
        Slow,
    }

    public static IEnumerable<Finding> Apply(Evidence evidence)
    {
        // Between two turns such a group has no members, although its application runs.
        HashSet<Subject> cycling = [.. RebalanceRules.Apply(evidence).Select(static each => each.Subject)];
        ILookup<string, ClusterEvent> departures = DeparturesOf(evidence);
        return evidence
            .Groups.SelectMany(group =>
                OfLag(evidence, group, departures[group.Id].LastOrDefault(), cycling.Contains(Subject.Group(group.Id)))
                    .Concat(OfIdleMembers(evidence, group))
                    .Concat(OfNoPartitions(evidence, group))
                    .Concat(OfApplications(group))
            )
            .Where(each => each.Rule != RuleNames.GroupNoMembers || !cycling.Contains(each.Subject));
    }

    /// <summary>Returns the departures of members by group, the oldest first.</summary>
    public static ILookup<string, ClusterEvent> DeparturesOf(Evidence evidence) =>
        evidence
            .Insight.Events.Where(static each => each.Is(EventCatalog.MemberLeft) || each.Is(EventCatalog.MemberRemoved))
            .ToLookup(static each => each.Subject);

    /// <summary>Returns the transaction before which a group waits; null if there is none.</summary>
    public static LastingTransaction? BlockerOf(Evidence evidence, WatchedGroup group, WatchedPosition position) =>
        position.Owner is null || evidence.Transactions.Count == 0 ? null
        : position.IsHeld || evidence.Partitions[position.Partition].HeldAt - position.Offset is >= 0 and <= MarkersMax
            ? evidence.Transactions.FirstOrDefault(each => each.Partitions.Contains(position.Partition))
        : position.Advance == 0 ? TransactionRules.WithOffsetsOf(evidence, group.Id, position.Owner)
        : null;

    private static IEnumerable<Finding> OfLag(Evidence evidence, WatchedGroup group, ClusterEvent? lastDeparture, bool isCycling)
    {
        // A member that works on one partition lets its others wait. Consumers that assign partitions themselves are no members.
        HashSet<string?> working = [.. group.Behind.Where(static each => each.Advance > 0).Select(static each => each.Owner?.Id)];
        ILookup<Cause, WatchedPosition> causes = group.Behind.ToLookup(each =>
            BlockerOf(evidence, group, each) is not null ? Cause.Blocked
            : working.Contains(each.Owner?.Id) ? Cause.Slow
            : each.Owner is null ? Cause.Unread
            : Cause.Stuck
        );
        if (causes.Contains(Cause.Unread) && !WatchedGroup.IsRebalancing(group.Latest))
            yield return Unread(evidence, group, [.. causes[Cause.Unread]], lastDeparture);
        foreach (
            IGrouping<LastingTransaction, WatchedPosition> same in causes[Cause.Blocked].GroupBy(each => BlockerOf(evidence, group, each)!)
        )
            yield return Blocked(evidence, group, [.. same], same.Key);
        // The console consumer of Kafka never commits.
        WatchedPosition[] stuck =
        [
            .. causes[Cause.Stuck]
                .Where(each => each.IsCommitted || !group.Id.StartsWith("console-consumer-", StringComparison.Ordinal))
                .Where(each => !TierRules.WaitsForStore(evidence, each) && !DamageRules.WaitsForRepair(evidence, each)),
        ];
        if (stuck.Length > 0 && !ShareGroupRules.WaitsForDeadLetters(evidence, group.Id))
            yield return Stuck(group, stuck);
        if (causes.Contains(Cause.Slow))
            yield return Slow(evidence, group, [.. causes[Cause.Slow]], isCycling);
    }

    private static Finding Unread(Evidence evidence, WatchedGroup group, WatchedPosition[] positions, ClusterEvent? lastDeparture)
    {
        bool isEmpty = group.Latest.Members.Count == 0;
        return new Finding(
            RuleNames.GroupNoMembers,
            Severity.Warning,
            Subject.Group(group.Id),
            $"{Opening(group, positions)}: {(isEmpty ? "it has no members" : "none of its members subscribes to that")}. "
                + $"Unread: {Numbers.Of(positions.Sum(static each => each.Lag), "record")}."
                + (isEmpty && lastDeparture is not null ? $" Its last {RebalanceRules.Describe(evidence, lastDeparture)}" : ""),
            [
                new Remedy(
                    !isEmpty ? "Check the subscription of the application."
                    : lastDeparture?.Text(EventField.Setting) == RebalanceRules.PollInterval
                        ? $"That member has stopped polling. If it still runs, it hangs or is too slow for {RebalanceRules.PollInterval}: read its log, and restart it."
                    : "Start the application that reads with this group."
                ),
                isEmpty
                    ? new Remedy(
                        group.Id.StartsWith("connect-", StringComparison.Ordinal)
                            ? "A sink connector keeps its offsets in such a group. Delete it only if the connector is gone for good."
                            : "If the group is no longer used, delete it.",
                        ShellCommand.Of("group delete", group.Id)
                    )
                    : new Remedy(
                        "If it no longer needs the topic, delete these offsets.",
                        ShellCommand.Of("group forget", group.Id).With("--topic", positions[0].Partition.Topic)
                    ),
            ]
        );
    }

    private static Finding Blocked(Evidence evidence, WatchedGroup group, WatchedPosition[] positions, LastingTransaction transaction) =>
        new(
            RuleNames.GroupBlocked,
            Severity.Warning,
            Subject.Group(group.Id),
            $"{Opening(group, positions)}: "
                + (
                    transaction.Partitions.Contains(positions[0].Partition)
                        ? "it reads committed records"
                        : "it waits for offsets that are not committed yet"
                )
                + $", and {TransactionRules.Describe(evidence, transaction)}.",
            TransactionRules.RemediesFor(evidence, transaction)
        );

    private static Finding Stuck(WatchedGroup group, WatchedPosition[] positions)
    {
        WatchedPosition first = positions.FirstOrDefault(static each => each.IsCommitted) ?? positions[0];
        string member = Phrases.Member(first.Owner!);
        Remedy skip = new(
            "To give up that record, stop the members, and move the group past it.",
            ShellCommand
                .Of("group reset", group.Id)
                .With("--topic", $"{first.Partition.Topic}:{first.Partition.Partition}")
                .With("--to", first.Offset + 1)
        );
        bool readsOthers = group.Positions.Any(each => each.Advance > 0 && each.Owner?.Id == first.Owner!.Id);
        return new Finding(
            RuleNames.GroupStuck,
            // It may keep its offsets elsewhere.
            first.IsCommitted
                ? Severity.Warning
                : Severity.Notice,
            Subject.Group(group.Id),
            first.IsCommitted
                ? $"{Opening(group, positions)}: it is stuck at offset {first.Offset} of {first.Partition}, which member {member} has not got past in {group.Seconds:0} s of watching.{OffByOne(positions)}"
                : $"{Opening(group, positions)}: member {member} has never committed there. It is stuck at one of its first records, or does not commit."
                    + $" Unread records: {LagText.Of(WatchedPosition.Sum(positions))}.",
            [
                .. readsOthers ? [Resume] : Array.Empty<Remedy>(),
                new Remedy(
                    "Read the log of that member: it may hang, or fail on one record again and again. This shows the record.",
                    ShellCommand
                        .Of("consume", first.Partition.Topic)
                        .With("--partition", first.Partition.Partition)
                        .With("--from", first.Offset)
                        .With("--max", 1)
                ),
                new Remedy(
                    "A slow member that commits only after many records looks the same. To tell, watch it for longer.",
                    ShellCommand.Of("doctor").With("--watch", 120)
                ),
                // A reset would deliver the finished records after it again.
                .. first is { IsCommitted: true, Finished: 0 } ? [skip] : Array.Empty<Remedy>(),
            ]
        );
    }

    private static string OffByOne(WatchedPosition[] positions) =>
        positions.All(static each => each is { Lag: 1, Finished: 0 })
            ? " Only the last record is left: the member may commit the offset of the record that it has read, instead of the next one."
            : "";

    private static Finding Slow(Evidence evidence, WatchedGroup group, WatchedPosition[] positions, bool isCycling)
    {
        double read = positions.Sum(static each => Math.Max(0, each.Advance)) / group.Seconds,
            written = positions.Sum(each => evidence.Partitions[each.Partition].PerSecond);
        long lag = positions.Sum(static each => each.Lag);
        string waiting = LagText.Of(WatchedPosition.Sum(positions));
        double? needed = read > written * CatchingUpFactor ? lag / (read - written) : null;
        string[] members =
        [
            .. positions
                .Select(static each => each.Owner)
                .OfType<MemberDescription>()
                .DistinctBy(static each => each.Id)
                .Select(Phrases.Member),
        ];
        return new Finding(
            RuleNames.GroupSlow,
            needed <= SoonSeconds ? Severity.Notice : Severity.Warning,
            Subject.Group(group.Id),
            $"{Opening(group, positions)}: it is {(needed <= SoonSeconds ? "catching up" : "too slow")}. "
                + $"It reads {Phrases.Rate(read)} records/s there while {Phrases.Rate(written)} arrive, and "
                + (needed is { } seconds ? $"needs {Numbers.Duration((long)seconds)} for the {waiting} that wait." : $"{waiting} wait.")
                + (members.Length > 0 ? $" Read by {Phrases.List(members)}." : ""),
            isCycling ? [EndCycle] : [MoreMembers(evidence, group, positions[0].Partition.Topic), Faster]
        );
    }

    private static Remedy MoreMembers(Evidence evidence, WatchedGroup group, string topic)
    {
        int partitions = group.Positions.Count(each => each.Partition.Topic == topic),
            members = group.Latest.Members.Count;
        if (group.Latest.Type == GroupPositions.ShareType)
            return new Remedy("Start more consumers.");
        return members < partitions
            ? new Remedy($"Start more consumers: it has {Numbers.Of(members, "member")}, and {topic} has partitions for {partitions}.")
            : MorePartitions(evidence, topic, Math.Max(members, partitions * 2));
    }

    private static Remedy MorePartitions(Evidence evidence, string topic, int total) =>
        new(
            $"More members help only with more partitions. These change which partition a key goes to, and do not spread what {topic} has already. "
                + "Consumers with auto.offset.reset=latest skip the first records of a new partition."
                + Readers(evidence, topic, static _ => true, "These groups read it"),
            ShellCommand.Of("topic alter", topic).With("--partitions", total)
        );

    /// <summary>Returns a sentence with the groups that have a certain position in a topic, and a blank in front; nothing if none has.</summary>
    public static string Readers(Evidence evidence, string topic, Func<WatchedPosition, bool> isAffected, string opening) =>
        evidence.Groups.Where(group => group.Positions.Any(each => each.Partition.Topic == topic && isAffected(each))).ToArray()
            is [_, ..] groups
            ? $" {opening}: {Phrases.List(groups.Select(static group => group.Id))}."
            : "";

    // Members of streams groups may have standby tasks only, and those of other protocols have no partitions.
    private static IEnumerable<Finding> OfIdleMembers(Evidence evidence, WatchedGroup group)
    {
        GroupDescription now = group.Latest;
        MemberDescription[] idle = [.. now.Members.Where(static each => each.Assignment.Count == 0)];
        int partitions = now.Members.Sum(static each => each.Assignment.Count);
        if (idle.Length == 0 || partitions == 0 || group.IsUnsettled || now.Type is "streams" or GroupPositions.ShareType)
            yield break;
        string topic = group.Behind.FirstOrDefault()?.Partition.Topic
            ?? now.Members.SelectMany(static each => each.Assignment).First().Topic;
        bool lacksPartitions = now.Members.Count > partitions;
        yield return new Finding(
            RuleNames.GroupIdleMembers,
            group.Behind.Any() ? Severity.Warning : Severity.Notice,
            Subject.Group(group.Id),
            $"Group {group.Id} has {(lacksPartitions ? "more members than partitions" : "members without partitions")}: "
                + $"{now.Members.Count} for {Numbers.Of(partitions, "partition")}. Idle: {Phrases.List(idle.Select(Phrases.Member).Order(StringComparer.Ordinal))}.",
            [
                lacksPartitions
                    ? MorePartitions(evidence, topic, now.Members.Count)
                    : new Remedy(
                        "Its assignor distributes each topic by itself. Use a sticky or uniform one (partition.assignment.strategy)."
                    ),
            ]
        );
    }

    private static IEnumerable<Finding> OfNoPartitions(Evidence evidence, WatchedGroup group)
    {
        if (
            group.Looks.All(static look =>
                look is { State: "Stable", ProtocolType: "consumer", Protocol: not ConnectWorkers, Members.Count: > 0 }
                && look.Members.All(static each => each.Assignment.Count == 0)
            )
        )
            yield return new Finding(
                RuleNames.GroupIdleMembers,
                Severity.Warning,
                Subject.Group(group.Id),
                $"Group {group.Id} gets no records, because it has no partitions: the topics to which it subscribes do not exist, or its user may not "
                    + $"describe them. Idle: {Phrases.List(group.Latest.Members.Select(Phrases.Member))}."
                    + (SubscriptionRules.MissingOf(evidence, group) is [_, ..] missing ? $" Missing: {Phrases.List(missing)}." : ""),
                [new Remedy("Compare the subscription of that application with the topics.", ShellCommand.Of("topic list"))]
            );
    }

    // The instances of one application have client ids that begin alike.
    private static IEnumerable<Finding> OfApplications(WatchedGroup group)
    {
        MemberDescription[] kinds =
        [
            .. group
                .Latest.Members.Where(static each => each.Assignment.Count > 0 && NameStem.FirstWord(each.ClientId) is not null)
                .DistinctBy(static each => NameStem.FirstWord(each.ClientId)),
        ];
        if (kinds.Length > 1 && !group.IsUnsettled)
            yield return new Finding(
                RuleNames.GroupShared,
                Severity.Notice,
                Subject.Group(group.Id),
                $"Group {group.Id} seems to be shared by different applications, each of which gets only a part of the records: "
                    + $"{Phrases.List(kinds.Select(Phrases.Member).Order(StringComparer.Ordinal))}.",
                [new Remedy("If each needs all records, give it a group.id of its own.", ShellCommand.Of("group members", group.Id))]
            );
    }

    private static string Opening(WatchedGroup group, WatchedPosition[] positions) =>
        $"Group {group.Id} is {Numbers.Duration(positions.Max(static each => each.Seconds))} behind on {Phrases.Partitions(positions.Select(static each => each.Partition))}";
}
