using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Replication.Opening;
using Moldau.Storage;

namespace Moldau.Broker.Partitions;

/// <summary>Gathers the facts about a replica for <see cref="ReplicaOpening"/>, from the disks, the metadata and the backup.</summary>
internal sealed class ReplicaSurvey(LogStore store, IReplicaBackup? backup, int nodeId)
{
    /// <summary>Gets the topics at the start. The store knows names only: a topic that is created later under one of them is new.</summary>
    public HashSet<Uuid> TopicsAtStart { get; } = [];

    public static TopicPartition NameOf(PartitionChange change) => new(change.Topic, change.Partition);

    /// <summary>Returns the facts about a replica, with the log that has its name.</summary>
    public ReplicaFacts FactsOf(PartitionChange change, PartitionLog? log, LogConfig config)
    {
        PartitionRegistration known = change.After!;
        // Before the log is looked at, which a refill changes until it has ended.
        RefillStage refill = log is null || backup is null ? RefillStage.None : backup.StageOf(log);
        (LocalLog local, long end) = log is null ? FindTraces(change, config) : (KindOf(log, change.TopicId), log.LogEndOffset.Value);
        bool isMarked = store.Refills.Find(change.TopicId, change.Partition) is not null,
            hasReturned = store.Returned.Find(change.TopicId, change.Partition) is not null;
        // A log that has just been refilled, or opened as damaged, may lack saved records too, but is not replaced for that.
        PartitionLog? returned = hasReturned && local == LocalLog.Records && refill != RefillStage.Done ? log : null;
        return new ReplicaFacts
        {
            Log = local,
            IsDirectoryGone = IsDirectoryGone(known) && (log is null || !IsSuspended(known, log)),
            HasReturned = hasReturned,
            IsHeld = store.Held.Find(change.TopicId, change.Partition) is not null || log is { AwaitsComparison: true },
            IsEndUnknown = local == LocalLog.Vanished && store.Vanished.FollowsCrash(NameOf(change)),
            Candidacy = CandidacyOf(known),
            Leads = known.Leader == nodeId,
            IsElectionUnclean = known.RecoveryState == LeaderRecoveryState.Recovering,
            IsFirstEpoch = known.LeaderEpoch == 0,
            Refill = refill == RefillStage.None && isMarked ? RefillStage.Begun : refill,
            Backup = backup?.Compare(change, end, returned) ?? BackupCopy.NotKept,
        };
    }

    /// <summary>Returns whether the metadata place a replica in a directory that this node no longer has.</summary>
    public bool IsDirectoryGone(PartitionRegistration known) =>
        known.DirectoryOf(nodeId) is { } id && id != Uuid.UnassignedDirectory && id != Uuid.MigratingDirectory && Assigned(known) is null;

    /// <summary>Returns whether a replica has been suspended for lack of space, and still lacks it.</summary>
    public bool IsSuspended(PartitionRegistration known, PartitionLog log) =>
        known.DirectoryOf(nodeId) == Uuid.LostDirectory && !log.CanStoreRecords;

    /// <summary>Returns how much the cluster depends on a replica.</summary>
    public Candidacy CandidacyOf(PartitionRegistration known) =>
        known.Replicas.Length == 1 ? Candidacy.Only
        : known.IsOnlyCandidate(nodeId) ? Candidacy.Last
        : known.IsCandidate(nodeId) ? Candidacy.Shared
        : Candidacy.None;

    /// <summary>Returns the directory from the metadata if this node has it and it is online.</summary>
    public Uuid? Assigned(PartitionRegistration known) =>
        known.DirectoryOf(nodeId) is { } id && store.Directories.Any(each => each.Id == id && !each.IsOffline) ? id : null;

    private static LocalLog KindOf(PartitionLog log, Uuid topicId) =>
        log.TopicId == topicId ? (log.LogEndOffset == Offset.Zero ? LocalLog.Empty : LocalLog.Records)
        : log.TopicId != Uuid.Zero ? LocalLog.OtherTopic
        : log.LogEndOffset == Offset.Zero || (log.SizeInBytes == 0 && log.Damage.Count > 0) ? LocalLog.Blank
        : LocalLog.Unidentified;

    private (LocalLog, long End) FindTraces(PartitionChange change, LogConfig config)
    {
        PartitionRegistration known = change.After!;
        Uuid? directory = Assigned(known);
        if (
            directory is null
            && known.DirectoryOf(nodeId) != Uuid.UnassignedDirectory
            && store.Directories.Any(static each => each.IsOffline)
        )
            return (LocalLog.PerhapsOffline, 0);
        if (store.IsOffline(NameOf(change)) && TopicsAtStart.Contains(change.TopicId))
            return (LocalLog.Offline, 0);
        return store.Vanished.Find(NameOf(change), change.TopicId, config, directory) switch
        {
            null => (LocalLog.Missing, 0),
            (long end, IsCertain: true) => (LocalLog.Vanished, end),
            _ => (LocalLog.PerhapsVanished, 0),
        };
    }
}
