using Microsoft.Extensions.Logging;
using Moldau.Broker.Configuration;
using Moldau.Broker.Publishing;
using Moldau.Metadata;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Transport;
using Moldau.Storage;
using Moldau.Storage.Files;
using Moldau.Storage.Repairs;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Applies metadata changes to the partitions on this node: creates, opens and deletes logs, and sets leaders, epochs and configurations.
/// Called by the publisher, one call at a time.
/// </summary>
/// <remarks>
/// A partition whose log cannot be opened is unavailable; other partitions are not affected. After a transient error, or while its disk
/// hangs, the partition is postponed, and the publisher calls <see cref="OpenPostponed"/> until it is open. After any other error the next
/// change of its metadata, or a restart, opens it, in another log directory if necessary.
/// </remarks>
internal sealed class PartitionApplier(
    LogStore store,
    PartitionTable partitions,
    DirectoryAssignments assignments,
    ReplicaMover mover,
    TopicSettings settings,
    NodeOptions options,
    Uuid incarnation,
    IScheduler scheduler,
    ILogger logger,
    ReplicationServices? replication = null
) : IPartitionUpdater
{
    private readonly List<HostedPartition> removed = [];
    private readonly HashSet<(Uuid TopicId, int Partition)> postponed = [];
    private readonly LogCreations creations = new(store, scheduler);
    private readonly HashSet<(Uuid TopicId, int Partition)> offline = [];
    private readonly Dictionary<string, Uuid> tiered = new(StringComparer.Ordinal);
    private bool isStarted;

    /// <summary>Gets whether the node has an object store. Without one it serves no partition of a tiered topic.</summary>
    public bool HasTier { get; init; }

    /// <summary>Gets or sets what has logs filled from the backup; null without one.</summary>
    public RefillGate? Refills { get; set; }

    /// <summary>Gets or sets an action that is called before the log of a deleted topic is closed.</summary>
    public Action<HostedPartition>? TopicDeleting { get; set; }

    /// <summary>Gets what is told the name of a tiered topic that the node does not serve for lack of a store.</summary>
    public Action<string>? StoreMissing { get; init; }

    /// <inheritdoc/>
    public bool HasPostponed => postponed.Count > 0;

    /// <inheritdoc/>
    public bool HasWork(MetadataDelta delta, MetadataImage next) =>
        !isStarted || !ReferenceEquals(delta.Image.Topics, next.Topics) || !ReferenceEquals(delta.Image.Configs, next.Configs);

    /// <inheritdoc/>
    public void Apply(MetadataDelta delta, MetadataImage next)
    {
        // Before the registration of this run, the metadata log is not fully replayed: logs of topics that are still missing in the image
        // would be treated as strays.
        if (!isStarted && next.Cluster.Broker(options.NodeId)?.IncarnationId != incarnation)
            return;
        LocalReplicaChanges changes = isStarted ? delta.Topics().LocalChanges(options.NodeId) : AllPartitionsOf(next.Topics);
        if (!isStarted)
        {
            store.SettleAbandonedCopies(name => next.Topics.Find(name.Topic)?.Partition(name.Partition)?.DirectoryOf(options.NodeId));
            PutStraysAside(next);
            store.Returned.Retain(
                (topicId, partition) => next.Topics.Partition(topicId, partition)?.Replicas.Contains(options.NodeId) == true
            );
            store.Vanished.Identify(name =>
                next.Topics.Find(name.Topic) is { } topic && topic.Partition(name.Partition)?.Replicas.Contains(options.NodeId) == true
                    ? topic.Id
                    : null
            );
        }

        foreach (PartitionChange change in changes.Deletes)
        {
            if (next.Topics.Find(change.TopicId) is null && partitions.TryGet(change.TopicId, change.Partition, out HostedPartition? last))
                TopicDeleting?.Invoke(last);
            Delete(change);
        }

        if (!HasTier)
            FindTieredTopics(delta, next);
        // A higher min.insync.replicas applies before the leaders and ISRs, and a lower one after them: with the lower one and the previous
        // leader or ISR, records could be committed that the eligible replicas do not have (KIP-966).
        ConfigResource[] configs = [.. delta.ChangedConfigs()];
        foreach (ConfigResource resource in configs)
            Reconfigure(resource, next, mayLowerMinInSync: false);
        foreach (PartitionChange change in changes.Leaders)
            Host(change, next);
        foreach (PartitionChange change in changes.Followers)
            Host(change, next);
        if (isStarted)
        {
            foreach (ConfigResource resource in configs)
                Reconfigure(resource, next, mayLowerMinInSync: true);
            return;
        }

        isStarted = true;
        // Retention starts when every log has the configuration of its topic. With the defaults it could delete records that the topic
        // keeps.
        store.Start();
    }

    /// <inheritdoc/>
    public void Published()
    {
        foreach (HostedPartition partition in removed)
            partition.Retire();
        removed.Clear();
    }

    /// <inheritdoc/>
    public IReadOnlyList<PartitionChange> OpenPostponed(MetadataImage image)
    {
        List<PartitionChange> opened = [];
        foreach ((Uuid topicId, int partition) in postponed.ToArray())
        {
            TopicImage? topic = image.Topics.Find(topicId);
            if (topic?.Partition(partition) is not { } registration || !registration.Replicas.Contains(options.NodeId))
            {
                postponed.Remove((topicId, partition));
                continue;
            }

            var change = new PartitionChange(topic.Name, topicId, partition, null, registration);
            Host(change, image);
            if (!postponed.Contains((topicId, partition)) && partitions.TryGet(topicId, partition, out _))
                opened.Add(change);
        }

        return opened;
    }

    private LocalReplicaChanges AllPartitionsOf(TopicsImage topics) =>
        new TopicsDelta(
            [],
            [],
            [
                .. topics.All.SelectMany(
                    static topic => topic.Partitions,
                    static (topic, partition) => new PartitionChange(topic.Name, topic.Id, partition.Key, null, partition.Value)
                ),
            ]
        ).LocalChanges(options.NodeId);

    // Stray logs belong to topics that were deleted while this node was down, or shortly before it was killed.
    private void PutStraysAside(MetadataImage image)
    {
        foreach (PartitionLog log in store.Logs)
        {
            if (log.Partition.Topic == TopicNames.ClusterMetadata)
                continue;
            TopicImage? topic = image.Topics.Find(log.Partition.Topic);
            if (topic is not null)
                log.CorrectTopicId(topic.Id);
            bool isAssigned = topic?.Partition(log.Partition.Partition)?.Replicas.Contains(options.NodeId) == true;
            if (!isAssigned || (log.TopicId != Uuid.Zero && log.TopicId != topic!.Id))
                store.PutAside(log.Partition);
        }

        foreach (TopicPartition left in store.UntouchedPartitions)
        {
            if (image.Topics.Find(left.Topic)?.Partition(left.Partition)?.Replicas.Contains(options.NodeId) != true)
                store.PutAside(left);
        }
    }

    // Topics of which this node served partitions may get tiered storage, and others may lose it.
    private void FindTieredTopics(MetadataDelta delta, MetadataImage image)
    {
        foreach (ConfigResource resource in delta.ChangedConfigs().Where(static each => each.Type == ConfigResourceType.Topic))
        {
            if (image.Topics.Find(resource.Name) is not { } topic)
                continue;
            // A deleted topic of the same name may have had a tier.
            bool isTiered = TopicSettings.IsTiered(image, topic.Name),
                wasTiered = tiered.TryGetValue(topic.Name, out Uuid known) && known == topic.Id;
            if (isTiered == wasTiered)
                continue;
            foreach ((int number, PartitionRegistration partition) in topic.Partitions)
            {
                if (!partition.Replicas.Contains(options.NodeId))
                    continue;
                if (wasTiered)
                    postponed.Add((topic.Id, number));
                else if (isStarted)
                    LeaveTiered(new PartitionChange(topic.Name, topic.Id, number, null, partition), image);
            }

            if (!isTiered)
                tiered.Remove(topic.Name);
        }
    }

    // Without the segments in the tier, the log would begin with its first local one. A node with a store would take that for the start of
    // the log, and delete the others.
    private void LeaveTiered(PartitionChange change, MetadataImage image)
    {
        var name = new TopicPartition(change.Topic, change.Partition);
        if (!tiered.TryGetValue(change.Topic, out Uuid known) || known != change.TopicId)
        {
            tiered[change.Topic] = change.TopicId;
            logger.TieredTopic(change.Topic);
            StoreMissing?.Invoke(change.Topic);
        }

        StopServing(change);
        store.LeaveUntouched(name);
        PartitionRegistration registration = change.After!;
        bool canOtherLead = registration.Isr.Any(replica => replica != options.NodeId);
        if (canOtherLead && registration.DirectoryOf(options.NodeId) != Uuid.LostDirectory)
            assignments.Assign((change.TopicId, change.Partition), Uuid.LostDirectory);
    }

    private void StopServing(PartitionChange change)
    {
        if (partitions.Remove(change.TopicId, change.Partition) is { } partition)
            removed.Add(partition);
    }

    private void Delete(PartitionChange change)
    {
        var name = new TopicPartition(change.Topic, change.Partition);
        bool isUntouched = tiered.GetValueOrDefault(change.Topic) == change.TopicId && store.UntouchedPartitions.Contains(name);
        StopServing(change);
        store.Returned.Find(change.TopicId, change.Partition)?.Remove();
        // The log may be open although the partition is not served: its disk hangs, or its topic is unknown.
        Uuid? owner = store.Find(name)?.TopicId;
        if (isUntouched || owner == change.TopicId)
            store.Delete(name);
        else if (owner == Uuid.Zero)
            store.PutAside(name);
    }

    private void Host(PartitionChange change, MetadataImage image)
    {
        if (!HasTier && TopicSettings.IsTiered(image, change.Topic))
        {
            LeaveTiered(change, image);
            return;
        }

        bool isNew = !partitions.TryGet(change.TopicId, change.Partition, out HostedPartition? hosted);
        hosted ??= Open(change, image);
        if (hosted is null || LeaderWaitsForBackup(hosted, change))
            return;
        if (!hosted.Apply(change.After!))
        {
            // The disk hangs within a write of the log. The partitions in other directories must not wait for it.
            postponed.Add((change.TopicId, change.Partition));
            return;
        }

        postponed.Remove((change.TopicId, change.Partition));
        // From here on the log is the history of its partition.
        if (change.After!.Leader == options.NodeId)
            hosted.ReturnMark?.Remove();
        if (isNew)
        {
            partitions.Add(hosted);
            if (store.TakeInterruptedMove(hosted.Name) is { } target)
                mover.Begin(hosted, target);
        }

        ReportDirectory(change, hosted);
    }

    // The directory differs from the metadata if the node has chosen it, or after a move. The controller needs it to elect other leaders
    // when the directory fails.
    private void ReportDirectory(PartitionChange change, HostedPartition hosted)
    {
        // The controller was asked for the directory to which the log is being moved. Another assignment would replace that request.
        if (store.FindMove(hosted.Log.Partition) is { IsAnnounced: true })
            return;
        Uuid directory = hosted.Log.Directory.Id;
        OwnReplica own = Own(change);
        // ReplicaSuspension reports the directory when the replica returns.
        if (directory != Uuid.Zero && change.After!.DirectoryOf(options.NodeId) != directory && !own.IsSuspended(hosted.Log))
            assignments.Assign((change.TopicId, change.Partition), directory, isRescued: !hosted.IsReplacement && own.IsDirectoryGone);
    }

    private PartitionLog Create(TopicPartition name, PartitionChange change, LogConfig config)
    {
        PartitionLog log = store.Create(name, change.TopicId, config, Own(change).Directory);
        // Coordinators write on threads that must not block.
        if (TopicNames.IsInternal(change.Topic))
            log.PrepareFirstAppend();
        return log;
    }

    private HostedPartition? Open(PartitionChange change, MetadataImage image)
    {
        var name = new TopicPartition(change.Topic, change.Partition);
        (LogConfig config, int minInSync) = settings.Of(image, change.Topic);
        OwnReplica own = Own(change);
        try
        {
            PartitionLog? open = store.Find(name);
            PartitionLog? log = open ?? store.OpenUntouched(name, config);
            // The topic was deleted and created again before this node applied the deletion.
            if (log is not null && log.TopicId != Uuid.Zero && log.TopicId != change.TopicId)
            {
                // A log that was closed at the start has missed the search for strays: it is renamed to -stray now, not deleted.
                if (open is null)
                    store.PutAside(name);
                else
                    store.Delete(name);
                log = null;
            }

            if (Refills?.Holds(change, log, config) == true)
            {
                postponed.Add((change.TopicId, change.Partition));
                return null;
            }

            if (log is not null && log.TopicId == Uuid.Zero && !TryIdentify(change, ref log))
                return Unserved(change);
            bool isFound = log is not null;
            if (log is null)
            {
                if (own.MayBeOffline)
                {
                    postponed.Remove((change.TopicId, change.Partition));
                    logger.PartitionOffline(name.ToString());
                    return null;
                }

                // Known at the start only: a topic of the same name that is created later is new.
                if (!isStarted && store.IsOffline(name))
                    offline.Add((change.TopicId, change.Partition));
                if (offline.Contains((change.TopicId, change.Partition)))
                {
                    logger.PartitionOffline(name.ToString());
                    return Unserved(change);
                }

                log = store.Vanished.Replace(name, change.TopicId, config, own.Directory, own.IsLastCandidate);
                log ??= creations.Create((change.TopicId, change.Partition), () => Create(name, change, config));
            }

            // First, since retention starts also if the rest fails.
            log.Config = config;
            // Before the directory is reported, after which the metadata no longer tell.
            if (isFound && own.IsDirectoryGone && !own.IsSuspended(log))
                store.Returned.Mark(log);
            if (!isStarted)
                log.CheckLatestEpoch((LeaderEpoch)change.After!.LeaderEpoch);
            postponed.Remove((change.TopicId, change.Partition));
            return new HostedPartition(
                name,
                change.TopicId,
                log,
                new BrokerId(options.NodeId),
                options.Durability == FlushPolicy.Fsync,
                replication
            )
            {
                MinInSyncReplicas = minInSync,
                WritePolicy = RegistryTopic.WritePolicyOf(name.Topic, options.Values),
                // Also if an earlier attempt or run has created the log, and the controller does not know yet.
                IsReplacement = log.LogEndOffset == Offset.Zero && own.IsDirectoryGone,
                ReturnMark = store.Returned.Find(change.TopicId, change.Partition),
            };
        }
        catch (IOException failure)
        {
            // On Windows, the folder of a deleted topic cannot be renamed while another program holds it. A new topic with the same
            // name needs the folder and gets it after the removal.
            bool isTransient =
                failure
                is FolderTakenException
                    or DiskException { Failure: DiskFailure.Full or DiskFailure.Exhausted or DiskFailure.InUse };
            if (!isTransient)
                postponed.Remove((change.TopicId, change.Partition));
            if (!isTransient || postponed.Add((change.TopicId, change.Partition)))
                logger.PartitionFailed(name.ToString(), failure);
            return null;
        }
    }

    // Returns whether a replica that is about to lead is postponed: until it has been compared with the backup, or been filled from there.
    private bool LeaderWaitsForBackup(HostedPartition hosted, PartitionChange change)
    {
        if (Refills is null || change.After!.Leader != options.NodeId || hosted.Leadership.Leader == options.NodeId)
            return false;
        bool? isOutdated = Refills.IsOutdated(hosted, change);
        if (isOutdated == false)
            return false;
        postponed.Add((change.TopicId, change.Partition));
        if (isOutdated is null)
            return true;
        StopServing(change);
        try
        {
            Refills.Replace(hosted.Log, change);
        }
        catch (IOException failure)
        {
            logger.PartitionFailed(hosted.Name.ToString(), failure);
        }

        return true;
    }

    // A log with records but no readable topic id may belong to a deleted topic of the same name. It is renamed and kept if the cluster has
    // the records of this topic elsewhere. Returns false if the cluster counts on this replica, which may be the only one with them.
    private bool TryIdentify(PartitionChange change, ref PartitionLog? log)
    {
        if (log!.LogEndOffset == Offset.Zero || (log.SizeInBytes == 0 && log.Damage.Count > 0))
        {
            log.AssignTopicId(change.TopicId);
            return true;
        }

        PartitionRegistration known = change.After!;
        if (known.Leader == options.NodeId || known.Isr.Concat(known.Elr).Concat(known.LastKnownElr).Contains(options.NodeId))
        {
            logger.TopicUnknown(log.Partition.ToString(), log.FolderPath, change.TopicId.ToString());
            // The log stays open with the defaults of the node, which could remove records that its topic keeps.
            log.Config = log.Config with { Delete = false, Compact = false };
            return false;
        }

        store.PutAside(log.Partition);
        log = null;
        return true;
    }

    // If other replicas are in sync, the controller learns that this one is not available: it elects another leader, and this replica can
    // be copied again.
    private HostedPartition? Unserved(PartitionChange change)
    {
        postponed.Remove((change.TopicId, change.Partition));
        PartitionRegistration known = change.After!;
        bool isNeeded = known.Isr.Concat(known.Elr).All(replica => replica == options.NodeId);
        if (!isNeeded && known.DirectoryOf(options.NodeId) != Uuid.LostDirectory)
            assignments.Assign((change.TopicId, change.Partition), Uuid.LostDirectory);
        return null;
    }

    private OwnReplica Own(PartitionChange change) => new(change.After!, options.NodeId, store);

    private void Reconfigure(ConfigResource resource, MetadataImage image, bool mayLowerMinInSync)
    {
        bool concernsAllTopics = resource == ConfigResource.ClusterDefault || resource == ConfigResource.Broker(options.NodeId);
        if (resource.Type != ConfigResourceType.Topic && !concernsAllTopics)
            return;
        foreach (IGrouping<string, HostedPartition> topic in partitions.All.GroupBy(partition => partition.Name.Topic))
        {
            if (!concernsAllTopics && topic.Key != resource.Name)
                continue;
            (LogConfig config, int minInSync) = settings.Of(image, topic.Key);
            foreach (HostedPartition partition in topic)
            {
                partition.Log.Config = config;
                if (mayLowerMinInSync || minInSync > partition.MinInSyncReplicas)
                    partition.MinInSyncReplicas = minInSync;
            }
        }
    }
}
