using Moldau.Broker.Partitions;
using Moldau.Broker.Repair;
using Moldau.Broker.Replication;
using Moldau.Metadata.Image;
using Moldau.Protocol;

namespace Moldau.Broker.Node.Parts;

/// <summary>Repairs damaged replicas from the other brokers, and from the sources that earlier parts have added.</summary>
internal sealed class RepairPart(NodeContext node, StoragePart storage, ReplicationPart replication, SuspensionPart suspension) : NodePart
{
    private readonly Lock gate = new();
    private readonly SortedDictionary<int, ReplicaRepairSource> brokers = [];
    private ReplicaRepair? repair;
    private bool isStopping;

    /// <summary>Gets the repairs. Set by the start.</summary>
    public ReplicaRepair Repair => repair!;

    public override Task StartAsync(CancellationToken cancellation)
    {
        repair = new ReplicaRepair(
            storage.Store,
            storage.Partitions,
            new RepairServices(SourcesOf, suspension.Check, node.Damage, node.Scheduler)
        );
        storage.LogDamaged += repair.Wake;
        return Task.CompletedTask;
    }

    // The other replicas are known once the metadata has been published.
    public override void AllStarted() => Repair.Start();

    public override async Task StopAsync(bool clean)
    {
        if (repair is null)
            return;
        storage.LogDamaged -= repair.Wake;
        Task ended = repair.StopAsync();
        lock (gate)
            isStopping = true;
        // A request to a broker that does not answer ends with its connection.
        foreach (ReplicaRepairSource broker in brokers.Values)
            await broker.CloseAsync();
        await ended;
        repair.Dispose();
    }

    private PartitionRegistration? RegistrationOf(HostedPartition partition) =>
        node.Metadata.Image.Topics.Partition(partition.TopicId, partition.Name.Partition);

    private IEnumerable<IRepairSource> SourcesOf(HostedPartition partition)
    {
        // The image is published after the partitions of a change have been opened.
        if (RegistrationOf(partition) is not { } known)
            throw new Storage.LogUnavailableException(partition.Name);
        IEnumerable<int> others = known
            .Replicas.Where(id => id != node.Options.NodeId)
            .OrderBy(id => (id != known.Leader, !known.Isr.Contains(id)));
        return [.. others.Select(SourceOn), .. node.RepairSources];
    }

    private ReplicaRepairSource SourceOn(int id)
    {
        lock (gate)
        {
            if (isStopping)
                throw new OperationCanceledException();
            if (!brokers.TryGetValue(id, out ReplicaRepairSource? broker))
                brokers[id] = broker = new ReplicaRepairSource(
                    replication.ConnectTo(new BrokerId(id)),
                    partition => RegistrationOf(partition)?.Isr.Contains(id) == true,
                    node.Scheduler
                );
            return broker;
        }
    }
}
