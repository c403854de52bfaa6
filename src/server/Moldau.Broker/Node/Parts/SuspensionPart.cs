using Moldau.Broker.Replication;

namespace Moldau.Broker.Node.Parts;

/// <summary>Suspends the replicas in log directories that cannot store records, and damaged leaders.</summary>
internal sealed class SuspensionPart(NodeContext node, StoragePart storage, PartitionsPart partitions, ReplicationPart replication)
    : NodePart
{
    private readonly OtherReplicas peers = new(replication.ConnectTo, node.Scheduler);
    private ReplicaSuspension? suspension;

    public override Task StartAsync(CancellationToken cancellation)
    {
        suspension = new ReplicaSuspension(
            storage.Store,
            storage.Partitions,
            partitions.Assignments,
            node.Metadata,
            peers,
            node.Options.NodeId,
            node.Scheduler,
            node.Logger
        );
        storage.Events.DirectoryRoomChanged += suspension.Check;
        return Task.CompletedTask;
    }

    /// <inheritdoc cref="ReplicaSuspension.Check"/>
    public void Check() => suspension!.Check();

    // The volume may have been full before.
    public override void AllStarted() => Check();

    public override async Task StopAsync(bool clean)
    {
        // A request to a broker that does not answer ends with its connection.
        Task ended = suspension?.StopAsync() ?? Task.CompletedTask;
        await peers.CloseAsync();
        await ended;
    }
}
