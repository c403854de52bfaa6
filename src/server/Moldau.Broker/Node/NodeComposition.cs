using Moldau.Broker.Configuration;
using Moldau.Broker.Node.Monitoring;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Replication;
using Moldau.Metadata.Configuration;
using Moldau.Storage;

namespace Moldau.Broker.Node;

/// <summary>
/// The composition root: creates the parts of a node in the order in which they start. A new part needs a class and a line here.
/// </summary>
internal static class NodeComposition
{
    /// <summary>Creates the parts of a node with the given roles.</summary>
    public static IReadOnlyList<NodePart> Create(NodeContext node, NodeRoles roles, IProgress<RecoveryProgress>? progress)
    {
        List<NodePart> parts = [];
        T Add<T>(T part)
            where T : NodePart
        {
            parts.Add(part);
            return part;
        }

        var life = new LifeSigns();
        MonitoringPart monitoring = Add(new MonitoringPart(node, roles, life, parts));
        if (roles.IsBroker)
            Add(new StorePart(node));
        StoragePart storage = Add(new StoragePart(node, progress));
        IntegrityPart integrity = Add(new IntegrityPart(node, storage));
        QuorumPart quorum = Add(new QuorumPart(node, storage, roles));
        ControllerPart? controller = roles.IsController ? Add(new ControllerPart(node, roles, storage, quorum)) : null;
        ListenersPart? listeners = null;
        CoordinatorsPart? coordinators = null;
        Add(new ControllerChannelPart(node, quorum, controller, () => listeners!.Table));
        if (roles.IsBroker)
            Add(new PeersPart(node, storage));
        ReplicationPart? replication = roles.IsBroker ? new ReplicationPart(node, storage) : null;
        PartitionsPart? partitions = replication is null
            ? null
            : Add(new PartitionsPart(node, storage, quorum, replication.Throttles.Leader, () => coordinators!));
        SuspensionPart? suspension = replication is null ? null : Add(new SuspensionPart(node, storage, partitions!, Add(replication)));

        TieringPart? tiering = null;
        BackupPart? backup = null;
        if (node.Store is { } store)
        {
            Add(new RemoteMetadataPart(node, () => parts.OfType<TopicsPart>().Single()));
            tiering = Add(new TieringPart(node, store, storage, replication!));
            replication!.TierStarts = new TierStarts((topicId, partition) => tiering.Tier.Find(topicId, partition), replication.Cuts);
            if (BackupOptions.From(node.Options.Values) is { } backupOptions)
                backup = Add(new BackupPart(node, backupOptions, storage, tiering));
        }

        if (replication is not null)
            Add(new RepairPart(node, storage, replication, suspension!, tiering));
        Add(new AuthorizationPart(node, quorum));
        DelayMeter? delays =
            roles.IsBroker && node.Options.Values.Get(MoldauKeys.DemotionEnable) ? Add(new DelayMeter(node, storage)) : null;
        var outlook = new NodeOutlook(node, storage, parts);
        var reporter = new NodeReporter(node, storage, monitoring.Metrics, integrity, outlook, tiering, backup, delays);
        UsageSurvey? usage = roles.IsBroker
            ? new UsageSurvey(node, storage, reporter, Add(new ActivityPart(node, storage)), tiering)
            : null;
        TopicsPart topics = Add(new TopicsPart(node, storage, quorum, reporter, monitoring.Problems, usage, integrity, backup));
        Add(new QuotasPart(node));
        if (roles.IsBroker)
            Add(new TelemetryPart(node));
        Add(new LoginsPart(node, controller));
        // The listeners and the publisher read the list when it is complete.
        // The groups start after the listeners, so that they stop first: a JoinGroup request that waits for other members would keep its
        // connection open.
        listeners = Add(new ListenersPart(node, storage, quorum, reporter, parts));
        if (roles.IsBroker)
        {
            coordinators = Add(new CoordinatorsPart(node, storage, topics));
            Add(new SharingPart(node, storage, coordinators));
        }

        Add(new PublisherPart(node, quorum, partitions, backup, parts));
        Add(new RegistrationPart(node, roles, storage, quorum, listeners, partitions, replication, backup, delays));
        if (tiering is not null)
            Add(new StoreClaimPart(node, storage, tiering));
        if (backup is not null)
            Add(new BackupRoundsPart(node, storage, backup, coordinators!));
        Add(new AuditPart(node));
        Add(life);
        return parts;
    }
}
