using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Clients;

namespace Moldau.Simulation.Tests.Clusters;

/// <summary>
/// An operator who elects leaders for partitions whose last leader came back with an empty disk after all others had crashed, too. The
/// controller cannot know whether those have lost records, and waits for an unclean election. Here it loses nothing: a disk is replaced
/// only while all replicas are in sync, and each of them has flushed what was acknowledged. The ledgers prove it.
/// </summary>
internal sealed class LostLeaders(SimulatedWorld world, SimulatedCluster cluster)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Looks for good.</summary>
    public async Task RunAsync()
    {
        while (true)
        {
            if (Find() is { Count: > 0 } lost)
                await ElectAsync(lost);
            await world.Driver.Scheduler.Delay(Interval);
        }
    }

    private List<TopicPartition> Find()
    {
        if (cluster.Nodes.Any(static node => node.Running is null || !node.IsServing))
            return [];
        MetadataImage image = cluster.Nodes[0].Running!.Context.Metadata.Image;
        return
        [
            .. from topic in image.Topics.All
            from partition in topic.Partitions
            where IsLost(image, partition.Value)
            select new TopicPartition(topic.Name, partition.Key),
        ];
    }

    // Several last known replicas: the others, in place of the leader that is empty. Any other partition without a leader must get one by
    // itself.
    private static bool IsLost(MetadataImage image, PartitionRegistration partition) =>
        !partition.HasLeader
        && partition.Isr.IsEmpty
        && partition.Elr.IsEmpty
        && partition.LastKnownElr.Length > 1
        && partition.LastKnownElr.All(image.Cluster.IsActive);

    private async Task ElectAsync(List<TopicPartition> partitions)
    {
        world.Driver.Note($"elects any leader for {string.Join(", ", partitions)}");
        await using KafkaClient client = ManagedClient.On(world.Driver, cluster.Servers);
        await ManagedClient.AskAsync(world.Driver, () => client.Admin.Replicas.ElectLeadersAsync(ElectionType.Unclean, partitions));
    }
}
