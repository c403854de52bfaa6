using Microsoft.Extensions.Logging;
using Moldau.Broker.Configuration;
using Moldau.Broker.Insight;
using Moldau.Broker.Publishing;
using Moldau.Insight;
using Moldau.Metadata;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Replication.Opening;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Recovery;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Applies metadata changes to the partitions on this node: creates, opens and deletes logs, and sets leaders, epochs and configurations.
/// <see cref="ReplicaOpener"/> prepares the logs. A node without an object store serves no partition of a tiered topic. Called by the
/// publisher, one call at a time.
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
    IReplicaBackup? backup,
    ReplicationServices replication,
    EventLog events,
    IScheduler scheduler,
    ILogger logger
) : IPartitionUpdater
{
    private readonly ReplicaOpener opener = new(store, backup, options.NodeId, scheduler, logger);
    private readonly List<HostedPartition> removed = [];
    private readonly HashSet<(Uuid TopicId, int Partition)> postponed = [];
    private readonly Dictionary<string, Uuid> tiered = new(StringComparer.Ordinal);
    private bool isStarted;

    public bool HasPostponed => postponed.Count > 0;

    public bool HasWork(MetadataDelta delta, MetadataImage next) =>
        !isStarted || !ReferenceEquals(delta.Image.Topics, next.Topics) || !ReferenceEquals(delta.Image.Configs, next.Configs);

    public void Apply(MetadataDelta delta, MetadataImage next)
    {
        // Recovered and restored metadata has no run of a broker.
        store.Uncompared.AreAllDue |= !isStarted && next.Cluster.Broker(options.NodeId)?.IncarnationId == Uuid.Zero;
        // Before the registration of this run, the metadata log is not fully replayed: logs of topics that are still missing in the image
        // would be treated as strays.
        if (!isStarted && next.Cluster.Broker(options.NodeId)?.IncarnationId != incarnation)
            return;
        LocalReplicaChanges changes = isStarted ? delta.Topics().LocalChanges(options.NodeId) : AllPartitionsOf(next.Topics);
        if (!isStarted)
            opener.Start(next.Topics);
        foreach (PartitionChange change in changes.Deletes)
        {
            Leave(change, next.Topics);
            Delete(change);
        }

        if (!settings.HasTier)
            FindTieredTopics(delta, next);
        // A higher min.insync.replicas applies before the leaders and ISRs, and a lower one after them: with the lower one and the previous
        // leader or ISR, records could be committed that the eligible replicas do not have (KIP-966).
        ConfigResource[] configs = [.. delta.ChangedConfigs()];
        foreach (ConfigResource resource in configs)
            Reconfigure(resource, next, mayLowerMinInSync: false);
        foreach (PartitionChange change in changes.Leaders.Concat(changes.Followers))
            Host(change, next);
        if (isStarted)
        {
            foreach (ConfigResource resource in configs)
                Reconfigure(resource, next, mayLowerMinInSync: true);
            return;
        }

        isStarted = true;
        if (store.Uncompared.AreAllDue && !HasPostponed)
            MarkerFile.LostMetadata.RemoveDurably(store.Files, options.MetadataLogDir);
        // Retention starts when every log has the configuration of its topic. With the defaults it could delete records that the topic
        // keeps.
        store.Start();
    }

    public void Published()
    {
        foreach (HostedPartition partition in removed)
            partition.Retire();
        removed.Clear();
    }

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

    private LocalReplicaChanges AllPartitionsOf(TopicsImage topics)
    {
        IEnumerable<PartitionChange> all =
            from topic in topics.All
            from partition in topic.Partitions
            select new PartitionChange(topic.Name, topic.Id, partition.Key, null, partition.Value);
        return new TopicsDelta([], [], [.. all]).LocalChanges(options.NodeId);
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
                    LeaveTiered(new PartitionChange(topic.Name, topic.Id, number, null, partition));
            }

            if (!isTiered)
                tiered.Remove(topic.Name);
        }
    }

    // Without the segments in the tier, the log would begin with its first local one. A node with a store would take that for the start of
    // the log, and delete the others.
    private void LeaveTiered(PartitionChange change)
    {
        var name = new TopicPartition(change.Topic, change.Partition);
        if (!tiered.TryGetValue(change.Topic, out Uuid known) || known != change.TopicId)
        {
            tiered[change.Topic] = change.TopicId;
            logger.TieredTopic(change.Topic);
            events.Add(EventCatalog.StoreMissing.Of(change.Topic));
        }

        StopServing(change);
        store.LeaveUntouched(name);
        PartitionRegistration registration = change.After!;
        bool canOtherLead = registration.Isr.Any(replica => replica != options.NodeId);
        if (canOtherLead && registration.DirectoryOf(options.NodeId) != Uuid.LostDirectory)
            assignments.Assign((change.TopicId, change.Partition), Uuid.LostDirectory);
    }

    // The topic was deleted, or the replica was reassigned.
    private void Leave(PartitionChange change, TopicsImage topics)
    {
        if (!partitions.TryGet(change.TopicId, change.Partition, out HostedPartition? last))
            return;
        if (topics.Find(change.TopicId) is not { } topic)
            backup?.Deleting(last);
        else if (topic.Partition(change.Partition) is { } moved)
            last.Succession.ReportUnreplicated(moved.Leader);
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
        opener.Forget(change);
        // The log may be open although the partition is not served: its disk hangs, or its topic is unknown.
        Uuid? owner = store.Find(name)?.TopicId;
        if (isUntouched || owner == change.TopicId)
            store.Delete(name);
        else if (owner == Uuid.Zero)
            store.PutAside(name);
    }

    private void Host(PartitionChange change, MetadataImage image)
    {
        if (!settings.HasTier && TopicSettings.IsTiered(image, change.Topic))
        {
            LeaveTiered(change);
            return;
        }

        bool isNew = !partitions.TryGet(change.TopicId, change.Partition, out HostedPartition? hosted);
        bool beginsToLead = change.After!.Leader == options.NodeId && hosted?.Leadership.Leader != options.NodeId;
        if (isNew || beginsToLead)
            hosted = Admit(change, image, hosted);
        if (hosted is null)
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
        {
            hosted.ReturnMark?.Remove();
            hosted.KeptFrom = long.MaxValue;
            if (beginsToLead)
                _ = hosted.Log.ReleaseBehindHoleAsync(leaderInSyncSince: null);
        }

        if (AreAllInSync(change))
            store.Uncompared.Find(change.TopicId, change.Partition)?.Remove();
        foreach (int follower in beginsToLead && hosted.IsHistoryUnknown ? change.After.Replicas.Except(change.After.Isr) : [])
            if (image.Cluster.Broker(follower) is { ComparesHistories: false } broker && broker.IncarnationId != Uuid.Zero)
                logger.HistoryNotCompared(hosted.Name.ToString(), $"broker {follower}", options.NodeId);
        if (isNew)
        {
            partitions.Add(hosted);
            if (store.Moves.TakeInterrupted(hosted.Name) is { } target)
                mover.Begin(hosted, target);
        }

        ReportDirectory(change, hosted);
    }

    // The directory differs from the metadata if the node has chosen it, or after a move. The controller needs it to elect other leaders
    // when the directory fails.
    private void ReportDirectory(PartitionChange change, HostedPartition hosted)
    {
        // The controller was asked for the directory to which the log is being moved. Another assignment would replace that request.
        if (store.Moves.Find(hosted.Log.Partition) is { IsAnnounced: true })
            return;
        Uuid directory = hosted.Log.Directory.Id;
        PartitionRegistration known = change.After!;
        // ReplicaSuspension reports the directory when the replica returns.
        if (directory != Uuid.Zero && known.DirectoryOf(options.NodeId) != directory && !opener.Survey.IsSuspended(known, hosted.Log))
            assignments.Assign(
                (change.TopicId, change.Partition),
                directory,
                isRescued: !hosted.IsReplacement && opener.Survey.IsDirectoryGone(known)
            );
    }

    // Returns the replica if it may take the role that the change gives it.
    private HostedPartition? Admit(PartitionChange change, MetadataImage image, HostedPartition? hosted)
    {
        bool isRetry = postponed.Remove((change.TopicId, change.Partition));
        try
        {
            return hosted is null ? Open(change, image)
                : MayLead(change, hosted) ? hosted
                : null;
        }
        catch (IOException failure)
        {
            // On Windows, the folder of a deleted topic cannot be renamed while another program holds it. A new topic with the same
            // name needs the folder and gets it after the removal.
            bool isTransient =
                failure
                is FolderTakenException
                    or DiskException { Failure: DiskFailure.Full or DiskFailure.Exhausted or DiskFailure.InUse };
            if (isTransient)
                postponed.Add((change.TopicId, change.Partition));
            if (!isTransient || !isRetry)
                logger.PartitionFailed($"{change.Topic}-{change.Partition}", failure);
            return null;
        }
    }

    private HostedPartition? Open(PartitionChange change, MetadataImage image)
    {
        (LogConfig config, int minInSync) = settings.Of(image, change.Topic);
        if (!IsServed(change, opener.Open(change, config, !isStarted)))
            return null;
        var name = new TopicPartition(change.Topic, change.Partition);
        PartitionLog log = store.Find(name)!;
        if (
            (store.Uncompared.AreAllDue || TopicSettings.RewindOf(image) is not null)
            && log.LogEndOffset > log.LogStartOffset
            && !AreAllInSync(change)
        )
            store.Uncompared.Mark(change.TopicId, log);
        bool countsFlushedOnly = options.Durability == FlushPolicy.Fsync;
        return new HostedPartition(name, change.TopicId, log, new BrokerId(options.NodeId), countsFlushedOnly, replication)
        {
            Replicas = { MinInSyncReplicas = minInSync },
            IsOfRegistry = RegistryTopic.IsGuarded(name.Topic, options.Values),
            // Also if an earlier attempt or run has created the log, and the controller does not know yet.
            IsReplacement = log.LogEndOffset == Offset.Zero && opener.Survey.IsDirectoryGone(change.After!),
            ReturnMark = store.Returned.Find(change.TopicId, change.Partition),
            Uncompared = store.Uncompared,
        };
    }

    private static bool AreAllInSync(PartitionChange change) => change.After!.Isr.Length >= change.After.Replicas.Length;

    private bool MayLead(PartitionChange change, HostedPartition hosted)
    {
        Verdict verdict = opener.Judge(change, hosted.Config);
        if (verdict.Fills)
            StopServing(change);
        opener.CarryOut(verdict, change, hosted.Config);
        return IsServed(change, verdict);
    }

    private bool IsServed(PartitionChange change, Verdict verdict)
    {
        PartitionRegistration known = change.After!;
        if (verdict.Action == OpeningAction.Wait || verdict.Fills)
            postponed.Add((change.TopicId, change.Partition));
        // If other replicas are in sync, the controller learns that this one is not available: it elects another leader, and this replica
        // can be copied again. Of an offline directory it knows already.
        if (
            verdict.Action == OpeningAction.Refuse
            && verdict != Verdict.PerhapsOffline
            && known.DirectoryOf(options.NodeId) != Uuid.LostDirectory
            && known.Isr.Concat(known.Elr).Any(replica => replica != options.NodeId)
        )
            assignments.Assign((change.TopicId, change.Partition), Uuid.LostDirectory);
        return verdict.Action == OpeningAction.Serve;
    }

    private void Reconfigure(ConfigResource resource, MetadataImage image, bool mayLowerMinInSync)
    {
        bool concernsAllTopics = resource == ConfigResource.ClusterDefault || resource == ConfigResource.Broker(options.NodeId);
        if (resource.Type != ConfigResourceType.Topic && !concernsAllTopics)
            return;
        IEnumerable<HostedPartition> concerned = concernsAllTopics ? partitions.All : partitions.OfTopic(resource.Name);
        foreach (IGrouping<string, HostedPartition> topic in concerned.GroupBy(static partition => partition.Name.Topic))
        {
            (LogConfig config, int minInSync) = settings.Of(image, topic.Key);
            foreach (HostedPartition partition in topic)
            {
                partition.Log.Config = config;
                if (mayLowerMinInSync || minInSync > partition.Replicas.MinInSyncReplicas)
                    partition.Replicas.MinInSyncReplicas = minInSync;
            }
        }
    }
}
