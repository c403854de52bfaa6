using Moldau.Broker.Node.Parts;
using Moldau.Simulation.Tests.Clusters;

namespace Moldau.Simulation.Tests.Faults;

/// <summary>Checks the promise that a cluster serves without an operator soon after a tolerated fault has ended.</summary>
internal static class Availability
{
    /// <summary>The simulated time after the end of a fault.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    /// <summary>Returns why the cluster does not take <c>acks=all</c> writes to all partitions; null if it does.</summary>
    public static string? FindOutage(SimulatedCluster cluster)
    {
        if (cluster.Nodes.FirstOrDefault(static node => node.Running is null || !node.IsServing) is { } down)
            return $"{down.Host.Name} does not serve";
        IEnumerable<string> outages =
            from topic in cluster.Nodes[0].Running!.Context.Metadata.Image.Topics.All
            from each in topic.Partitions
            let broker = each.Value.HasLeader ? cluster.Nodes[each.Value.Leader - 1].Running : null
            let leader = broker?.Part<StoragePart>().Partitions.Of(new(topic.Name, each.Key))
            where leader?.Leading is null || each.Value.Isr.Length < Math.Min(leader.Replicas.MinInSyncReplicas, each.Value.Replicas.Length)
            select $"{topic.Name}-{each.Key} takes no writes: leader {each.Value.Leader}, in sync {string.Join(',', each.Value.Isr)}";
        return outages.FirstOrDefault();
    }
}
