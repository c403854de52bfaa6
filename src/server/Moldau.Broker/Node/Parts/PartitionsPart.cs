using Moldau.Broker.Configuration;
using Moldau.Broker.Handlers;
using Moldau.Broker.Partitions;
using Moldau.Broker.Replication;
using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Pipeline;
using Moldau.Insight;
using Moldau.Metadata.Configuration;
using Moldau.Runtime;
using Moldau.Storage;

namespace Moldau.Broker.Node.Parts;

/// <summary>Hosts the partitions of this node: applies metadata changes to them and serves the APIs that read and write them.</summary>
internal sealed class PartitionsPart(
    NodeContext node,
    StoragePart storage,
    QuorumPart quorum,
    ReplicationThrottle leaderThrottle,
    Func<CoordinatorsPart> coordinators
) : NodePart
{
    private DirectoryAssignments? assignments;
    private ReplicaMover? mover;
    private IsrChangeSender? isrChanges;
    private BackgroundLoop? isrExpiry;
    private FetchSessionCache? fetchSessions;

    /// <summary>Gets the reports of log directories to the controller. Set by the start.</summary>
    public DirectoryAssignments Assignments => assignments!;

    /// <summary>Gets the changes of ISRs that this node has requested. Set by the start.</summary>
    public IsrChangeSender IsrChanges => isrChanges!;

    /// <summary>Gets what gives up the leaderships of this node. Set by the start.</summary>
    public LeaderHandOver HandOver { get; private set; } = null!;

    /// <summary>Gets the fetch sessions; null until the node serves requests.</summary>
    public FetchSessionCache? FetchSessions => fetchSessions;

    /// <summary>Gets what decides which partitions of a fetch session are read.</summary>
    public IdleTargets IdleTargets => field ??= new(node.Metadata, node.Scheduler.Time, MaySendConsumersAway);

    private long LagMs => node.Options.Values.Get(ReplicationKeys.ReplicaLagTimeMaxMs);

    public override IEnumerable<ResourceUse> Resources => fetchSessions is null ? [] : [fetchSessions.Use()];

    public override IEnumerable<ApiHandler> Handlers
    {
        get
        {
            var finder = new PartitionFinder(storage.Partitions, node.Metadata, node.Options.NodeId);
            var replicas = new StoredReplicas(storage.Store, storage.Partitions, node.Metadata, node.Scheduler);
            int slots = node.Options.Values.Get(ReplicationKeys.MaxIncrementalFetchSessionCacheSlots);
            fetchSessions = new FetchSessionCache(node.Scheduler, slots, node.Memory.FetchSessions);
            var sessions = new FetchSessionLookup(fetchSessions);
            return
            [
                new ProduceHandler(
                    finder,
                    node.Metadata,
                    node.Purgatory,
                    node.Scheduler,
                    new ProduceVerification(finder, coordinators().Coordinators.Verifier, coordinators().AreVerified),
                    node.Outcomes,
                    () => node.Services.Schemas
                ),
                new FetchHandler(
                    sessions,
                    IdleTargets,
                    new FetchReader(finder, leaderThrottle, node.Leadership),
                    new FetchResponseWriter(node.Metadata, leaderThrottle, node.Events),
                    new FetchWait(node.Purgatory, TierTimeouts.Of(node.DynamicConfig)),
                    () => node.Options.Values.Get(ReplicationKeys.FetchMaxBytes),
                    QuorumHandlerList.CreateFetch(quorum.Raft),
                    selectsByRack: node.Options.Values.Get(ReplicationKeys.ReplicaSelectorClass)
                        == ReplicationKeys.RackAwareReplicaSelector,
                    new RequestQuota(node.Quotas, node.Scheduler.Time)
                )
                {
                    WaitMemory = node.Memory.FetchSessions,
                    AnyReplica = new AnyReplicaFetch(replicas, node.Options.NodeId),
                    ColdCache = node.ColdCache,
                },
                new ListOffsetsHandler(finder, node.Purgatory, node.Scheduler, TierTimeouts.Of(node.DynamicConfig), node.Leadership)
                {
                    ShareWaits = node.ShareWaits,
                },
                new DeleteRecordsHandler(finder, node.Purgatory, node.Scheduler),
                new OffsetForLeaderEpochHandler(finder, node.Leadership),
                new DescribeProducersHandler(finder),
                new AlterReplicaLogDirsHandler(new DirectoryPlacement(storage.Store, finder, mover!, node.Scheduler)),
                new DescribeLogDirsHandler(new DirectoryUsage(storage.Store, storage.Partitions, node.Scheduler)),
            ];
        }
    }

    public override Task StartAsync(CancellationToken cancellation)
    {
        NodeOptions options = node.Options;
        int movesAtOnce = options.Values.Get(ReplicationKeys.NumReplicaAlterLogDirsThreads) ?? options.LogDirs.Count;
        assignments = new DirectoryAssignments(
            node.Controller,
            options.NodeId,
            () => node.BrokerEpoch,
            () => node.Metadata.Image.Features.MetadataVersion is not { SupportsDirectories: false },
            node.Scheduler,
            node.Logger
        );
        mover = new ReplicaMover(
            storage.Store,
            assignments,
            () => ReplicationThrottle.RateOf(ThrottleKeys.ReplicaAlterLogDirs, node.Metadata.Image, options.NodeId),
            Math.Max(1, movesAtOnce),
            node.Scheduler,
            node.Logger
        );
        isrChanges = new IsrChangeSender(node.Controller, options.NodeId, () => node.BrokerEpoch, node.Scheduler, node.Logger)
        {
            Events = node.Events,
        };
        HandOver = new LeaderHandOver(storage.Partitions, node.Metadata, node.Events, options.NodeId, node.Scheduler);
        var halfOfLag = TimeSpan.FromMilliseconds(Math.Clamp(LagMs / 2, 1, int.MaxValue));
        isrExpiry = BackgroundLoop.Every(node.Scheduler, "isr-expiry", () => halfOfLag, ReviewFollowersAsync);
        node.Metadata.BrokersChanged += isrExpiry.Wake;
        return Task.CompletedTask;
    }

    /// <summary>Creates what applies metadata changes to the partitions. Called after the start.</summary>
    public PartitionApplier CreateApplier(IReplicaBackup? backup) =>
        new(
            storage.Store,
            storage.Partitions,
            assignments!,
            mover!,
            new TopicSettings(node.DynamicConfig)
            {
                HasTier = node.Store is not null,
                HasReadOnlyTier = StoreOptions.IsReadOnly(node.Options.Values),
            },
            node.Options,
            node.IncarnationId,
            backup,
            new ReplicationServices(new PublishedBrokers(node.Metadata), isrChanges!.Request, node.Scheduler.Time, LagMs)
            {
                Demotions = () => node.Metadata.Demotions,
                DemotesStalls = DemotesStalls,
                Peers = node.Peers,
                HandOver = HandOver,
            },
            node.Events,
            node.Scheduler,
            node.Logger
        );

    // Runs at half of replica.lag.time.max.ms as in Kafka, and when other brokers have changed: a high watermark that has waited for a
    // follower advances when that follower is fenced, even if nothing else happens in the partition.
    private Task ReviewFollowersAsync(CancellationToken stopped)
    {
        foreach (HostedPartition partition in storage.Partitions.All)
            partition.Replicas.ReviewFollowers();
        return Task.CompletedTask;
    }

    // The conditions of ReplicaUse.Poll and PollNear that concern a whole node or directory.
    private bool MaySendConsumersAway()
    {
        IReadOnlyList<LogDirectory> directories = storage.Store.Directories;
        for (int i = 0; i < directories.Count; i++)
        {
            if (!directories[i].IsOffline && (directories[i].IsHanging || HostedPartition.HasStalled(directories[i])))
                return true;
        }

        return node.Peers is { HasDoubts: true };
    }

    private bool DemotesStalls() => FastFailover.MayBeFencedEarly(node.Options.Values) && node.Metadata.MayDemote;

    public override void Sweep() => fetchSessions?.Sweep();

    public override async Task StopAsync(bool clean)
    {
        if (isrExpiry is not null)
            await isrExpiry.StopAsync();
        // Not awaited: when a cluster stops, the last nodes have no controller that answers.
        _ = isrChanges?.StopAsync();
        if (mover is not null)
            await mover.StopAsync();
        if (assignments is not null)
            await assignments.StopAsync();
    }
}
