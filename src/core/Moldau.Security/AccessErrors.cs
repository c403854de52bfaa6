using Moldau.Protocol;
using Moldau.Security.Authorization;

namespace Moldau.Security;

/// <summary>The errors of callers that lack a permission, and their messages.</summary>
public static class AccessErrors
{
    /// <summary>Returns the error for a type of resource.</summary>
    public static ErrorCode Of(ResourceType type) =>
        type switch
        {
            ResourceType.Topic => ErrorCode.TopicAuthorizationFailed,
            ResourceType.Group => ErrorCode.GroupAuthorizationFailed,
            ResourceType.TransactionalId => ErrorCode.TransactionalIdAuthorizationFailed,
            ResourceType.DelegationToken or ResourceType.User => ErrorCode.DelegationTokenAuthorizationFailed,
            _ => ErrorCode.ClusterAuthorizationFailed,
        };

    /// <summary>Returns whether an error means that the caller lacks a permission.</summary>
    public static bool IsRefusal(ErrorCode error) =>
        error
            is ErrorCode.TopicAuthorizationFailed
                or ErrorCode.GroupAuthorizationFailed
                or ErrorCode.TransactionalIdAuthorizationFailed
                or ErrorCode.DelegationTokenAuthorizationFailed
                or ErrorCode.ClusterAuthorizationFailed;

    /// <summary>
    /// Returns the message that goes with the error of a request: Kafka's, and which operation on which resource is missing. Null if the
    /// error is no refusal.
    /// </summary>
    /// <param name="error">The error.</param>
    /// <param name="api">The API of the request.</param>
    /// <param name="name">The name of the resource; null if it is the cluster, or follows from the response.</param>
    public static string? MessageOf(ErrorCode error, ApiKey api, string? name = null)
    {
        string? message = error switch
        {
            ErrorCode.TopicAuthorizationFailed => "Topic authorization failed",
            ErrorCode.GroupAuthorizationFailed => "Group authorization failed",
            ErrorCode.TransactionalIdAuthorizationFailed => "Transactional Id authorization failed",
            ErrorCode.DelegationTokenAuthorizationFailed => "Delegation Token authorization failed",
            ErrorCode.ClusterAuthorizationFailed => "Cluster authorization failed",
            _ => null,
        };
        return message is null ? null
            : NeedOf(error, api, name) is { } need ? $"{message}: {need}"
            : $"{message}.";
    }

    /// <summary>Returns the name of an error, with the missing permission if a request of an API was refused.</summary>
    public static string Explain(ErrorCode error, ApiKey api) =>
        NeedOf(error, api) is { } need ? $"{error.KafkaName()} ({need})" : error.KafkaName();

    /// <summary>
    /// Returns which operation on which resource a refused request needs; null if that is unknown, or it was not refused.
    /// </summary>
    /// <inheritdoc cref="MessageOf"/>
    public static string? NeedOf(ErrorCode error, ApiKey api, string? name = null)
    {
        (ResourceType[] types, string resource) = error switch
        {
            ErrorCode.TopicAuthorizationFailed => ([ResourceType.Topic], "topic"),
            ErrorCode.GroupAuthorizationFailed => ([ResourceType.Group], "group"),
            ErrorCode.TransactionalIdAuthorizationFailed => ([ResourceType.TransactionalId], "transactional id"),
            ErrorCode.DelegationTokenAuthorizationFailed => ([ResourceType.User, ResourceType.DelegationToken], "owner of the token"),
            ErrorCode.ClusterAuthorizationFailed => ([ResourceType.Cluster], "cluster"),
            _ => (Array.Empty<ResourceType>(), ""),
        };
        if (types.Select(type => PermissionTable.Find(api, type)).FirstOrDefault(static found => found is not null) is not { } needed)
            return null;
        string place = name is null ? $"the {resource}" : $"{resource} {name}",
            instead = needed.OrOnCluster is { } other ? $", or {other} on the cluster,"
            : needed.OrOnAnyTopic is { } common ? $", or {common} on a topic,"
            : "";
        return $"{needed.Operation} on {place}{instead} is needed";
    }
}
