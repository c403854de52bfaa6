using Moldau.Broker.Handlers;
using Moldau.Broker.Insight;
using Moldau.Broker.Publishing;
using Moldau.Broker.Recovery;
using Moldau.Broker.Recovery.Reports;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Broker.Node.Parts;

/// <summary>Tells the operator about damage and its repair, and carries out the operator's orders.</summary>
internal sealed class IntegrityPart : NodePart, IIntegrityOrders
{
    private readonly NodeContext node;
    private readonly StoragePart storage;
    private readonly JournalRecovery journals;
    private RepairPart? repairs;
    private BackupPart? backup;

    /// <summary>Subscribes to the ledger at once: opening the logs, which precedes the start of this part, finds damage too.</summary>
    public IntegrityPart(NodeContext node, StoragePart storage)
    {
        (this.node, this.storage) = (node, storage);
        History = new DamageHistory(node.Events, node.Scheduler.Time);
        node.Damage.Changed += History.Add;
        node.Damage.FileDamaged += History.Add;
        journals = new JournalRecovery(node.Options.NodeId, node.IncarnationId, node.Damage);
        node.Damage.FileDamaged += journals.Note;
    }

    /// <summary>Gets the damaged files, and what has happened to damage.</summary>
    public DamageHistory History { get; }

    /// <summary>Gets what reads the damage and the progress of the scrubber. Set by the start.</summary>
    public IntegrityReporter Reporter { get; private set; } = null!;

    public override IEnumerable<IMetadataObserver> MetadataObservers => [journals];

    public override Task StartAsync(CancellationToken cancellation)
    {
        Reporter = new IntegrityReporter(storage.Store, node.Damage, History, node.Scheduler.Time);
        journals.Begin(storage.Store);
        return Task.CompletedTask;
    }

    public override void HasStarted(NodePart part)
    {
        repairs ??= part as RepairPart;
        backup ??= part as BackupPart;
    }

    public void StartScrub(ScrubOrder order, Access caller, string? clientId)
    {
        node.Events.Add(
            EventCatalog
                .ScrubRequested.Of(storage.Identity.ClusterId)
                .With(EventField.Change, order.ForgetsFiles ? $"damaged files forgotten: {History.ForgetFiles()}" : null)
                .By(caller, clientId)
        );
        repairs?.TierRepair?.Recheck();
        storage.Store.Scrubber.StartPass(order.BytesPerSecond);
    }

    public async Task AcceptAsync(GapOrder order, Access caller, string? clientId)
    {
        node.Events.Add(
            EventCatalog
                .GapRequested.Of(order.Topic)
                .With(EventField.Partition, order.Partition)
                .With(EventField.FirstOffset, order.From)
                .With(EventField.LastOffset, order.To - 1)
                .With(
                    EventField.Reason,
                    order.IsInBackup ? "the backup gives them up"
                        : order.IsForced ? "forced, although a copy may exist"
                        : null
                )
                .By(caller, clientId)
        );
        if (order.IsInBackup)
            backup?.Backup.GiveUp(order);
        // A node that is only a controller has no replicas.
        if (order.IsInBackup || repairs is null)
            return;
        var partition = new TopicPartition(order.Topic, order.Partition);
        var gap = new AcceptedGap(order.From, order.To, order.IsForced);
        await repairs.Repair.AcceptAsync(partition, gap);
        if (repairs.TierRepair is { } tier)
            await tier.AcceptAsync(partition, gap);
    }
}
