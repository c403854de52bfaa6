using System.Globalization;
using Moldau.Broker;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Partitions;
using Moldau.Broker.Quorum;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Clusters;

/// <summary>
/// Looks into the nodes while they run, and holds what one of them believes against what any other has believed before: one leader for each
/// epoch, leaders that have everything committed, and a high watermark that never goes back.
/// </summary>
internal sealed class ClusterWatch(SimulatedWorld world, SimulatedCluster cluster)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    private EpochLedger? quorum;
    private readonly SortedDictionary<(Uuid Topic, int Partition), EpochLedger> partitions = [];

    /// <summary>Gets the topic whose leaders may be elected without having everything; null if there is none.</summary>
    public string? UncleanTopic { get; init; }

    /// <summary>Gets whether files are damaged, so that a voter may discard its log.</summary>
    public bool DamagesFiles { get; init; }

    /// <summary>Looks for good.</summary>
    public async Task RunAsync()
    {
        while (true)
        {
            foreach (SimulatedNode node in cluster.Nodes)
            {
                if (node.Running is { } running)
                    Look(node, running);
            }

            await world.Driver.Scheduler.Delay(Interval);
        }
    }

    private void Look(SimulatedNode node, BrokerNode running)
    {
        int id = int.Parse(node.Properties["node.id"], CultureInfo.InvariantCulture);
        if (running.Part<QuorumPart>().Raft is { Status: { Epoch: > 0 } status } raft)
        {
            quorum ??= new EpochLedger("the metadata quorum", DamagesFiles);
            // The status is that of the last step, and the current one may have discarded a damaged log.
            bool leads = status.LeaderId == id && !(DamagesFiles && raft.LogEndOffset < status.HighWatermark);
            quorum.Seen(new(id, node.Boots, status.LeaderId, status.Epoch, status.HighWatermark, leads ? raft.LogEndOffset : null));
        }

        if (!node.IsServing)
            return;
        if (node.IsBroker)
            SessionAuditor.CheckFetchers(node.Host.Name, running);
        foreach (HostedPartition partition in running.Part<StoragePart>().Partitions.All)
        {
            (BrokerId leader, LeaderEpoch epoch) = partition.Leadership;
            if (epoch == LeaderEpoch.None || partition.Name.Topic == UncleanTopic)
                continue;
            if (!partitions.TryGetValue((partition.TopicId, partition.Name.Partition), out EpochLedger? ledger))
                partitions.Add(
                    (partition.TopicId, partition.Name.Partition),
                    ledger = new EpochLedger(partition.Name.ToString(), partition.Config.Compact)
                );
            long end = partition.Log.LogEndOffset.Value;
            ledger.Seen(new(id, node.Boots, leader.Value, epoch.Value, partition.HighWatermark, leader.Value == id ? end : null));
        }
    }
}
