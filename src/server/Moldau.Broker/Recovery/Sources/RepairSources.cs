using Moldau.Broker.Partitions;
using Moldau.Broker.Publishing;
using Moldau.Broker.Replication;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Recovery.Sources;

/// <summary>Provides the sources for one loop of repairs, and owns its connections to other brokers. Thread-safe.</summary>
/// <param name="nodeId">This node.</param>
/// <param name="metadata">Names the replicas.</param>
/// <param name="connect">Creates a connection to another broker.</param>
/// <param name="stores">The sources in object storage, which the parts of the node add as they start.</param>
internal sealed class RepairSources(
    int nodeId,
    MetadataCache metadata,
    Func<BrokerId, LeaderConnection> connect,
    IReadOnlyList<IRepairSource> stores,
    IScheduler scheduler
)
{
    private readonly Lock gate = new();
    private readonly SortedDictionary<int, ReplicaRepairSource> brokers = [];
    private bool isStopping;

    /// <summary>Returns the places that may have a copy of a replica, the best one first.</summary>
    public RangeSource[] Of(HostedPartition partition)
    {
        // The image is published after the partitions of a change have been opened.
        if (RegistrationOf(partition) is not { } known)
            throw new Storage.LogUnavailableException(partition.Name);
        IEnumerable<int> others = known.Replicas.Where(id => id != nodeId).OrderBy(id => (id != known.Leader, !known.Isr.Contains(id)));
        return [.. others.Select(SourceOn).Concat(stores).Select(source => new RangeSource(source, partition))];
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
        metadata.Image.Topics.Partition(partition.TopicId, partition.Name.Partition);

    private ReplicaRepairSource SourceOn(int id)
    {
        lock (gate)
        {
            if (isStopping)
                throw new OperationCanceledException();
            if (!brokers.TryGetValue(id, out ReplicaRepairSource? broker))
                brokers[id] = broker = new ReplicaRepairSource(
                    connect(new BrokerId(id)),
                    partition => RegistrationOf(partition)?.Isr.Contains(id) == true,
                    scheduler
                );
            return broker;
        }
    }
}
