using Moldau.Coordinators.Runtime;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;
using Moldau.Protocol;

namespace Moldau.Broker.Coordination.Runtime;

/// <summary>Shows an image of the metadata to the shards of coordinators.</summary>
internal sealed class PublishedCluster(MetadataImage image) : IClusterView
{
    /// <summary>A cluster without topics.</summary>
    public static readonly PublishedCluster Empty = new(MetadataImage.Empty);

    public IEnumerable<string> TopicNames => image.Topics.Ids.Keys;

    public ITopicView? Find(string name) => image.Topics.Find(name) is { } topic ? new PublishedTopic(topic, image.Cluster) : null;

    public ITopicView? Find(Uuid id) => image.Topics.Find(id) is { } topic ? new PublishedTopic(topic, image.Cluster) : null;

    public short FeatureLevel(string feature) =>
        feature == MetadataVersion.FeatureName ? image.Features.MetadataVersion?.Level ?? 0 : image.Features.Level(feature);

    /// <summary>Returns what of a change may concern shards.</summary>
    public static ClusterChange ChangeOf(MetadataDelta delta, MetadataImage after)
    {
        TopicsDelta topics = delta.Topics();
        IEnumerable<PartitionChange> visible = topics.Partitions.Where(static change => change.After is not null && IsVisible(change));
        return new ClusterChange(
            [.. topics.Deleted.Select(static topic => (topic.Name, topic.Id))],
            new SortedSet<string>(visible.Select(static change => change.Topic), StringComparer.Ordinal),
            !ReferenceEquals(delta.Image.Acls, after.Acls),
            !ReferenceEquals(delta.Image.Features, after.Features)
        );
    }

    // Most changes of partitions are those of an ISR, which no coordinator needs.
    private static bool IsVisible(PartitionChange change) =>
        change.Before is not { } before
        || before.Leader != change.After!.Leader
        || !before.Replicas.AsSpan().SequenceEqual(change.After.Replicas.AsSpan());

    private sealed class PublishedTopic(TopicImage topic, ClusterImage cluster) : ITopicView
    {
        public string Name => topic.Name;

        public Uuid Id => topic.Id;

        public int PartitionCount => topic.Partitions.Count;

        public BrokerId LeaderOf(int partition) => new(topic.Partition(partition)?.Leader ?? BrokerId.None);

        public IReadOnlyList<string> RacksOf(int partition)
        {
            if (topic.Partition(partition) is not { } registration)
                return [];
            return [.. registration.Replicas.Select(broker => cluster.Broker(broker)?.Rack).OfType<string>()];
        }
    }
}
