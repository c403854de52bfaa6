using Microsoft.Extensions.Logging;
using Moldau.Metadata;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Replication.Opening;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage;
using Moldau.Storage.Recovery;
using Moldau.Storage.Repairs;
using static Moldau.Broker.Partitions.ReplicaSurvey;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Carries out the verdicts of <see cref="ReplicaOpening"/> (docs/design/crash-recovery.md#opening-a-replica). Blocking, and used by the
/// metadata publisher only.
/// </summary>
/// <param name="store">The logs.</param>
/// <param name="backup">The backup; null if the node keeps none.</param>
/// <param name="nodeId">The id of this node.</param>
/// <param name="scheduler">Creates logs in the background.</param>
/// <param name="logger">Gets the reasons.</param>
internal sealed class ReplicaOpener(LogStore store, IReplicaBackup? backup, int nodeId, IScheduler scheduler, ILogger logger)
{
    private readonly LogCreations creations = new(store, scheduler);
    private readonly HashSet<(Uuid TopicId, int Partition)> waiting = [];

    public ReplicaSurvey Survey { get; } = new(store, backup, nodeId);

    /// <summary>Puts aside the logs, and forgets the marks, of replicas that this node has ceased to have while it was down.</summary>
    public void Start(TopicsImage topics)
    {
        bool IsAssigned(TopicPartition name) => topics.Find(name.Topic)?.Partition(name.Partition)?.Replicas.Contains(nodeId) == true;
        bool HasReplica(Uuid topicId, int partition) => topics.Partition(topicId, partition)?.Replicas.Contains(nodeId) == true;

        store.Moves.SettleAbandonedCopies(name => topics.Find(name.Topic)?.Partition(name.Partition)?.DirectoryOf(nodeId));
        foreach (PartitionLog log in store.LogsWhere(static log => log.Partition.Topic != TopicNames.ClusterMetadata))
        {
            TopicImage? topic = topics.Find(log.Partition.Topic);
            if (topic is not null)
                log.CorrectTopicId(topic.Id);
            // Any other replica has to catch up with a leader before it can be elected.
            log.AwaitsComparison &= topics.Partition(log.TopicId, log.Partition.Partition)?.IsCandidate(nodeId) == true;
            if (
                IsAssigned(log.Partition)
                && log.MayDisplaceLogOf(topic!.Id)
                && Survey.CandidacyOf(topic.Partition(log.Partition.Partition)!) >= Candidacy.Last
            )
                store.Vanished.AddDisplacedBy(log);
            if (!IsAssigned(log.Partition) || (log.TopicId != Uuid.Zero && log.TopicId != topic!.Id))
                store.PutAside(log.Partition);
        }

        foreach (TopicPartition name in store.UntouchedPartitions.Where(name => !IsAssigned(name)))
            store.PutAside(name);
        foreach (TopicPartition name in store.Vanished.Partitions)
            if (IsAssigned(name))
                store.Vanished.Retain(name, topics.Find(name.Topic)!.Id);
            else
                store.Vanished.Forget(name);
        Array.ForEach(store.Marks, marks => marks.Retain(HasReplica));
        Survey.TopicsAtStart.UnionWith(topics.All.Select(static topic => topic.Id));
    }

    /// <summary>Forgets what is recorded about a replica that this node no longer has.</summary>
    public void Forget(PartitionChange change)
    {
        waiting.Remove((change.TopicId, change.Partition));
        store.Vanished.Forget(NameOf(change));
        Array.ForEach(store.Marks, marks => marks.Find(change.TopicId, change.Partition)?.Remove());
    }

    /// <summary>Prepares the log of a replica that is not served yet, and returns the last verdict.</summary>
    /// <exception cref="IOException">The directory fails, or resources are missing. The call can be repeated.</exception>
    public Verdict Open(PartitionChange change, LogConfig config, bool isStart)
    {
        TopicPartition name = NameOf(change);
        if ((store.Find(name) ?? store.OpenUntouched(name, config)) is { } log && backup?.StageOf(log) != RefillStage.Running)
        {
            // First, since retention and compaction start also if the rest fails. The node's defaults are not those of the topic.
            bool isOwn = log.TopicId == change.TopicId;
            log.Config = isOwn ? config : log.Config with { Delete = false, Compact = false };
            log.IsFollower = true;
            if (isOwn && isStart)
                log.CheckLatestEpoch((LeaderEpoch)change.After!.LeaderEpoch);
        }

        while (true)
        {
            Verdict verdict = ReplicaOpening.Decide(Survey.FactsOf(change, store.Find(name), config));
            CarryOut(verdict, change, config);
            if (verdict.Fills || verdict.Action is OpeningAction.Serve or OpeningAction.Wait or OpeningAction.Refuse)
                return verdict;
        }
    }

    /// <summary>Returns the verdict on a replica that is served and about to lead. Its directory is present, whatever the metadata say.</summary>
    public Verdict Judge(PartitionChange change, LogConfig config) =>
        ReplicaOpening.Decide(Survey.FactsOf(change, store.Find(NameOf(change)), config) with { IsDirectoryGone = false });

    /// <summary>Logs a verdict, and does what it says to the logs.</summary>
    /// <exception cref="IOException">The directory fails, or resources are missing. The call can be repeated.</exception>
    public void CarryOut(Verdict verdict, PartitionChange change, LogConfig config)
    {
        TopicPartition name = NameOf(change);
        switch (verdict.Action)
        {
            case OpeningAction.Serve:
                store.Vanished.Forget(name);
                store.Refills.Find(change.TopicId, change.Partition)?.Remove();
                break;
            case OpeningAction.Wait when verdict == Verdict.BackupUnread:
                backup!.Read(change);
                break;
            case OpeningAction.Wait when verdict == Verdict.Held && store.Find(name) is { } held:
                // The other replicas will need its tombstones and markers (docs/design/replication.md#tombstones).
                held.HasReplicaOutOfSync = true;
                break;
            case OpeningAction.Refill:
                Refill(change, config);
                break;
            case OpeningAction.Continue:
                // Fences the fetcher, which may still follow a former leader.
                if (!store.Find(name)!.TryBeginEpoch((LeaderEpoch)change.After!.LeaderEpoch, out _))
                    throw new DiskException(DiskFailure.InUse, store.Find(name)!.FolderPath, $"{name}: its disk hangs");
                Fill(store.Find(name)!, change);
                break;
            case OpeningAction.Create:
                creations.Create((change.TopicId, change.Partition), () => Create(change, config));
                ForgetVanished(change, config, "the log is copied again from the leader");
                break;
            case OpeningAction.OpenDamaged:
                store.Vanished.OpenAsDamaged(name, change.TopicId, config);
                break;
            case OpeningAction.PutAside:
                PutAside(name);
                break;
            case OpeningAction.Adopt:
                store.Find(name)!.AssignTopicId(change.TopicId);
                store.Find(name)!.Config = config;
                break;
            case OpeningAction.MarkReturned:
                store.Returned.Mark(change.TopicId, store.Find(name)!);
                break;
        }

        Log(verdict, change);
    }

    private PartitionLog Create(PartitionChange change, LogConfig config)
    {
        PartitionLog log = store.Create(NameOf(change), change.TopicId, config, Survey.Assigned(change.After!));
        // Coordinators write on threads that must not block.
        if (TopicNames.IsInternal(change.Topic))
            log.PrepareFirstAppend();
        return log;
    }

    private void Refill(PartitionChange change, LogConfig config)
    {
        TopicPartition name = NameOf(change);
        // The records of another candidate may be newer than the backup.
        Invariant.That(change.After!.Leader == nodeId || Survey.CandidacyOf(change.After) >= Candidacy.Last);
        PutAside(name);
        PartitionLog created = store.Create(name, Uuid.Zero, config, Survey.Assigned(change.After!));
        store.Refills.Mark(change.TopicId, created);
        ForgetVanished(change, config, "the log is filled from the backup");
        Fill(created, change);
    }

    private void Fill(PartitionLog log, PartitionChange change)
    {
        log.IsFollower = true;
        backup!.Fill(log, change, () => store.Find(log.Partition) == log);
    }

    private void PutAside(TopicPartition name)
    {
        if (store.Find(name) is { } log && log.LogEndOffset == Offset.Zero && !log.HasBehindHole())
            store.Delete(name);
        else
            store.PutAside(name);
    }

    private void ForgetVanished(PartitionChange change, LogConfig config, string remedy)
    {
        bool isDamage = store.Vanished.IsUnexplained(NameOf(change), config, Survey.Assigned(change.After!));
        store.Vanished.Forget(NameOf(change), isDamage ? remedy : null);
    }

    // A wait is logged when it begins.
    private void Log(Verdict verdict, PartitionChange change)
    {
        if (verdict.Action != OpeningAction.Wait)
            waiting.Remove((change.TopicId, change.Partition));
        if (verdict.Notice == Notice.None || (verdict.Action == OpeningAction.Wait && !waiting.Add((change.TopicId, change.Partition))))
            return;
        TopicPartition name = NameOf(change);
        if (verdict == Verdict.TopicUnknown)
            logger.TopicUnknown(name.ToString(), store.Find(name)!.FolderPath, change.TopicId.ToString());
        else if (verdict == Verdict.Offline || verdict == Verdict.PerhapsOffline)
            logger.PartitionOffline(name.ToString());
        else if (verdict.Notice == Notice.Loss)
            logger.ReplicaLacksRecords(name, verdict.Reason);
        else if (verdict.Notice == Notice.Warning)
            logger.ReplicaNeedsAttention(name, verdict.Reason);
        else
            logger.ReplicaOpening(name, verdict.Reason);
    }
}
