using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Control;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Broker.Controllers;

/// <summary>
/// Checks the access to configurations: those of a topic or a group need a permission on it, all others one on the cluster.
/// </summary>
internal static class ConfigAccess
{
    /// <summary>Returns the reason why a caller may not use a configuration in requests of an API, or no error.</summary>
    public static ApiError Check(Access access, ApiKey api, ConfigResource resource)
    {
        ErrorCode refusal = resource.Type switch
        {
            ConfigResourceType.Topic => access.Check(api, ResourceType.Topic, resource.Name),
            ConfigResourceType.Group => access.Check(api, ResourceType.Group, resource.Name),
            _ => access.Check(api, ResourceType.Cluster, Access.ClusterName),
        };
        return refusal == ErrorCode.None
            ? ApiError.None
            : ApiError.Refused(refusal, api, resource.Type is ConfigResourceType.Topic or ConfigResourceType.Group ? resource.Name : null);
    }

    /// <summary>
    /// Returns the reason why a caller may not give a group its dead letter topic, or no error. Brokers write to that topic and create it
    /// for the caller, who must be allowed to do both. A value that the group has already is not checked again.
    /// </summary>
    public static ApiError CheckDeadLetterTopic(Access access, ResourceChanges asked, MetadataImage image)
    {
        ConfigKey key = GroupConfigKeys.ErrorsDeadletterqueueTopicName;
        if (
            DeadLetterTopicIn(asked) is not { } topic
            || topic == key.Normalize(image.Configs.Of(asked.Resource).GetValueOrDefault(key.Name, ""))
        )
            return ApiError.None;
        ApiKey[] needed = image.Topics.Find(topic) is null ? [ApiKey.Produce, ApiKey.CreateTopics] : [ApiKey.Produce];
        foreach (ApiKey api in needed)
        {
            if (access.Check(api, ResourceType.Topic, topic) is not ErrorCode.None and var refusal)
                return new ApiError(refusal, $"{key.Name}={topic} is refused. {AccessErrors.MessageOf(refusal, api, topic)}");
        }

        return ApiError.None;
    }

    /// <summary>Returns the dead letter topic that a change gives a group; null if it sets none.</summary>
    public static string? DeadLetterTopicIn(ResourceChanges asked)
    {
        ConfigKey key = GroupConfigKeys.ErrorsDeadletterqueueTopicName;
        return asked.Resource.Type == ConfigResourceType.Group
            ? asked
                .Changes.Where(change => change.Name == key.Name && change.Operation != ConfigOperation.Delete)
                .Select(change => key.Normalize(change.Value ?? ""))
                .FirstOrDefault(static topic => topic.Length > 0)
            : null;
    }
}
