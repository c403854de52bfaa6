using Moldau.Broker.Configuration;
using Moldau.Broker.Publishing;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Storage;

namespace Moldau.Broker.Coordination.Groups;

/// <summary>Looks up the topics of offset requests, by name or by id (KIP-848).</summary>
internal sealed class GroupTopics(MetadataCache metadata)
{
    /// <summary>The first version of OffsetCommit and OffsetFetch in which topics are identified by id.</summary>
    public const short ByIdSince = 10;

    /// <summary>Finds the topic of a request. Returns the error if it does not exist or the client may not use it.</summary>
    public ErrorCode Find(Access access, ApiKey api, bool byId, string name, Uuid id, out TopicImage? topic)
    {
        topic = byId ? metadata.Image.Topics.Find(id) : metadata.Image.Topics.Find(name);
        if (byId && topic is null)
            return ErrorCode.UnknownTopicId;
        // Before the existence of a topic is told.
        ErrorCode refusal = access.Check(api, ResourceType.Topic, topic?.Name ?? name);
        if (refusal != ErrorCode.None)
            topic = null;
        return refusal == ErrorCode.None && topic is null ? ErrorCode.UnknownTopicOrPartition : refusal;
    }

    /// <summary>Returns whether a mirror still copies a topic.</summary>
    public bool IsCopied(TopicImage topic) => TopicSettings.ModeOf(metadata.Image, topic.Name) == WriteMode.Mirror;

    /// <summary>Returns the id of a topic, or zero if there is no such topic.</summary>
    public Uuid IdOf(string name) => metadata.Image.Topics.Find(name)?.Id ?? Uuid.Zero;
}
