using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Tests;

/// <summary>Represents the metadata of a cluster at one time.</summary>
internal sealed class FixedCluster(params FixedTopic[] topics) : IClusterView
{
    /// <summary>Gets the level of all features. Coordinators read only <c>transaction.version</c>.</summary>
    public short TransactionVersion { get; init; }

    public IEnumerable<string> TopicNames => topics.Select(topic => topic.Name).Order(StringComparer.Ordinal);

    public ITopicView? Find(string name) => topics.FirstOrDefault(topic => topic.Name == name);

    public ITopicView? Find(Uuid id) => topics.FirstOrDefault(topic => topic.Id == id);

    public short FeatureLevel(string feature) => TransactionVersion;
}

/// <summary>Represents a topic whose partitions all have the same racks, unless given one by one. Broker 1 leads them.</summary>
internal sealed record FixedTopic(string Name, Uuid Id, int PartitionCount, params string[][] Racks) : ITopicView
{
    public bool HasLeaders { get; init; } = true;

    public BrokerId LeaderOf(int partition) => HasLeaders && partition < PartitionCount ? new BrokerId(1) : BrokerId.None;

    public IReadOnlyList<string> RacksOf(int partition) => Racks.Length == 0 ? [] : Racks[partition % Racks.Length];
}
