using Moldau.Broker.Node.Parts;
using Moldau.Broker.Partitions;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Tiers;

/// <summary>Looks into the running nodes: finds replicas, and checks where their logs begin.</summary>
internal sealed class TierWatch(SimulatedWorld world, SimulatedCluster cluster, IReadOnlyDictionary<Partition, TieredLedger> logs)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    /// <summary>Gets the latest time that the clock of any machine has shown.</summary>
    public DateTimeOffset Latest { get; private set; }

    /// <summary>Looks for good.</summary>
    public async Task RunAsync(IReadOnlyList<SimulatedHost> clients)
    {
        while (true)
        {
            foreach (SimulatedHost host in cluster.Nodes.Select(static node => node.Host).Concat(clients))
                Latest = host.Now > Latest ? host.Now : Latest;
            foreach ((Partition partition, TieredLedger log) in logs)
            {
                // The ledger is asked until the next look.
                log.LatestMs = (Latest + Interval).ToUnixTimeMilliseconds();
                foreach ((SimulatedNode node, HostedPartition replica) in ReplicasOf(partition))
                    log.StartSeen(node.Host.Name, replica.LogStartOffset);
                log.Start = LeaderOf(partition)?.Replica.LogStartOffset ?? log.Start;
            }

            await world.Driver.Scheduler.Delay(Interval);
        }
    }

    /// <summary>Returns the replicas on the nodes that serve.</summary>
    public IEnumerable<(SimulatedNode Node, HostedPartition Replica)> ReplicasOf(Partition partition)
    {
        foreach (SimulatedNode node in cluster.Brokers)
        {
            if (
                node is { IsServing: true, Running: { } running }
                && running.Part<StoragePart>().Partitions.TryGet(partition.Topic, partition.Index, out HostedPartition? replica)
            )
                yield return (node, replica);
        }
    }

    /// <summary>Returns the replica that leads in the latest epoch; null if none leads.</summary>
    public (SimulatedNode Node, HostedPartition Replica)? LeaderOf(Partition partition) =>
        ReplicasOf(partition)
            .Where(static each => each.Replica.Leadership.Leader == each.Node.Running!.Context.Options.NodeId)
            .OrderByDescending(static each => each.Replica.Leadership.Epoch.Value)
            .Cast<(SimulatedNode, HostedPartition)?>()
            .FirstOrDefault();

    /// <summary>Waits for a condition. Returns false if it has not come true in time.</summary>
    public async Task<bool> UntilAsync(Func<bool> condition, TimeSpan limit)
    {
        for (long end = world.NowTicks + limit.Ticks; !condition(); await world.Driver.Scheduler.Delay(Interval))
        {
            if (world.NowTicks > end)
                return false;
        }

        return true;
    }
}
