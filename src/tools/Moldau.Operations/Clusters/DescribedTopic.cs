using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Protocol;

namespace Moldau.Operations.Clusters;

/// <summary>Looks up topics and their configs, and lists their partitions.</summary>
internal static class DescribedTopic
{
    private const int TopicsPerRequest = 500;

    /// <summary>Returns the metadata of a topic.</summary>
    /// <exception cref="KafkaException">It does not exist, or the user may not describe it.</exception>
    public static async Task<TopicMetadata> FindAsync(IClusterAccess cluster, string name)
    {
        TopicMetadata topic = (await cluster.Admin.Topics.DescribeAsync([name], cluster.Cancellation))[0];
        return topic.Error == ErrorCode.None ? topic : throw KafkaException.Of(topic.Error, $"topic '{name}'", ApiKey.Metadata);
    }

    /// <summary>Returns all configs of a topic.</summary>
    /// <exception cref="KafkaException">It does not exist, or the user may not see them.</exception>
    public static Task<IReadOnlyList<ConfigEntry>> ConfigsAsync(IClusterAccess cluster, string name) =>
        cluster.Admin.Configs.DescribeAsync(new ConfigResource(ConfigResourceType.Topic, name), cancellation: cluster.Cancellation);

    /// <summary>Returns some configs of many topics. Omits a topic that was deleted, or whose configs the user may not see.</summary>
    public static async Task<Dictionary<string, IReadOnlyList<ConfigEntry>>> ConfigsAsync(
        IClusterAccess cluster,
        IEnumerable<string> names,
        IReadOnlyCollection<string> keys
    )
    {
        Dictionary<string, IReadOnlyList<ConfigEntry>> found = new(StringComparer.Ordinal);
        foreach (string[] some in names.Chunk(TopicsPerRequest))
        {
            foreach (var topic in await cluster.Admin.Configs.DescribeTopicsAsync(some, keys, cluster.Cancellation))
                found[topic.Key] = topic.Value;
        }

        return found;
    }

    /// <summary>Returns the partitions of topics.</summary>
    public static IEnumerable<(TopicPartition Id, PartitionMetadata State)> PartitionsOf(IEnumerable<TopicMetadata> topics) =>
        topics.SelectMany(static topic => topic.Partitions, static (topic, each) => (new TopicPartition(topic.Name, each.Number), each));
}
