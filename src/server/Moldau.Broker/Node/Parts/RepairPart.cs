using Moldau.Broker.Recovery.Remote;
using Moldau.Broker.Recovery.Replicas;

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
    private ReplicaRepair? repair;

    /// <summary>Gets the repairs of replicas. Set by the start.</summary>
    public ReplicaRepair Repair => repair!;

    /// <summary>Gets the repairs of remote segments; null without a store.</summary>
    public TierRepair? TierRepair => tiering?.Repair;

    public override Task StartAsync(CancellationToken cancellation)
    {
        repair = new ReplicaRepair(
            storage.Store,
            storage.Partitions,
            new RepairServices(replication.NewRepairSources(), suspension.Check, node.Damage, node.Scheduler)
        );
        return Task.CompletedTask;
    }

    // The other replicas are known once the metadata has been published.
    public override void AllStarted()
    {
        storage.Events.LogDamaged += Repair.Wake;
        Repair.Wake();
    }

    public override async Task StopAsync(bool clean)
    {
        if (repair is null)
            return;
        storage.Events.LogDamaged -= repair.Wake;
        await Task.WhenAll(repair.StopAsync(), TierRepair?.StopAsync() ?? Task.CompletedTask);
    }
}
