using Moldau.Broker.Node.Integrity;
using Moldau.Broker.Repair;
using Moldau.Broker.Tiering.Repairs;

namespace Moldau.Broker.Node.Parts;

/// <summary>Repairs damaged replicas and remote segments from the other brokers, and from the sources that earlier parts have added.</summary>
internal sealed class RepairPart(
    NodeContext node,
    StoragePart storage,
    ReplicationPart replication,
    SuspensionPart suspension,
    TieringPart? tiering
) : NodePart
{
    // A source is used by one caller at a time, so each loop has its own.
    private readonly RepairSources forReplicas = new(node, replication),
        forTier = new(node, replication);
    private ReplicaRepair? repair;

    /// <summary>Gets the repairs of replicas. Set by the start.</summary>
    public ReplicaRepair Repair => repair!;

    /// <summary>Gets the repairs of remote segments; null without a store. Set by the start.</summary>
    public TierRepair? TierRepair { get; private set; }

    public override Task StartAsync(CancellationToken cancellation)
    {
        repair = new ReplicaRepair(
            storage.Store,
            storage.Partitions,
            new RepairServices(forReplicas.Of, suspension.Check, node.Damage, node.Scheduler)
        );
        storage.LogDamaged += repair.Wake;
        TierRepair = tiering?.Services.Repair;
        TierRepair?.SourcesOf = forTier.Of;
        return Task.CompletedTask;
    }

    // The other replicas are known once the metadata has been published.
    public override void AllStarted() => Repair.Start();

    public override async Task StopAsync(bool clean)
    {
        if (repair is null)
            return;
        storage.LogDamaged -= repair.Wake;
        Task ended = repair.StopAsync(),
            tierEnded = TierRepair?.StopAsync() ?? Task.CompletedTask;
        await forReplicas.CloseAsync();
        await forTier.CloseAsync();
        await ended;
        await tierEnded;
        repair.Dispose();
    }
}
