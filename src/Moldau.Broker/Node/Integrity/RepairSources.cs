using Moldau.Broker.Node.Parts;
using Moldau.Broker.Partitions;
using Moldau.Broker.Repair;
using Moldau.Broker.Replication;
using Moldau.Metadata.Image;
using Moldau.Protocol;

namespace Moldau.Broker.Node.Integrity;

/// <summary>Provides the sources for one loop of repairs, and owns its connections to other brokers. Thread-safe.</summary>
internal sealed class RepairSources(NodeContext node, ReplicationPart replication)
{
    private readonly Lock gate = new();
    private readonly SortedDictionary<int, ReplicaRepairSource> brokers = [];
    private bool isStopping;

    /// <summary>Returns the places that may have a copy of a replica, the best one first.</summary>
    public IEnumerable<IRepairSource> Of(HostedPartition partition)
    {
        // The image is published after the partitions of a change have been opened.
        if (RegistrationOf(partition) is not { } known)
            throw new Storage.LogUnavailableException(partition.Name);
        IEnumerable<int> others = known
            .Replicas.Where(id => id != node.Options.NodeId)
            .OrderBy(id => (id != known.Leader, !known.Isr.Contains(id)));
        return [.. others.Select(SourceOn), .. node.RepairSources];
    }

    /// <summary>Closes the connections, which ends requests to brokers that do not answer.</summary>
    public async Task CloseAsync()
    {
        lock (gate)
            isStopping = true;
        foreach (ReplicaRepairSource broker in brokers.Values)
            await broker.CloseAsync();
    }

    private PartitionRegistration? RegistrationOf(HostedPartition partition) =>
        node.Metadata.Image.Topics.Partition(partition.TopicId, partition.Name.Partition);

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
