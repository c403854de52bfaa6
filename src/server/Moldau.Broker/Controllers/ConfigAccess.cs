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
    /// Returns the reason why a caller may not change the dead letters of a group, or no error. Brokers write to their topic and create it
    /// for the caller, who must be allowed to do both, and to read the group if its records are copied. What stays is not checked again.
    /// </summary>
    public static ApiError CheckDeadLetters(Access access, ResourceChanges asked, MetadataImage image, bool replacesAll)
    {
        ConfigKey key = GroupConfigKeys.ErrorsDeadletterqueueTopicName,
            copy = GroupConfigKeys.ErrorsDeadletterqueueCopyRecordEnable;
        string Current(ConfigKey of) => of.Normalize(image.Configs.Of(asked.Resource).GetValueOrDefault(of.Name, ""));
        string? topic = ValueIn(asked, key) is var named && named != Current(key) ? named : null;
        bool isNamed = replacesAll || asked.Changes.Any(change => change.Name == copy.Name);
        if (
            (isNamed ? ValueIn(asked, copy) : Current(copy)) == "true"
            && (topic is not null || Current(copy) != "true")
            && access.Check(ApiKey.ShareFetch, ResourceType.Group, asked.Resource.Name) is not ErrorCode.None and var error
        )
            return new ApiError(
                error,
                $"{copy.Name}=true is refused. {AccessErrors.MessageOf(error, ApiKey.ShareFetch, asked.Resource.Name)}"
            );
        if (topic is null)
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
    public static string? DeadLetterTopicIn(ResourceChanges asked) => ValueIn(asked, GroupConfigKeys.ErrorsDeadletterqueueTopicName);

    private static string? ValueIn(ResourceChanges asked, ConfigKey key) =>
        asked.Resource.Type == ConfigResourceType.Group
            ? asked
                .Changes.Where(change => change.Name == key.Name && change.Operation != ConfigOperation.Delete)
                .Select(change => key.Normalize(change.Value ?? ""))
                .FirstOrDefault(static value => value.Length > 0)
            : null;
}
