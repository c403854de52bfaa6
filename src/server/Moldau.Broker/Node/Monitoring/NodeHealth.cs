using Moldau.Broker.Publishing;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Storage;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>
/// Decides whether a node is ready: it serves clients, has once caught up with the leaders of its partitions, and its log directories are
/// usable. A follower that falls behind later does not make the node unready, because clients would lose the partitions that it leads.
/// Observes the metadata, so that it also notices while nobody asks. Thread-safe.
/// </summary>
/// <param name="node">The node.</param>
/// <param name="isBroker">Whether the node is a broker.</param>
/// <param name="state">Returns how far the node is.</param>
/// <param name="directories">Returns the log directories. Called only while the node is running.</param>
internal sealed class NodeHealth(NodeContext node, bool isBroker, Func<NodeState> state, Func<IReadOnlyList<LogDirectory>> directories)
    : IMetadataObserver
{
    /// <summary>Maximum number of partitions that the reason of a node that is not ready names.</summary>
    private const int PartitionsNamedInHealth = 5;

    private readonly int nodeId = node.Options.NodeId;
    private volatile bool hasCaughtUp;
    private volatile bool hadDiskProblem;

    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        // Until the registration of this run, the metadata has the replicas that were in sync in the last one.
        if (hasCaughtUp || image.Cluster.Broker(nodeId) is not { Fenced: false } broker || broker.IncarnationId != node.IncarnationId)
            return;
        hasCaughtUp = !Behind(image).Any();
    }

    /// <summary>Returns why the node is not ready, one sentence for each reason; empty if it is ready.</summary>
    /// <param name="excludesDisks">
    /// Whether the question is only if clients should be sent here. A node with a full volume still serves consumers, and those who make
    /// room, although its replicas cannot catch up. Disks then count only if none can be read.
    /// </param>
    public IReadOnlyList<string> Problems(bool excludesDisks = false)
    {
        if (state() == NodeState.Starting)
            return ["the node is starting: it opens its logs and joins the cluster"];
        if (state() == NodeState.Stopping)
            return ["the node is stopping"];
        IReadOnlyList<LogDirectory> all = directories();
        string[] disks = [.. all.Select(ProblemOf).OfType<string>()];
        // Remembered, so that the nodes do not all drop out while they catch up after their volumes have grown.
        if (disks.Length > 0)
            hadDiskProblem = true;
        List<string> problems = [];
        if (isBroker)
            AddBrokerProblems(problems, awaitsReplicas: !hasCaughtUp && !(excludesDisks && hadDiskProblem));
        if (!excludesDisks || all.All(static directory => directory.IsOffline || directory.IsHanging))
            problems.AddRange(disks);
        return problems;
    }

    private static string? ProblemOf(LogDirectory directory) =>
        directory.IsOffline ? $"log directory {directory.Path} is offline: {directory.Failure?.Message}"
        : directory.IsHanging ? $"the disk of log directory {directory.Path} does not answer, and records are refused"
        : directory.IsFull ? $"the volume of log directory {directory.Path} is full, and records are refused"
        : null;

    private void AddBrokerProblems(List<string> problems, bool awaitsReplicas)
    {
        MetadataImage image = node.Metadata.Image;
        if (image.Cluster.Broker(nodeId) is not { } broker)
            problems.Add("the broker is not registered");
        else if (broker.Fenced)
            problems.Add("the broker is fenced: the controller does not get its heartbeats");
        // Without a controller, a broker stays ready while another one vouches for it.
        else if (node.Peers is { IsCutOff: true })
            problems.Add("the broker is cut off: it reaches no controller, and the other brokers may have replaced it");
        else if (broker.InControlledShutdown)
            problems.Add("the broker is shutting down");
        if (!awaitsReplicas)
            return;
        string[] behind = [.. Behind(image)];
        if (behind.Length > 0)
            problems.Add(
                (
                    behind.Length == 1
                        ? "1 partition has not caught up with its leader"
                        : $"{behind.Length} partitions have not caught up with their leaders"
                ) + $" since the start: {Name(behind)}"
            );
    }

    // New replicas of a reassignment are left out: a move may take hours, and nothing depends on them. Demoted ones may not join.
    private IEnumerable<string> Behind(MetadataImage image) =>
        from topic in image.Topics.All
        from partition in topic.Partitions
        let replica = partition.Value
        where
            replica.HasLeader
            && replica.Replicas.Contains(nodeId)
            && !replica.Isr.Contains(nodeId)
            && !replica.AddingReplicas.Contains(nodeId)
            && !node.Metadata.Demotions.Covers(replica, nodeId)
        select new TopicPartition(topic.Name, partition.Key).ToString();

    private static string Name(string[] partitions) =>
        string.Join(", ", partitions.Take(PartitionsNamedInHealth)) + (partitions.Length > PartitionsNamedInHealth ? ", …" : "");
}
