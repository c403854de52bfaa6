using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Tests;

/// <summary>Represents a cluster with topics that a test creates and deletes. Its first topic has the id 1.</summary>
internal sealed class TestCluster : IShardContext
{
    private FixedTopic[] topics = [];
    private FixedCluster view = new();
    private int lastId;

    public int Partition => 0;

    public int LeaderEpoch => 0;

    public short TransactionVersion
    {
        get => view.TransactionVersion;
        set => view = new FixedCluster(topics) { TransactionVersion = value };
    }

    /// <summary>Gets the metadata. The instance is the same until a change, because shards cache what they derive from it.</summary>
    public IClusterView Cluster => view;

    /// <summary>Creates a topic, or changes its number of partitions.</summary>
    public ClusterChange SetTopic(string name, int partitions, params string[] racks) =>
        SetTopic(new FixedTopic(name, Cluster.Find(name)?.Id ?? new Uuid(0, ++lastId), partitions, [racks]));

    /// <summary>Adds a topic, or replaces the one with its id.</summary>
    public ClusterChange SetTopic(FixedTopic topic)
    {
        Publish([.. Without(topic.Id), topic]);
        return new ClusterChange([], [topic.Name], false, false);
    }

    public ClusterChange DeleteTopic(string name) => DeleteTopic(name, Cluster.Find(name)!.Id);

    public ClusterChange DeleteTopic(string name, Uuid id)
    {
        Publish([.. Without(id)]);
        return new ClusterChange([(name, id)], [], false, false);
    }

    /// <summary>Gives all existing partitions a leader, or none.</summary>
    public void SetLeaders(bool hasLeaders) => Publish([.. topics.Select(topic => topic with { HasLeaders = hasLeaders })]);

    private void Publish(FixedTopic[] changed)
    {
        topics = changed;
        view = new FixedCluster(topics) { TransactionVersion = TransactionVersion };
    }

    private IEnumerable<FixedTopic> Without(Uuid id) => topics.Where(topic => topic.Id != id);
}
