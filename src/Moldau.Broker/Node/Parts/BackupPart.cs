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
        };
        int nodeId = node.Options.NodeId;
        IReadOnlyList<string> origins = node.Options.Values.Get(BackupConfigKeys.Origins) ?? [];
        var metadata = new MetadataSaver(Services, new TopicSettings(node.DynamicConfig), storage.Identity.ClusterId, origins);
        Backup = new NodeBackup(
            Services,
            new RoundWriter(Services, metadata, storage.Partitions, nodeId, node.IncarnationId),
            metadata,
            node.Session,
            nodeId
        );
        Returns = new TopicReturn(Services, Backup, node.Metadata);
        partitions.Changes.Refill = refill = new TopicRefill(Services, () => Backup.State);
        partitions.Changes.TopicDeleting = Backup.Deleting;
        node.RepairSources.Add(new BackupRepairSource(Services, tiering.Services.Reads, () => Backup.State));
        tiering.Services.KeepsDeleted = Backup.Keeps;
        return Task.CompletedTask;
    }

    public override Task StopAsync(bool clean) => refill?.StopAsync() ?? Task.CompletedTask;
}

/// <summary>
/// Runs the rounds of the backup. It starts after the registration, and so stops while the node still leads its partitions.
/// </summary>
internal sealed class BackupRoundsPart(NodeContext node, BackupPart backup) : NodePart
{
    public override Task StartAsync(CancellationToken cancellation)
    {
        BackupOptions options = backup.Services.Options;
        node.Logger.BackupStarted(node.Options.NodeId, node.Store!.Address, options.AgeMs);
        if (options.Secret is null)
            node.Logger.BackupWithoutSecrets(BackupConfigKeys.Secret.Name);
        backup.Backup.Start();
        return Task.CompletedTask;
    }

    public override Task StopAsync(bool clean) => backup.Backup.StopAsync(clean);
}
