using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Tests;

/// <summary>Represents a cluster with topics that a test creates and deletes. Its first topic has the id 1.</summary>
internal sealed class TestCluster : IShardContext
{
    private FixedTopic[] topics = [];
    private int lastId;

    public int Partition => 0;

    public int LeaderEpoch => 0;

    public short TransactionVersion { get; set; }

    public IClusterView Cluster => new FixedCluster(topics) { TransactionVersion = TransactionVersion };

    /// <summary>Creates a topic, or changes its number of partitions.</summary>
    public ClusterChange SetTopic(string name, int partitions, params string[] racks) =>
        SetTopic(new FixedTopic(name, Cluster.Find(name)?.Id ?? new Uuid(0, ++lastId), partitions, [racks]));

    /// <summary>Adds a topic, or replaces the one with its id.</summary>
    public ClusterChange SetTopic(FixedTopic topic)
    {
        topics = [.. Without(topic.Id), topic];
        return new ClusterChange([], [topic.Name], false, false);
    }

    public ClusterChange DeleteTopic(string name) => DeleteTopic(name, Cluster.Find(name)!.Id);

    public ClusterChange DeleteTopic(string name, Uuid id)
    {
        topics = [.. Without(id)];
        return new ClusterChange([(name, id)], [], false, false);
    }

    /// <summary>Gives all existing partitions a leader, or none.</summary>
    public void SetLeaders(bool hasLeaders) => topics = [.. topics.Select(topic => topic with { HasLeaders = hasLeaders })];

    private IEnumerable<FixedTopic> Without(Uuid id) => topics.Where(topic => topic.Id != id);
}
