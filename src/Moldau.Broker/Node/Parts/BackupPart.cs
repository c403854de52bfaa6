using Moldau.Broker.Backups;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Configuration;
using Moldau.Broker.Publishing;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Node.Parts;

/// <summary>Keeps a backup in the store of a broker, and restores deleted topics from it. The properties are set by the start.</summary>
internal sealed class BackupPart(
    NodeContext node,
    BackupOptions options,
    StoragePart storage,
    PartitionsPart partitions,
    TieringPart tiering
) : NodePart
{
    private TopicRefill? refill;

    public BackupServices Services { get; private set; } = null!;

    public NodeBackup Backup { get; private set; } = null!;

    public HistoryGuard History { get; private set; } = null!;

    public TopicReturn Returns { get; private set; } = null!;

    public override IEnumerable<IMetadataObserver> MetadataObservers => [Backup];

    public override Task StartAsync(CancellationToken cancellation)
    {
        Services = new BackupServices(options, node.Store!, node.Scheduler, node.Logger)
        {
            Objects = tiering.Services.Objects,
            Memory = node.Memory.Backup,
            Claim = tiering.Services.Claim,
            TierOf = hosted => tiering.Tier.Find(hosted.TopicId, hosted.Name.Partition)?.View,
            NeedsOrigin = hosted =>
                tiering.Services.StoreWithOrigins is not null
                && hosted.Log.Config.IsTiered
                && tiering.Tier.Find(hosted.TopicId, hosted.Name.Partition)?.Origin?.IsDone != true,
        };
        int nodeId = node.Options.NodeId;
        IReadOnlyList<string> origins = node.Options.Values.Get(BackupConfigKeys.Origins) ?? [];
        History = new HistoryGuard(Services, node.Files, node.Options.MetadataLogDir, storage.Identity.MetadataDirectoryId);
        var metadata = new MetadataSaver(Services, new TopicSettings(node.DynamicConfig), storage.Identity.ClusterId, origins)
        {
            History = History,
        };
        Backup = new NodeBackup(
            Services,
            new RoundWriter(Services, metadata, storage.Partitions, nodeId, node.IncarnationId)
            {
                Protections = NodeProtections.Of(node.Options),
                Leadership = node.Leadership,
            },
            metadata,
            node.Session,
            nodeId
        );
        Returns = new TopicReturn(Services, Backup, node.Metadata);
        partitions.Changes.Refill = refill = new TopicRefill(Services, () => Backup.State);
        partitions.Changes.TopicDeleting = Backup.Deleting;
        node.RepairSources.Add(new BackupRepairSource(Services, tiering.Services.Reads, () => Backup.State));
        tiering.Services.KeepsDeleted = Backup.Keeps;
        tiering.Services.KeepsSegments = Backup.Holds;
        return Task.CompletedTask;
    }

    public override Task StopAsync(bool clean) => refill?.StopAsync() ?? Task.CompletedTask;
}

/// <summary>
/// Runs the rounds of the backup, or ends the start of an empty cluster that would replace it. It starts after the registration, and so
/// stops while the node still leads its partitions.
/// </summary>
internal sealed class BackupRoundsPart(NodeContext node, StoragePart storage, BackupPart backup) : NodePart
{
    public override async Task StartAsync(CancellationToken cancellation)
    {
        if (await backup.History.StartAsync(storage.Identity.ClusterId, node.Metadata, cancellation) is { } objection)
            throw new NodeStartException(objection);
        BackupOptions options = backup.Services.Options;
        node.Logger.BackupStarted(node.Options.NodeId, node.Store!.Address, options.AgeMs);
        if (options.Secret is null)
            node.Logger.BackupWithoutSecrets(BackupConfigKeys.Secret.Name);
        backup.Backup.Start();
    }

    public override Task StopAsync(bool clean) => backup.Backup.StopAsync(clean);
}
