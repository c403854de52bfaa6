using Moldau.Insight;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds what keeps the backup from having the newest state of the cluster.</summary>
internal static class BackupRules
{
    public static IEnumerable<Finding> Apply(Evidence evidence) => Apply(evidence.Insight.Reports);

    /// <summary>Applies the rules to the reports of brokers.</summary>
    public static IEnumerable<Finding> Apply(IEnumerable<NodeReport> reports)
    {
        (int Node, BackupReport Backup)[] all = [.. from each in reports where each.Backup is not null select (each.Node, each.Backup!)];
        BackupReport[] backups = [.. all.Select(static each => each.Backup)];
        Finding?[] causes = [StoreLost(backups) ?? Failing(all), Split(all), .. Held(backups), Dependent(backups)];
        Finding? behind = causes.Any(static each => each?.Severity > Severity.Notice) ? null : Behind(backups);
        return causes
            .Concat([behind, Damaged(backups), DamagedPoints(backups), Points(backups), Window(backups), Unverified(all), Secret(all)])
            .OfType<Finding>();
    }

    private static string StateOf(BackupReport backup) =>
        backup.AgeMs is { } ms ? $"Its newest complete state is {Phrases.Time(ms)} old." : "It has found no saved state there.";

    private static string Brokers(IEnumerable<int> nodes) =>
        nodes.ToArray() is var ids && ids.Length == 1 ? $"broker {ids[0]}" : $"brokers {Phrases.List(ids.Select(static id => $"{id}"))}";

    private static Finding? StoreLost(BackupReport[] backups) =>
        Array.Find(backups, static each => each.LostStore is not null) is { } lost
            ? new Finding(
                RuleNames.StoreLost,
                Severity.Critical,
                Subject.Cluster,
                $"This cluster has lost its object store, so nothing is saved or tiered: {TierRules.Sentence(lost.LostStore!)}",
                [
                    new Remedy(
                        "If a restored cluster has taken over the object store, move the clients there and stop this cluster. Its records "
                            + "since the restore exist only on its disks, and 'moldau topic copy' copies them."
                    ),
                    new Remedy("If the take-over was a mistake, stop that cluster instead, and run 'moldau store take-back'."),
                    new Remedy("If the marker is missing, mount the volume of the object store."),
                ]
            )
            : null;

    private static Finding? Failing((int Node, BackupReport Backup)[] all)
    {
        (int Node, BackupReport Backup)[] failing = [.. all.Where(static each => each.Backup.FailedRounds > 0)];
        if (failing.Length == 0)
            return null;
        BackupReport worst = failing.Select(static each => each.Backup).MaxBy(static each => each.FailedRounds)!;
        return new Finding(
            RuleNames.BackupFailing,
            worst.AgeMs is null || worst.IsBehind ? Severity.Critical
                : worst.FailedRounds > 1 ? Severity.Warning
                : Severity.Notice,
            failing.Length == 1 ? Subject.Broker(failing[0].Node) : Subject.Cluster,
            $"The backup in {worst.Store} saves nothing of {Brokers(failing.Select(static each => each.Node))}. {StateOf(worst)} "
                + TierRules.Sentence(worst.Failure ?? "The cause is in the log"),
            [
                new Remedy(
                    "Remove that cause. 'moldau store check' with the configuration of a broker tries its object store. "
                        + "The backup goes on by itself."
                ),
            ]
        );
    }

    // Equal addresses prove nothing: each machine may have a folder of that name, or reach another server under it.
    private static Finding? Split((int Node, BackupReport Backup)[] all) =>
        (
            from one in all
            from other in all
            where one.Node < other.Node && Misses(one.Backup, other.Backup) && Misses(other.Backup, one.Backup)
            select new Finding(
                RuleNames.BackupSplit,
                Severity.Critical,
                Subject.Cluster,
                $"Broker {one.Node} saves to {one.Backup.Store} and broker {other.Node} to {other.Backup.Store}, and neither finds what "
                    + "the other writes. These are two object stores, and each has only a part of the backup.",
                [
                    new Remedy(
                        "Mount the same volume on all brokers, or give them the same URL and endpoint, and restart those that you change."
                    ),
                ]
            )
        ).FirstOrDefault();

    private static bool Misses(BackupReport reader, BackupReport writer) => writer.Run is { } run && !reader.SeenRuns.Contains(run);

    private static Finding? Window(BackupReport[] backups) =>
        backups.Select(static each => each.ShorterWindow).FirstOrDefault(static each => each is not null) is { } shorter
            ? new Finding(
                RuleNames.BackupWindow,
                Severity.Warning,
                Subject.Cluster,
                $"moldau.backup.window.ms has gone from {shorter.BeforeMs} to {shorter.WindowMs}. In {Phrases.Time(shorter.LeftMs)}, the "
                    + "restore points outside the new window are deleted.",
                [new Remedy($"If that is a mistake, restart the brokers with moldau.backup.window.ms={shorter.BeforeMs} before then.")]
            )
            : null;

    private static IEnumerable<Finding> Held(BackupReport[] backups) =>
        from held in backups.SelectMany(static each => each.Held).OrderBy(static each => each.Partition)
        group held by held.Topic into topic
        orderby topic.Key
        let partitions = topic.Select(static each => $"{each.Topic}-{each.Partition} (saved offsets {each.From} to {each.To - 1})")
        select new Finding(
            RuleNames.BackupHeld,
            Severity.Critical,
            Subject.Topic(topic.Key),
            $"An empty replica has become the leader of {Phrases.List(partitions)}. "
                + "The backup keeps the lost records, and does not save the new ones there.",
            [
                new Remedy(
                    "Read them from a drill ('moldau restore' without --take-over), and then give them up, so that the new records "
                        + "are saved.",
                    ShellCommand.Of("topic accept-gap", topic.Key).With("--backup")
                ),
                .. InPlace(topic.Key),
            ]
        );

    // A deleted internal topic is created again at once, and takes the state of all groups or transactions with it.
    private static IEnumerable<Remedy> InPlace(string topic) =>
        topic.StartsWith("__", StringComparison.Ordinal)
            ? []
            :
            [
                new Remedy("Or restore them beside the topic first: 'moldau topic restore' with --at, a time before the loss, and --as."),
                new Remedy(
                    "Or, unless moldau.backup.deleted.topic.ms is 0: stop the clients, delete the topic and run 'moldau topic restore', "
                        + "then again with the --consent that it prints. That gives up what the empty replicas have received since, "
                        + "and the committed offsets in the topic."
                ),
            ];

    private static Finding? Dependent(BackupReport[] backups) =>
        backups.Sum(static each => each.DependentPartitions) is > 0 and var count
            ? new Finding(
                RuleNames.BackupDependent,
                Severity.Warning,
                Subject.Cluster,
                $"The backup is not complete: the segments of {Numbers.Of(count, "partition")} are still being copied from the object "
                    + "store of the cluster from which this one was restored.",
                [
                    new Remedy(
                        "Keep that object store until this finding is gone. If it stays, look for failed copies.",
                        ShellCommand.Of("event list").With("--kind", EventCatalog.TierFailed.Name)
                    ),
                ]
            )
            : null;

    private static Finding? Behind(BackupReport[] backups) =>
        backups.Where(static each => each.IsBehind).OrderBy(static each => each.Failure is null).FirstOrDefault() is { } late
            ? new Finding(
                RuleNames.BackupBehind,
                Severity.Warning,
                Subject.Cluster,
                $"The backup in {late.Store} is older than moldau.backup.age.ms allows. {StateOf(late)}"
                    + (late.Oldest is null ? "" : $" Furthest behind is {late.Oldest}.")
                    + (late.Failure is null ? "" : $" {TierRules.Sentence(late.Failure)}"),
                [
                    new Remedy(
                        "Without a failure, that partition has no leader, its leader keeps no backup, or it gets records faster "
                            + "than they are uploaded.",
                        ShellCommand.Of("cluster status")
                    ),
                ]
            )
            : null;

    private static Finding? Damaged(BackupReport[] backups) =>
        backups.SelectMany(static each => each.Damaged).Distinct().ToArray() is { Length: > 0 } partitions
            ? new Finding(
                RuleNames.BackupDamaged,
                Severity.Critical,
                Subject.Cluster,
                $"An object of {Phrases.List(partitions)} in the backup is missing, damaged or archived, so that a restore would fail.",
                [
                    new Remedy(
                        "Their leaders save again what they still have. The finding stays until their next verification; "
                            + "'moldau backup verify' names what is missing now. Check that no rule of the bucket deletes or archives "
                            + "objects.",
                        ShellCommand.Of("event list").With("--kind", EventCatalog.BackupDamaged.Name)
                    ),
                ]
            )
            : null;

    private static Finding? DamagedPoints(BackupReport[] backups) =>
        Array.Find(backups, static each => each.DamagedPoints > 0) is { Store: { } store } found
            ? new Finding(
                RuleNames.BackupDamaged,
                Severity.Warning,
                Subject.Cluster,
                $"The last check of the backup has found an object of {Numbers.Of(found.DamagedPoints, "restore point")} missing, "
                    + "damaged or archived.",
                [
                    new Remedy(
                        "This names the times and offsets; add --config if the file of a broker has the credentials. "
                            + "Put the objects back if the bucket keeps versions, or restore them from the archive.",
                        ShellCommand.Of("backup verify").With("--from", store).With("--quick")
                    ),
                ]
            )
            : null;

    private static Finding? Points(BackupReport[] backups) =>
        Array.Find(backups, static each => each.PointsWaitFor.Count > 0) is { } waiting
            ? new Finding(
                RuleNames.BackupNoPoints,
                Severity.Warning,
                Subject.Cluster,
                $"The backup takes no restore points, because of {Brokers(waiting.PointsWaitFor)}. "
                    + "It mirrors the newest state, including mistakes.",
                [
                    new Remedy(
                        "Points begin when all brokers run this version, with the backup on and moldau.backup.window.ms above 0. "
                            + "Unregister brokers that are gone for good."
                    ),
                ]
            )
        : backups.Select(static each => each.Points).FirstOrDefault(static each => each?.Obstacle is not null) is { } points
            ? new Finding(
                RuleNames.BackupInconsistent,
                Severity.Warning,
                Subject.Cluster,
                "The backup has had no consistent restore point "
                    + $"{(points.ConsistentAgeMs is { } ms ? $"for {Phrases.Time(ms)}" : "lately")}: "
                    + $"{TierRules.Sentence(points.Obstacle!)}",
                [
                    new Remedy(
                        "Remove that cause. Until then a restore leaves out the newer records, or may cut transactions.",
                        ShellCommand.Of("cluster status")
                    ),
                ]
            )
        : null;

    private static Finding? Unverified((int Node, BackupReport Backup)[] all) =>
        all.Where(static each => each.Backup is { IsUnverified: true, FailedRounds: 0 }).Select(static each => each.Node).ToArray()
            is { Length: > 0 } nodes
            ? new Finding(
                RuleNames.BackupUnverified,
                Severity.Warning,
                Subject.Cluster,
                $"The verification of the backup does not finish on {Brokers(nodes)}, so lost objects are not noticed.",
                [new Remedy("The log has the cause (event 4702). Brokers need the permissions to list and to read the object store.")]
            )
            : null;

    private static Finding? Secret((int Node, BackupReport Backup)[] all) =>
        all.Where(static each => each.Backup.CarriesSecrets).Select(static each => each.Node).ToArray() is { Length: > 0 } nodes
            ? new Finding(
                RuleNames.BackupSecret,
                Severity.Warning,
                Subject.Cluster,
                $"The backup has encrypted secrets, but moldau.backup.secret is missing on {Brokers(nodes)}. A restore may bring back old "
                    + "SCRAM passwords and deleted users.",
                [new Remedy("Give each broker the secret, and restart it.")]
            )
            : null;
}
