using Moldau.Broker;
using Moldau.Broker.Node;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Partitions;
using Moldau.Broker.Quorum.Formatting;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Mirrors;

/// <summary>Represents one of the two clusters, and looks into its running nodes.</summary>
internal sealed class Site(SimulatedCluster cluster)
{
    private readonly long[] operations = new long[cluster.Nodes.Count];

    public SimulatedCluster Cluster => cluster;

    public IReadOnlyList<SimulatedNode> Nodes => cluster.Nodes;

    /// <summary>Gets the newest metadata that a node has; null if none serves.</summary>
    public MetadataImage? Image =>
        Nodes
            .Where(IsUp)
            .Select(static node => node.Running!.Context.Metadata.Image)
            .MaxBy(static image => image.Provenance.LastContainedOffset);

    /// <summary>Gets the partitions of the scenario's topics, in order.</summary>
    public List<Partition> Partitions =>
        Image is not { } image
            ? []
            :
            [
                .. from name in MirrorSetup.AllTopics
                from number in image.Topics.Find(name)?.Partitions.Keys ?? []
                select new Partition(name, number),
            ];

    /// <summary>Returns the replicas of the scenario's topics that a node believes to lead.</summary>
    public static IEnumerable<HostedPartition> LedBy(SimulatedNode node) =>
        IsUp(node)
            ? node.Running!.Part<StoragePart>()
                .Partitions.All.Where(each => each.Name.Topic[0] != '_' && each.Leadership.Leader == node.Running.Options.NodeId)
            : [];

    /// <summary>Formats the nodes and keeps them running. The brokers of a single voter would not learn the cluster id.</summary>
    public async Task RunAsync(SimulatedProcess driver)
    {
        string id = new Uuid((long)driver.Random.Next() >>> 8, 1).ToString();
        foreach (SimulatedNode node in Nodes)
            await new StorageFormatter(node.Host.Disk, driver.Scheduler).FormatAsync(
                NodeIdentity.FormatOptionsOf(NodeOptions.Parse(node.Properties)) with
                {
                    ClusterId = id,
                }
            );
        await cluster.SuperviseAsync();
    }

    /// <summary>Returns the node that the newest metadata name as the leader; null if there is none.</summary>
    public SimulatedNode? LeaderOf(Partition partition) =>
        Image?.Topics.Find(partition.Topic)?.Partition(partition.Index) is { HasLeader: true } known ? Nodes[known.Leader - 1] : null;

    /// <summary>Returns the replica of that leader; null if it does not lead yet, or any more.</summary>
    public HostedPartition? Log(Partition partition)
    {
        if (LeaderOf(partition) is not { } leader)
            return null;
        TopicImage topic = Image!.Topics.Find(partition.Topic)!;
        return LedBy(leader)
            .FirstOrDefault(each =>
                each.TopicId == topic.Id
                && each.Name.Partition == partition.Index
                && each.Leadership.Epoch.Value == topic.Partition(partition.Index)!.LeaderEpoch
            );
    }

    /// <summary>Shows the leaders whose node has used its disk since the last call. Called after each step, it misses no append.</summary>
    public void ShowChanged(Action<HostedPartition> look)
    {
        for (int i = 0; i < operations.Length; i++)
        {
            SimulatedNode node = Nodes[i];
            if (operations[i] == node.Host.Disk.OperationCount)
                continue;
            foreach (HostedPartition each in LedBy(node))
                look(each);
            operations[i] = node.Host.Disk.OperationCount;
        }
    }

    private static bool IsUp(SimulatedNode node) => node.IsServing && node.Running is not null;
}
