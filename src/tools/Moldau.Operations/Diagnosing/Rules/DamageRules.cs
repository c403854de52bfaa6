using Moldau.Client.Clusters;
using Moldau.Insight;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;
using Moldau.Operations.Health;
using Moldau.Operations.Integrity;
using Moldau.Protocol;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds damaged replicas and files, records without an intact copy, and brokers that have repaired damage.</summary>
internal static class DamageRules
{
    // A disk that has damaged data is worth a look also on the next day.
    private const long RememberedMs = 24 * 3_600_000;

    private static readonly ShellCommand Status = ShellCommand.Of("cluster scrub").With("--status");

    public static IEnumerable<Finding> Apply(Evidence evidence)
    {
        BrokerDamage[] all = [.. ClusterIntegrity.Of(evidence.Insight).Damage];
        ILookup<bool, BrokerDamage> ranges = OpenRanges(evidence).ToLookup(static each => each.Entry.State == DamageStates.Lost);
        return
        [
            .. ranges[true].GroupBy(static each => each.Partition!.Value).Select(same => Lost(evidence, same.Key, [.. same])),
            .. ranges[false]
                .GroupBy(static each => (each.Broker, each.Partition, each.Entry.IsInTier))
                .Select(same => Damaged(evidence, [.. same])),
            .. all.Where(static each => each.Entry is { IsOpen: true, HeldPartition: not null })
                .GroupBy(static each => (each.Broker, each.Entry.Problem))
                .Select(static same => Held([.. same])),
            .. all.Where(static each => each.Entry is { IsOpen: true, Topic: null, HeldPartition: null })
                .Select(each => DamagedFile(evidence, each)),
            .. all.Where(static each => each.Entry is { State: DamageStates.Repaired, HeldPartition: null })
                .Where(each => evidence.Insight.NowMs - each.Entry.EndedMs <= RememberedMs)
                .GroupBy(static each => each.Broker)
                .Select(same => Repaired(evidence, [.. same])),
        ];
    }

    /// <summary>Returns the partitions whose leader is damaged, so that followers cannot fetch past the damage.</summary>
    public static IEnumerable<TopicPartition> Hindered(Evidence evidence) =>
        OpenRanges(evidence)
            .Where(each => !each.Entry.IsInTier && IsOnLeader(evidence, each))
            .Select(static each => each.Partition!.Value)
            .Distinct();

    /// <summary>Returns the number of partitions in which a broker follows a damaged leader.</summary>
    public static int HinderedOn(Evidence evidence, int broker) =>
        Hindered(evidence).Count(id => StateOf(evidence, id) is { } state && state.LeaderId != broker && state.Replicas.Contains(broker));

    /// <summary>Returns whether a group stands at records that are damaged on the leader.</summary>
    public static bool WaitsForRepair(Evidence evidence, WatchedPosition position) =>
        OpenRanges(evidence).Any(each => Covers(each, position) && IsOnLeader(evidence, each));

    private static IEnumerable<BrokerDamage> OpenRanges(Evidence evidence) =>
        evidence
            .Insight.Reports.SelectMany(static report => BrokerDamage.Of(report.Node, report.Integrity))
            .Where(static each => each.Entry is { IsOpen: true, Topic: not null });

    private static PartitionMetadata? StateOf(Evidence evidence, TopicPartition id) =>
        evidence
            .View.Topics.FirstOrDefault(topic => topic.Name == id.Topic)
            ?.Partitions.FirstOrDefault(each => each.Number == id.Partition);

    private static bool IsOnLeader(Evidence evidence, BrokerDamage damage) =>
        StateOf(evidence, damage.Partition!.Value)?.LeaderId == damage.Broker;

    private static bool Covers(BrokerDamage damage, WatchedPosition position) =>
        damage.Partition == position.Partition && damage.Entry.From <= position.Offset && position.Offset < damage.Entry.To;

    private static string Places(IEnumerable<BrokerDamage> damage, bool namesBroker) =>
        Phrases.List(damage.Select(each => $"{(namesBroker ? $"broker {each.Broker}, " : "")}{each.Place} ({each.Entry.Problem})"));

    private static Finding Lost(Evidence evidence, TopicPartition partition, BrokerDamage[] damage)
    {
        IReadOnlyList<(long From, long To)> gaps = new GapPlan(partition, damage, []).Gaps;
        return new Finding(
            RuleNames.RecordsLost,
            Severity.Critical,
            Subject.Topic(partition.Topic),
            $"{partition} has no intact copy of {Phrases.List(gaps.Select(static gap => BrokerDamage.Offsets(gap.From, gap.To)))}. "
                + (BlockedCoordinators.EffectIn(partition.Topic) ?? "Consumers get an error there; the other records are served.")
                + $" Damaged: {Places(damage, namesBroker: true)}."
                + Effects(evidence, damage),
            [
                .. damage.Select(static each => each.Entry.IsInTier).Distinct().Select(PutBack),
                new Remedy(
                    BlockedCoordinators.CostIn(partition.Topic) is { } cost
                        ? $"Otherwise give up these records, so that the broker loads the others. {cost} The command asks first."
                        : "Otherwise give up these records, so that consumers go on after them. The command shows them, and asks first.",
                    ShellCommand.Of("topic accept-gap", $"{partition.Topic}:{partition.Partition}")
                ),
            ]
        );
    }

    private static Remedy PutBack(bool isInTier) =>
        isInTier
            ? new(
                "If you have an intact copy of the object, such as an earlier version, put it back and scrub.",
                ShellCommand.Of("cluster scrub")
            )
            : new(
                "If you have an intact copy of one of these files, made since it was last written or compacted, stop that broker, "
                    + "put the file in its place, and start the broker. It refuses an older version."
            );

    private static Finding Damaged(Evidence evidence, BrokerDamage[] damage)
    {
        BrokerDamage first = damage[0];
        DamageEntry? waiting = damage.Select(static each => each.Entry).FirstOrDefault(static each => each.State == DamageStates.Waiting);
        return new Finding(
            RuleNames.ReplicaDamaged,
            waiting is not null && IsOnLeader(evidence, first) ? Severity.Critical : Severity.Warning,
            Subject.Broker(first.Broker),
            (
                first.Entry.IsInTier
                    ? $"Broker {first.Broker} has found {first.Partition} damaged in tiered storage"
                    : $"The replica of {first.Partition} on broker {first.Broker} is damaged"
            )
                + $": {Places(damage, namesBroker: false)}. "
                + (waiting is null ? "It is being repaired." : $"Its repair waits: {TierRules.Sentence(waiting.Reason)}")
                + (IsOnLeader(evidence, first) && BlockedCoordinators.EffectIn(first.Entry.Topic!) is { } effect ? $" {effect}" : "")
                + Effects(evidence, damage),
            [
                new Remedy(
                    waiting is null
                        ? "Wait: the broker copies the records from another replica or the object store."
                        : "Remove that cause, such as by starting a broker that is down. The repair then goes on by itself. "
                            + $"Do not delete the {(first.Entry.IsInTier ? "objects: they" : "replica: it")} may have the only intact copy of other records.",
                    Status
                ),
            ]
        );
    }

    // Who waits for the damaged leader, and is not to blame.
    private static string Effects(Evidence evidence, BrokerDamage[] damage)
    {
        if (Array.FindAll(damage, each => IsOnLeader(evidence, each)) is not [var first, ..] onLeader)
            return "";
        PartitionStatus[] harmed = [.. evidence.Status.Partitions.Where(each => each.Partition == first.Partition)];
        int[] late = [.. harmed.SelectMany(static each => each.State.Replicas.Except(each.State.Isr))];
        string[] groups =
        [
            .. from each in evidence.Groups
            where each.Behind.Any(position => onLeader.Any(range => Covers(range, position)))
            select each.Id,
        ];
        return (
                late.Length > 0 && !Array.TrueForAll(onLeader, static each => each.Entry.IsInTier)
                    ? $" Broker {first.Broker} is the leader, and followers ({string.Join(", ", late)}) cannot fetch past the damage."
                    : ""
            )
            + (groups.Length > 0 ? $" Groups that wait there: {Phrases.List(groups)}." : "")
            + Harm.Describe(harmed);
    }

    private static Finding Held(BrokerDamage[] held)
    {
        (int broker, DamageEntry first) = (held[0].Broker, held[0].Entry);
        string others = held.Length > 1 ? " Event 804 in the broker's log has the value for all these partitions." : "";
        return new Finding(
            RuleNames.PartitionHeld,
            Severity.Critical,
            Subject.Broker(broker),
            $"Broker {broker} does not serve {Phrases.List(held.Select(static each => each.Entry.HeldPartition!))}: "
                + TierRules.Sentence(first.Problem),
            [new Remedy($"For {first.HeldPartition}, {first.Reason}.{others}")]
        );
    }

    private static Finding DamagedFile(Evidence evidence, BrokerDamage damage) =>
        new(
            RuleNames.FileDamaged,
            Severity.Warning,
            Subject.Broker(damage.Broker),
            $"Broker {damage.Broker} found {damage.Place} damaged {evidence.Ago(damage.Entry.FoundMs)}, and has not repaired it: "
                + TierRules.Sentence(IntegrityTables.DetailsOf(damage.Entry)),
            [
                damage.Entry.IsTracked
                    ? new Remedy("The finding ends when that is done. Keep the files until then; a scrub does not help.", Status)
                    : new Remedy(
                        "Check the disk. A journal counts as repaired when all replicas of its directory are in sync with other replicas. "
                            + "Otherwise let the broker forget the file and read all its files again: it reports what is still damaged.",
                        ScrubOf(damage.Broker).With("--forget-files")
                    ),
            ]
        );

    private static Finding Repaired(Evidence evidence, BrokerDamage[] damage)
    {
        BrokerDamage last = damage.MaxBy(static each => each.Entry.EndedMs)!;
        return new Finding(
            RuleNames.DamageRepaired,
            Severity.Notice,
            Subject.Broker(last.Broker),
            $"Broker {last.Broker} has repaired damage in {Numbers.Of(damage.Length, "place")}, "
                + $"last {evidence.Ago(last.Entry.EndedMs!.Value)} in {last.Place}: {TierRules.Sentence(IntegrityTables.DetailsOf(last.Entry))}",
            [
                new Remedy(
                    last.Entry.IsInTier
                        ? "Find out what has changed the object, such as a rule of the object store, another program or a failing disk."
                        : "Its disk may be failing, unless files were put back or metadata recovered. "
                            + "Read the kernel's log and the SMART values, and look for more damage.",
                    last.Entry.IsInTier ? null : ScrubOf(last.Broker)
                ),
            ]
        );
    }

    private static ShellCommand ScrubOf(int broker) => ShellCommand.Of("cluster scrub").With("--broker", broker);
}
