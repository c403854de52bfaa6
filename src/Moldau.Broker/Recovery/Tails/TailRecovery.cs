using Moldau.Broker.Backups;
using Moldau.Broker.Configuration;
using Moldau.Broker.Quorum;
using Moldau.Broker.Replication;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Storage;
using Moldau.Storage.Repairs;

namespace Moldau.Broker.Recovery.Tails;

/// <summary>
/// Completes the ends of the logs from the other replicas after an unclean stop, before the broker registers. Damage to the last
/// acknowledged records looks like a torn tail, or like nothing. A broker that led with such a log would have the intact replicas truncated.
/// See docs/adr/0011.
/// </summary>
/// <param name="node">What the node provides.</param>
/// <param name="store">The log store.</param>
/// <param name="quorum">Returns the state of the quorum.</param>
/// <param name="connect">Creates a connection to another broker.</param>
/// <param name="serveOthers">Begins to answer the same questions of other brokers, which would otherwise all wait for each other.</param>
/// <param name="backup">The witness in the object store; null without a backup.</param>
internal sealed class TailRecovery(
    TailServices node,
    LogStore store,
    Func<QuorumStatus> quorum,
    Func<BrokerId, LeaderConnection> connect,
    Action serveOthers,
    BackupWitness? backup
)
{
    // The quorum may learn what is committed after that was published.
    private static readonly TimeSpan MetadataCheck = TimeSpan.FromMilliseconds(100);

    private bool isServing;

    /// <summary>Gets whether the broker has run before, so that it may lack records.</summary>
    public bool IsDue =>
        store.Directories.Any(static directory => directory.RecordedBrokerEpoch >= 0)
        || store.Logs.Any(static log => log.Partition.Topic != TopicNames.ClusterMetadata);

    private bool IsDurable => node.Options.Durability == FlushPolicy.Fsync;

    /// <summary>Waits until the node knows the replicas and their addresses.</summary>
    public async Task WaitForMetadataAsync(CancellationToken cancellation)
    {
        while (!await node.Metadata.HoldsWithinAsync(image => quorum().HasCaughtUp(image.Provenance), MetadataCheck, node.Scheduler))
            cancellation.ThrowIfCancellationRequested();
    }

    /// <summary>Answers other brokers from now on, if the node knows its ACLs. They would wait for one whose registration waits for them.</summary>
    public void ServeOthers()
    {
        if (isServing || !quorum().HasCaughtUp(node.Metadata.Image.Provenance))
            return;
        isServing = true;
        serveOthers();
    }

    /// <summary>Compares the logs. If one lacks records afterwards, the broker will register as one that may have lost some.</summary>
    /// <exception cref="NodeStartException">A directory is an older copy, and the broker would lead with it.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var outdated = new OutdatedDirectories(node, store);
        outdated.RefuseToLead();
        // The folder of an earlier topic may have been put in the place of a log, and a stray or deleted one may seem to explain its absence.
        if (
            store.Logs.Any(log => IsCountedOn(log.Partition, log.MayDisplaceLogOf))
            || store.Vanished.Partitions.Any(name => IsCountedOn(name, id => store.Vanished.IsOf(name, id)))
        )
            store.AdmitLoss();
        // Recovered metadata does not know which replicas are in sync.
        bool isComplete = store.WasClosedComplete && TopicSettings.RewindOf(node.Metadata.Image) is null;
        ComparedReplica[] tails = isComplete ? [] : await CompareAsync(cancellation);
        // The pause ends the last session, so that other replicas can lead meanwhile. Such a leader answers for all of them.
        while (node.IsStrict && Array.Exists(tails, static tail => tail.IsUncompared))
        {
            await node.Scheduler.Delay(TimeSpan.FromMilliseconds(node.Options.Values.Get(NodeKeys.BrokerSessionTimeoutMs)), cancellation);
            tails = await CompareAsync(cancellation);
        }

        // Without flushes, a crash may take committed records.
        if (IsDurable || node.IsStrict)
            outdated.AddLacking(tails.Where(static tail => tail.LacksCommitted));
        outdated.RefuseToLead();
        bool isWhole = store.PreviousBrokerEpoch >= 0;
        if (backup is not null && !outdated.IsLossAccepted)
            await backup.CheckAsync(() => outdated.Trusted(store), isWhole, cancellation);
        // A strict broker must not learn that the store is down when it leads already.
        if (backup is not null && (node.IsStrict || !(isWhole || outdated.IsLossAccepted)))
            await backup.MarkShortenedAsync(outdated.Electable(store));
    }

    private async Task<ComparedReplica[]> CompareAsync(CancellationToken cancellation)
    {
        MetadataImage image = node.Metadata.Image;
        foreach (PartitionLog log in store.Logs)
        {
            if (image.Topics.Find(log.Partition.Topic)?.Id is { } id && id != log.TopicId)
                await node.Scheduler.RunBlockingOn(log.Directory.Path, () => log.CorrectTopicId(id));
            // With a damaged epoch in its last batch, a log would seem to have left the others behind.
            if (RegistrationOf(image, log)?.LeaderEpoch is { } epoch && log.LatestEpoch > epoch)
                await node.Scheduler.RunBlockingOn(log.Directory.Path, () => log.CheckLatestEpoch((LeaderEpoch)epoch));
        }

        LogTail[] tails = [.. store.Logs.Select(log => TailOf(image, log)).OfType<LogTail>()];
        ComparedReplica[] all = [.. tails, .. MissingLog.FindAll(node, store)];
        if (all.Length > 0 || store.Logs.Any(log => RegistrationOf(image, log) is { Replicas.Length: > 1 }))
            ServeOthers();
        if (all.Length == 0)
            return all;
        TailSource[] sources =
        [
            .. all.SelectMany(static tail => tail.Open)
                .Distinct()
                .Select(broker => new TailSource(broker, () => new ReplicaReader(connect((BrokerId)broker)), node.Scheduler)),
        ];
        // An earlier start may have found the damage, and ended before it registered.
        bool isDamaged =
            store.MayHaveLostRecords
            || (IsDurable && store.PreviousBrokerEpoch < 0 && store.UnansweredRuns.Count == 0)
            || Array.Exists(tails, static tail => tail.Log.Damage.Count > 0)
            // A stop normally marks all directories, so one without the mark may be a snapshot of the running node.
            || store.Directories.Where(static each => each.RecordedBrokerEpoch >= 0).DistinctBy(static each => each.WasClean).Count() > 1;
        try
        {
            if (IsDurable)
                await new LastReplicaWait(node, Array.FindAll(tails, static tail => tail.IsEndUnknown), sources).RunAsync(cancellation);
            var limits = new TailLimits(node, isDamaged);
            await new TailComparison(node, sources, limits).RunAsync(all, cancellation);
            LogTail?[] created = await Task.WhenAll(all.OfType<MissingLog>().Select(static missing => missing.CreateIfNeededAsync()));
            if (created.OfType<LogTail>().ToArray() is [_, ..] empty)
                await new TailComparison(node, sources, limits).RunAsync(empty, cancellation);
            all = [.. all, .. created.OfType<LogTail>()];
        }
        finally
        {
            foreach (TailSource source in sources)
                await source.CloseAsync();
        }

        AdmitLosses(all);
        return all;
    }

    /// <summary>Returns the metadata of the partition of a log; null if there is none.</summary>
    public static PartitionRegistration? RegistrationOf(MetadataImage image, PartitionLog log) =>
        log.TopicId == Uuid.Zero ? null : image.Topics.Find(log.TopicId)?.Partition(log.Partition.Partition);

    private bool IsCountedOn(TopicPartition name, Predicate<Uuid> isTopic) =>
        node.Metadata.Image.Topics.Find(name.Topic) is { } topic
        && isTopic(topic.Id)
        && topic.Partition(name.Partition) is { Replicas.Length: > 1 } partition
        && partition.IsCandidate(node.Options.NodeId);

    // Returns null if the log need not or cannot be compared.
    private LogTail? TailOf(MetadataImage image, PartitionLog log) =>
        RegistrationOf(image, log) is { } partition
        && node.WitnessesOf(partition) is [_, ..] others
        && !log.Directory.IsOffline
        && LogTail.IsComparable(log)
            ? new LogTail(log, partition, others)
            : null;

    // A replica that has left the ISR meanwhile lacks records as any other follower does.
    private void AdmitLosses(ComparedReplica[] all)
    {
        TopicsImage topics = node.Metadata.Image.Topics;
        ComparedReplica[] lacking = Array.FindAll(all, each =>
            each.Lack is not null && topics.Partition(each.TopicId, each.Name.Partition)?.IsCandidate(node.Options.NodeId) == true
        );
        if (lacking.Length == 0)
            return;
        node.Logger.TailsIncomplete(lacking.Length, lacking[0].Name.ToString(), lacking[0].Lack!);
        store.AdmitLoss();
    }
}
