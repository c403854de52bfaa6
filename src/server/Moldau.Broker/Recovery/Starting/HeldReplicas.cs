using Moldau.Broker.Configuration;
using Moldau.Broker.Recovery.Tails;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Replication.Holding;
using Moldau.Replication.Registering;
using Moldau.Runtime;
using Moldau.Storage;
using Moldau.Storage.Directories;

namespace Moldau.Broker.Recovery.Starting;

/// <summary>
/// Gathers the facts for <see cref="ReplicaHolding"/>, and records its verdicts as marks: first before the broker registers, and then in a
/// loop while any replica is held. A marked replica is not opened, so it serves nobody and truncates no follower even if it is elected.
/// </summary>
internal sealed class HeldReplicas(TailServices node, LogStore store, TailRecovery tails, DamageTable damage)
    : BackgroundLoop(node.Scheduler, "held-replicas")
{
    private static readonly NextTurn Recheck = NextTurn.After(TimeSpan.FromSeconds(1));

    private readonly TopicSettings settings = new(node.DynamicConfig);
    private readonly HoldReport report = new(damage, node.Logger);

    // The registration of this run changes which replicas are eligible, but not which of them have the committed records.
    private readonly Dictionary<(Uuid, int), PartitionRegistration> beforeStart = [];

    /// <summary>Gets the settings that end holds.</summary>
    public LossOverrides Overrides { get; } = new(node.Options, node.Logger);

    private int Self => node.Options.NodeId;

    /// <summary>Judges all replicas. The marks are durable before the registration, which removes the signs of an older copy.</summary>
    /// <exception cref="NodeStartException">A mark cannot be written.</exception>
    public async Task JudgeAtStartAsync(ComparedReplica[] compared, IReadOnlyList<LogDirectory> outdated)
    {
        MetadataImage image = node.Metadata.Image;
        IEnumerable<Replica> all =
            from topic in image.Topics.All
            from each in topic.Partitions
            where each.Value.Replicas.Contains(Self)
            select new Replica(new(topic.Name, each.Key), topic.Id, each.Value)
            {
                OlderCopy = outdated.FirstOrDefault(directory => directory.Id == each.Value.DirectoryOf(Self)),
            };
        await JudgeOrRefuseAsync(all, compared, image);
        foreach (ComparedReplica each in compared.Where(each => store.Held.Find(each.TopicId, each.Name.Partition) is not null))
            beforeStart[(each.TopicId, each.Name.Partition)] = each.Registration;
    }

    /// <summary>Judges the logs of which the backup has later records, after <see cref="JudgeAtStartAsync"/>.</summary>
    /// <exception cref="NodeStartException">A mark cannot be written.</exception>
    public Task JudgeBehindAsync(LaterBackup later)
    {
        MetadataImage image = node.Metadata.Image;
        IEnumerable<Replica> behind =
            from log in later.Logs
            let partition = TailRecovery.RegistrationOf(image, log)
            where partition is not null
            select new Replica(log.Partition, log.TopicId, partition) { OlderCopy = log.Directory, BackupCode = later.Code };
        return JudgeOrRefuseAsync(behind, [], image);
    }

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        MetadataImage image = node.Metadata.Image;
        Replica[] held =
        [
            .. from key in store.Held.All
            let partition = image.Topics.Partition(key.TopicId, key.Partition)
            where partition is not null
            select new Replica(new(image.Topics.Find(key.TopicId)!.Name, key.Partition), key.TopicId, partition),
        ];
        try
        {
            ComparedReplica[] due = [.. held.Select(each => TailToCompare(each, image)).OfType<LogTail>()];
            await JudgeAsync(held, await tails.CompareAsync(due, new TailLimits(node, isDamaged: true), stopped), image);
            report.Retain(held.Where(each => MarkOf(each) is { Directory.IsOffline: false }).Select(static each => each.Name));
        }
        catch (IOException)
        {
            // The topic was deleted, or the directory has reported its failure. The marks stay as they are.
        }

        return held.Length > 0 ? Recheck : NextTurn.WhenWoken;
    }

    private LogTail? TailToCompare(Replica replica, MetadataImage image) =>
        MarkOf(replica) is { } mark
        && HoldNote.Of(mark).Hold == Hold.ForReplicas
        && ProspectOf(replica.Known, []) >= Prospect.LastPresent
        && AwayOf(replica, image).Length == 0
        && store.Find(replica.Name) is { } log
        && log.TopicId == replica.TopicId
            ? tails.TailOf(log, beforeStart.GetValueOrDefault((replica.TopicId, replica.Name.Partition), replica.Known))
            : null;

    private async Task JudgeOrRefuseAsync(IEnumerable<Replica> replicas, ComparedReplica[] compared, MetadataImage image)
    {
        try
        {
            await JudgeAsync(replicas, compared, image);
        }
        catch (IOException failure)
        {
            throw new NodeStartException(
                $"a replica may lack acknowledged records, and the file that holds it back cannot be written: {failure.Message}. "
                    + "Free some space or repair the disk, and start the node again",
                failure
            );
        }
    }

    private async Task JudgeAsync(IEnumerable<Replica> replicas, ComparedReplica[] compared, MetadataImage image)
    {
        ILookup<TopicPartition, ComparedReplica> findings = compared.ToLookup(static each => each.Name);
        List<HeldPartition> held = [];
        foreach (Replica replica in replicas.Select(each => each with { Compared = findings[each.Name].LastOrDefault() }))
        {
            ReplicaMark? mark = MarkOf(replica);
            if ((mark?.Directory ?? replica.OlderCopy ?? replica.Compared?.Directory) is not { IsOffline: false } directory)
                continue;
            // An older copy may have brought back the mark of an earlier incident.
            string code = mark is not null && replica.OlderCopy is null ? HoldNote.Of(mark).Code : replica.BackupCode ?? NewCode(image);
            HoldVerdict verdict = ReplicaHolding.Decide(FactsOf(replica, code, image));
            var note = new HoldNote(verdict.Hold, code);
            await RecordAsync(replica, directory, note);
            if (verdict.Hold != Hold.None)
                held.Add(
                    new(replica.Name, directory.Path, note, verdict.Reason, AwayOf(replica, image), replica.Known.Replicas.Length > 1)
                );
            else if (verdict == HoldVerdict.Accepted)
                Overrides.Used(replica.Name);
            else if (verdict == HoldVerdict.AllowedByBroker)
                Overrides.UsedAll($"partitions such as {replica.Name} are served although they may lack acknowledged records");
            else
                report.End(replica.Name, verdict.Reason);
        }

        report.Add(held);
    }

    private async Task RecordAsync(Replica replica, LogDirectory directory, HoldNote note)
    {
        ReplicaMark? mark = MarkOf(replica);
        if (note.Hold == Hold.None && mark is not null)
            await Scheduler.RunBlockingOn(directory.Path, mark.Remove);
        if (note.Hold == Hold.None || mark?.Note == note.ToString())
            return;
        // The broker leaves the ISR, so that any other member is elected first.
        if (mark is null)
            store.Runs.AdmitLoss(LossSign.ReplicaHeld, replica.Name);
        await Scheduler.RunBlockingOn(directory.Path, () =>
            store.Held.MarkIn(directory, replica.TopicId, replica.Name.Partition, note.ToString())
        );
    }

    private HoldFacts FactsOf(Replica replica, string code, MetadataImage image)
    {
        int[] away = AwayOf(replica, image);
        return new HoldFacts
        {
            Marked = MarkOf(replica) is { } mark ? HoldNote.Of(mark).Hold : Hold.None,
            Prospect = ProspectOf(replica.Known, away),
            HasGoneBack = replica.OlderCopy is not null || (replica.Compared is { } compared && node.HasGoneBack(compared)),
            IsBehindBackup = replica.BackupCode is not null,
            IsEndUnknown = node.IsDurable && replica.Compared is LogTail { WasEndUnknown: true },
            IsReplicaAway = away.Length > 0,
            IsLossAccepted = Overrides.Covers(replica.Name, code),
            TopicAllowsLoss = settings.AllowsUncleanElection(image, replica.Name.Topic),
            BrokerAllowsLoss = Overrides.AllowsAll,
        };
    }

    // A partition waits for any other replica in its ELR. One in the ISR that is away may be fenced first, and then no longer counts.
    private Prospect ProspectOf(PartitionRegistration known, int[] away) =>
        known.IsOnlyCandidate(Self) ? Prospect.OnlyCandidate
        : !known.IsCandidate(Self) ? (known.HasLeader ? Prospect.Follows : Prospect.NotNext)
        : known.Elr.Concat(known.Isr.Except(away)).All(broker => broker == Self) ? Prospect.LastPresent
        : Prospect.NotNext;

    private int[] AwayOf(Replica replica, MetadataImage image) =>
        [
            .. replica.Known.Replicas.Where(id =>
                id != Self && image.Cluster.Broker(id) is { } broker && (replica.Compared?.LeftOut.Contains(id) ?? broker.Fenced)
            ),
        ];

    private ReplicaMark? MarkOf(Replica replica) => store.Held.Find(replica.TopicId, replica.Name.Partition);

    // Each run has a random incarnation id, and a broker cannot lose further records without another run.
    private string NewCode(MetadataImage image) =>
        ConsentCode.OfIncident(
            FormattableString.Invariant($"{image.Cluster.Broker(Self)?.IncarnationId} {image.Cluster.Broker(Self)?.Epoch}")
        );

    private sealed record Replica(TopicPartition Name, Uuid TopicId, PartitionRegistration Known)
    {
        /// <summary>Gets the directory of the replica, if this start has found it to be an older copy.</summary>
        public LogDirectory? OlderCopy { get; init; }

        /// <summary>Gets <see cref="LaterBackup.Code"/>, if this start has found later records in the backup.</summary>
        public string? BackupCode { get; init; }

        /// <summary>Gets what the other replicas have just answered; null if they were not asked.</summary>
        public ComparedReplica? Compared { get; init; }
    }
}
