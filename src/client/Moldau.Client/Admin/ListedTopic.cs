using Moldau.Client.Clusters;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Admin;

/// <summary>Represents a topic in a Metadata response. Its partitions are converted only on request.</summary>
internal sealed class ListedTopic(MetadataResponse.MetadataResponseTopic topic)
{
    /// <summary>Gets the name.</summary>
    public string Name { get; } = topic.Name ?? "";

    /// <summary>Gets whether the topic holds internal state of Kafka.</summary>
    public bool IsInternal => MetadataMerge.IsInternal(topic);

    /// <summary>Returns the topic with its partitions.</summary>
    public TopicMetadata Describe() => MetadataMerge.Of(topic);
}
