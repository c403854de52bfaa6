using Moldau.Broker.Backups;
using Moldau.Broker.Backups.Points;
using Moldau.Broker.Backups.Verifying;
using Moldau.Broker.Configuration;
using Moldau.Broker.Coordination.Runtime;
using Moldau.Broker.Peers;
using Moldau.Broker.Publishing;
using Moldau.Broker.Recovery.Refills;
using Moldau.Broker.Recovery.Sources;
using Moldau.Broker.Recovery.Starting;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Node.Parts;

/// <summary>Keeps a backup in the store of a broker, and restores deleted topics from it. The properties are set by the start.</summary>
internal sealed class BackupPart(NodeContext node, BackupOptions options, StoragePart storage, TieringPart tiering) : NodePart
{
    private TopicRefill? refill;
    private BrokerChannel? channel,
        coordinators;

    public BackupServices Services { get; private set; } = null!;

    public NodeBackup Backup { get; private set; } = null!;

    public HistoryGuard History { get; private set; } = null!;

    public BackupComparison Comparison { get; private set; } = null!;

    public TopicReturn Returns { get; private set; } = null!;

    public ReplicaBackup? Replicas { get; private set; }

    public RefillReporter Refills { get; private set; } = null!;

    public override IEnumerable<IMetadataObserver> MetadataObservers => [Backup];

    public override Task StartAsync(CancellationToken cancellation)
    {
        Services = new BackupServices(options, node.Store!, node.Scheduler, node.Logger)
        {
            NodeId = node.Options.NodeId,
            Url = StoreOptions.Find(node.Options.Values)?.Url ?? node.Store!.Address,
            Events = node.Events,
            Objects = tiering.Services.Objects,
            Memory = node.Memory.Backup,
            Claim = tiering.Services.Claim,
            TierOf = hosted => tiering.Tier.Find(hosted.TopicId, hosted.Name.Partition)?.WholeView,
            NeedsOrigin = hosted =>
                tiering.Services.StoreWithOrigins is not null
                && hosted.Log.Config.IsTiered
                && tiering.Tier.Find(hosted.TopicId, hosted.Name.Partition)?.Origin?.IsDone != true,
        };
        History = new HistoryGuard(Services, node.Files, node.Options.MetadataLogDir, storage.Identity.MetadataDirectoryId);
        Backup = NewBackup(channel = node.Channel("restore-points"));
        Returns = new TopicReturn(Services, new TopicChooser(Services, Backup, node.Metadata, storage.Identity.ClusterId));
        var markers = new OwedMarkers(node.Options.NodeId, node.Metadata, coordinators = node.Channel("refills"), KeyPartitioner.Partition);
        refill = new TopicRefill(Services, markers, () => Backup.State) { SupplementOf = node.SupplementOf };
        Replicas = new ReplicaBackup(Services, Backup, refill);
        Refills = new RefillReporter(Services, node.Metadata, storage.Partitions, refill, () => Backup.State);
        node.RepairSources.Add(new BackupRepairSource(Services, tiering.Services.Reads, () => Backup.State));
        tiering.Services.Backup = new SavedTier(Services, Backup);
        return Task.CompletedTask;
    }

    public override async Task StopAsync(bool clean)
    {
        // Clients have written until the listeners closed, also after the last round.
        if (clean)
            Backup.ReportUnsaved();
        await (channel?.CloseAsync() ?? Task.CompletedTask);
        await (coordinators?.CloseAsync() ?? Task.CompletedTask);
        await (Replicas?.StopAsync() ?? Task.CompletedTask);
        await (refill?.StopAsync() ?? Task.CompletedTask);
    }

    private NodeBackup NewBackup(BrokerChannel brokers)
    {
        int nodeId = node.Options.NodeId;
        IReadOnlyList<string> origins = node.Options.Values.Get(BackupConfigKeys.Origins) ?? [];
        var metadata = new MetadataSaver(Services, new TopicSettings(node.DynamicConfig), storage.Identity.ClusterId, origins)
        {
            History = History,
        };
        var note = new RoundNote(Services, node.Files, storage.Store, node.Options.MetadataLogDir);
        Comparison = new BackupComparison(Services, note, storage.Store, node.Metadata, metadata);
        var writer = new RoundWriter(Services, metadata, storage.Partitions, nodeId, node.IncarnationId)
        {
            Protections = NodeProtections.Of(node.Options),
            Leadership = node.Leadership,
            Note = note,
        };
        var member = new PointMember(Services, writer);
        return new NodeBackup(Services, writer, metadata, node.Session, nodeId)
        {
            Member = member,
            Points = new PointTaker(Services, writer, metadata, member, brokers),
            Verifier = new BackupVerifier(Services, writer)
            {
                RepairTiered = (hosted, segment, cause) =>
                {
                    if (tiering.Tier.Find(hosted.TopicId, hosted.Name.Partition) is { } tiered)
                        tiering.Repair.Suspect(tiered, tiered.View?.Remote.Find(segment.Id) ?? segment, cause, 0, 0);
                },
            },
        };
    }
}

/// <summary>
/// Runs the rounds of the backup, or ends the start of an empty cluster that would replace it. It starts after the registration, and so
/// stops while the node still leads its partitions.
/// </summary>
internal sealed class BackupRoundsPart(NodeContext node, StoragePart storage, BackupPart backup, CoordinatorsPart coordinators) : NodePart
{
    private EmptyPartitionElector? elector;

    public override async Task StartAsync(CancellationToken cancellation)
    {
        if (await backup.History.StartAsync(storage.Identity.ClusterId, node.Metadata, cancellation) is { } objection)
            throw new NodeStartException(objection);
        BackupOptions options = backup.Services.Options;
        node.Logger.BackupStarted(node.Options.NodeId, node.Store!.Address, options.AgeMs);
        if (options.Secret is null)
            node.Logger.BackupWithoutSecrets(BackupConfigKeys.Secret.Name);
        backup.Backup.Start(coordinators.Coordinators.Transactions);
        elector = new EmptyPartitionElector(
            backup.Services,
            node.Metadata,
            backup.Refills,
            node.Channel("empty-partitions"),
            node.Controller
        );
        elector.Start();
    }

    public override Task StopAsync(bool clean) => Task.WhenAll(backup.Backup.StopAsync(clean), elector?.StopAsync() ?? Task.CompletedTask);
}
