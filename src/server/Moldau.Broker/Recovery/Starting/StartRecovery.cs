using Moldau.Broker.Configuration;
using Moldau.Broker.Quorum;
using Moldau.Broker.Recovery.Tails;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Replication.Registering;
using Moldau.Storage;
using Moldau.Storage.Repairs;

namespace Moldau.Broker.Recovery.Starting;

/// <summary>
/// Finds out what a broker has lost, before it registers: compares its directories with the metadata, and its logs with the other replicas
/// and the backup. See docs/design/crash-recovery.md and docs/design/damage.md#witnesses.
/// </summary>
/// <param name="node">What the node provides.</param>
/// <param name="store">The log store.</param>
/// <param name="raft">The replica of the metadata log.</param>
/// <param name="tails">Compares logs with their other replicas.</param>
/// <param name="held">Holds back the replicas that must not lead.</param>
/// <param name="serveOthers">Begins to answer the same questions of other brokers, which would otherwise all wait for each other.</param>
/// <param name="backup">Compares the node with its backup; null without one.</param>
internal sealed class StartRecovery(
    TailServices node,
    LogStore store,
    RaftNode raft,
    TailRecovery tails,
    HeldReplicas held,
    Action serveOthers,
    BackupComparison? backup
)
{
    // The quorum may learn what is committed after that was published.
    private static readonly TimeSpan MetadataCheck = TimeSpan.FromMilliseconds(100);

    private bool isServing;

    /// <summary>Gets whether the broker has run before, so that it may lack records.</summary>
    public bool IsDue =>
        store.Directories.Any(static directory => directory.RecordedBrokerEpoch >= 0)
        || store.Logs.Any(static log => log.Partition.Topic != TopicNames.ClusterMetadata)
        || store.Held.All.Any();

    /// <summary>Waits until the node knows the replicas and their addresses.</summary>
    public async Task WaitForMetadataAsync(CancellationToken cancellation)
    {
        while (!await node.Metadata.HoldsWithinAsync(image => raft.Status.HasCaughtUp(image.Provenance), MetadataCheck, node.Scheduler))
            cancellation.ThrowIfCancellationRequested();
    }

    /// <summary>Answers other brokers from now on, if the node knows its ACLs. They would wait for one whose registration waits for them.</summary>
    public void ServeOthers()
    {
        if (isServing || !raft.Status.HasCaughtUp(node.Metadata.Image.Provenance))
            return;
        isServing = true;
        serveOthers();
    }

    /// <summary>Runs the comparisons. If a log lacks records afterwards, the broker will register as one that may have lost some.</summary>
    /// <exception cref="NodeStartException">The node is a voter without a controller, the backup has later metadata, or a replica cannot be marked.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        raft.RequireRoleOfVoter();
        var outdated = new OutdatedDirectories(node, store);
        if (outdated.MayIncludeMetadata)
            await raft.RolledBackAsync().WaitAsync(cancellation);
        AdmitDisplacedLogs();
        ComparedReplica[] compared = await RepeatIfStrictAsync(() => CompareAsync(cancellation), cancellation);
        try
        {
            await held.JudgeAtStartAsync(compared, outdated.All);
            if (backup is not null)
                await CompareWithAsync(backup, compared, cancellation);
        }
        finally
        {
            // A hold that has ended stays so if the start fails.
            held.Overrides.ReportUse();
        }

        held.Overrides.ReportUnused(hasLostJournal: store.Directories.Any(static each => each.HasLostJournal));
        if (store.Runs.Claim is { Basis: ClaimBasis.None } claim)
            node.Logger.LossAdmitted(store.Runs.FirstLoss is { } loss ? $"{claim.Reason} ({loss.Subject})" : claim.Reason);
    }

    /// <summary>
    /// Compares the logs that have become eligible since <see cref="RunAsync"/>, by an ISR change that was on its way when the last run
    /// ended. Called when the registration is published: the controller refuses such changes from then on, and the logs are not served yet.
    /// </summary>
    public async Task CompareLateAsync(CancellationToken cancellation)
    {
        PartitionLog[] late = [.. store.LogsWhere(static log => log.AwaitsComparison)];
        if (late.Length == 0)
            return;
        ServeOthers();
        await RepeatIfStrictAsync(
            () => tails.CompareAsync(TailsOf(late), new TailLimits(node, isDamaged: false), cancellation),
            cancellation
        );
        Array.ForEach(late, static log => log.AwaitsComparison = false);
    }

    private ComparedReplica[] TailsOf(PartitionLog[] logs) =>
        [.. logs.Select(log => tails.TailOf(log, TailRecovery.RegistrationOf(node.Metadata.Image, log))).OfType<LogTail>()];

    private async Task<ComparedReplica[]> RepeatIfStrictAsync(Func<Task<ComparedReplica[]>> compare, CancellationToken cancellation)
    {
        ComparedReplica[] compared = await compare();
        // The pause ends the last session, so that other replicas can lead meanwhile. Such a leader answers for all of them.
        while (node.IsStrict && Array.Exists(compared, static each => each.IsUncompared))
        {
            await node.Scheduler.Delay(TimeSpan.FromMilliseconds(node.Options.Values.Get(NodeKeys.BrokerSessionTimeoutMs)), cancellation);
            compared = await compare();
        }

        return compared;
    }

    // The folder of an earlier topic may have been put in the place of a log, and a stray or deleted one may seem to explain its absence.
    private void AdmitDisplacedLogs()
    {
        IEnumerable<TopicPartition> displaced =
            from log in store.Logs
            where IsCountedOn(log.Partition, log.MayDisplaceLogOf)
            select log.Partition;
        IEnumerable<TopicPartition> vanished = store.Vanished.Partitions.Where(name =>
            IsCountedOn(name, id => store.Vanished.IsOf(name, id))
        );
        foreach (TopicPartition name in displaced.Concat(vanished))
            store.Runs.AdmitLoss(LossSign.LogVanished, name);
    }

    private bool IsCountedOn(TopicPartition name, Predicate<Uuid> isTopic) =>
        node.Metadata.Image.Topics.Find(name.Topic) is { } topic
        && isTopic(topic.Id)
        && topic.Partition(name.Partition) is { Replicas.Length: > 1 } partition
        && partition.IsCandidate(node.Options.NodeId);

    private async Task<ComparedReplica[]> CompareAsync(CancellationToken cancellation)
    {
        MetadataImage image = node.Metadata.Image;
        // Recovered metadata does not know which replicas are in sync.
        bool isComplete = store.Runs.WasClosedComplete && TopicSettings.RewindOf(image) is null;
        if (isComplete && !store.Held.All.Any())
            return [];
        foreach (PartitionLog log in isComplete ? [] : store.Logs)
            log.AwaitsComparison = TailRecovery.RegistrationOf(image, log)?.IsCandidate(node.Options.NodeId) == false;
        ComparedReplica[] replicas = Array.FindAll(await tails.FindAllAsync(), each => !isComplete || IsHeld(each.TopicId, each.Name));
        if (replicas.Length > 0 || store.Logs.Any(log => TailRecovery.RegistrationOf(image, log) is { Replicas.Length: > 1 }))
            ServeOthers();
        ComparedReplica[] compared = await tails.CompareAsync(replicas, new TailLimits(node, IsDamaged(replicas)), cancellation);
        AdmitLosses(compared);
        return compared;
    }

    private bool IsDamaged(ComparedReplica[] replicas) =>
        store.Runs.FirstLoss is not null
        // An earlier start may have found the damage, and ended before it registered.
        || (node.IsDurable && store.Runs.PreviousBrokerEpoch < 0 && store.Runs.Unanswered.Count == 0)
        || replicas.OfType<LogTail>().Any(static tail => tail.Log.Damage.Count > 0)
        // A stop normally marks all directories, so one without the mark may be a snapshot of the running node.
        || store.Directories.Where(static each => each.RecordedBrokerEpoch >= 0).DistinctBy(static each => each.Findings.WasClean).Count()
            > 1;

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
        store.Runs.AdmitLoss(LossSign.LacksRecords, lacking[0].Name);
    }

    private async Task CompareWithAsync(BackupComparison saved, ComparedReplica[] compared, CancellationToken cancellation)
    {
        HashSet<TopicPartition> lacking = [.. compared.Where(node.HasGoneBack).Select(static each => each.Name)];
        // The logs against which the cluster knows nothing.
        IEnumerable<PartitionLog> Trusted() =>
            Electable().Where(log => !lacking.Contains(log.Partition) && !log.Directory.IsOutdated && !IsHeld(log.TopicId, log.Partition));

        bool isWhole = store.Runs.PreviousBrokerEpoch >= 0;
        if (held.Overrides.AllowsAll)
            held.Overrides.UsedAll("the comparison with the backup is skipped");
        LaterBackup? later = held.Overrides.AllowsAll ? null : await saved.FindLaterAsync(Trusted, isWhole, cancellation);
        HashSet<TopicPartition> givenUp = later is { Refusal: not null } ? GiveUpOrRefuse(later) : [];
        if (later is { Refusal: null })
        {
            await held.JudgeBehindAsync(later);
            await saved.MarkAsync(later.Logs);
        }

        // A strict broker must not learn that the store is down when it leads already.
        if (node.IsStrict)
            await saved.MarkShortenedAsync(Electable());
        else if (!isWhole && !held.Overrides.AllowsAll)
            await saved.MarkShortenedAsync(Electable().Where(log => !givenUp.Contains(log.Partition)));
    }

    // With older metadata the node would replace the newest state of the backup, and hand out producer ids again.
    private HashSet<TopicPartition> GiveUpOrRefuse(LaterBackup later)
    {
        TopicPartition[] all = [RaftNode.Partition, .. later.Logs.Select(static log => log.Partition)];
        if (!all.All(partition => held.Overrides.Covers(partition, later.Code)))
            throw new NodeStartException($"{later.Refusal} {LossOverrides.SettingFor(all, later.Code)}");
        Array.ForEach(all, held.Overrides.Used);
        return [.. all];
    }

    // Returns the logs with which the broker could be elected, and which are not marked for a comparison with the backup.
    private IEnumerable<PartitionLog> Electable() =>
        from log in store.Logs
        let partition = TailRecovery.RegistrationOf(node.Metadata.Image, log)
        where partition is not null && partition.IsCandidate(node.Options.NodeId)
        let id = partition.DirectoryOf(node.Options.NodeId)
        where id == log.Directory.Id || id == Uuid.MigratingDirectory || id == Uuid.UnassignedDirectory
        where store.Returned.Find(log.TopicId, log.Partition.Partition) is null
        select log;

    private bool IsHeld(Uuid topicId, TopicPartition name) => store.Held.Find(topicId, name.Partition) is not null;
}
