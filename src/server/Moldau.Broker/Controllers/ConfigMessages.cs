using Moldau.Metadata;
using Moldau.Metadata.Control;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Controllers;

/// <summary>
/// Converts the messages of AlterConfigs and IncrementalAlterConfigs, which differ in their types only, and checks their form.
/// </summary>
internal static class ConfigMessages
{
    /// <summary>Returns the changes that a request asks for, in order.</summary>
    public static ResourceChanges[] ChangesOf(AlterConfigsRequest request) =>
        [
            .. request.Resources.Select(static resource => new ResourceChanges(
                new ConfigResource((ConfigResourceType)resource.ResourceType, resource.ResourceName),
                [.. resource.Configs.Select(static config => new ConfigChange(config.Name, ConfigOperation.Set, config.Value))]
            )),
        ];

    /// <inheritdoc cref="ChangesOf(AlterConfigsRequest)"/>
    public static ResourceChanges[] ChangesOf(IncrementalAlterConfigsRequest request) =>
        [
            .. request.Resources.Select(static resource => new ResourceChanges(
                new ConfigResource((ConfigResourceType)resource.ResourceType, resource.ResourceName),
                [
                    .. resource.Configs.Select(static config => new ConfigChange(
                        config.Name,
                        (ConfigOperation)config.ConfigOperation,
                        config.Value
                    )),
                ]
            )),
        ];

    /// <summary>Returns INVALID_REQUEST for each resource that is listed twice, has a key twice or lacks a value.</summary>
    public static ApiError[] Check(IReadOnlyList<ResourceChanges> asked)
    {
        HashSet<ConfigResource> seen = [],
            duplicates = [.. asked.Select(static one => one.Resource).Where(resource => !seen.Add(resource))];
        return
        [
            .. asked.Select(one => duplicates.Contains(one.Resource) ? Invalid("Each resource must appear at most once.") : CheckKeys(one)),
        ];
    }

    /// <summary>Appends the result for a resource.</summary>
    public static void Add(AlterConfigsResponse response, ConfigResource resource, ApiError error)
    {
        AlterConfigsResponse.AlterConfigsResourceResponse result = response.Responses.Add();
        (result.ResourceType, result.ResourceName) = ((sbyte)resource.Type, resource.Name);
        (result.ErrorCode, result.ErrorMessage) = ((short)error.Code, error.Message);
    }

    /// <inheritdoc cref="Add(AlterConfigsResponse, ConfigResource, ApiError)"/>
    public static void Add(IncrementalAlterConfigsResponse response, ConfigResource resource, ApiError error)
    {
        IncrementalAlterConfigsResponse.AlterConfigsResourceResponse result = response.Responses.Add();
        (result.ResourceType, result.ResourceName) = ((sbyte)resource.Type, resource.Name);
        (result.ErrorCode, result.ErrorMessage) = ((short)error.Code, error.Message);
    }

    /// <summary>Combines the results of this node with those of the controller, which may come in another order.</summary>
    /// <param name="asked">The changes.</param>
    /// <param name="local">This node's result for each change; null where the controller answers.</param>
    /// <param name="error">The controller's error for all of its resources; NONE if it has answered.</param>
    /// <param name="answered">The controller's results.</param>
    public static ApiError[] Merge(
        ResourceChanges[] asked,
        ApiError?[] local,
        ErrorCode error,
        IEnumerable<(sbyte Type, string Name, short Error, string? Message)> answered
    )
    {
        var results = new Dictionary<ConfigResource, ApiError>();
        foreach ((sbyte type, string name, short code, string? message) in answered)
            results[new ConfigResource((ConfigResourceType)type, name)] = new ApiError((ErrorCode)code, message);
        var missing = new ApiError(error == ErrorCode.None ? ErrorCode.UnknownServerError : error);
        return [.. asked.Select((one, i) => local[i] ?? results.GetValueOrDefault(one.Resource, missing))];
    }

    private static ApiError CheckKeys(ResourceChanges asked)
    {
        if (asked.Changes.DistinctBy(static change => change.Name).Count() < asked.Changes.Length)
            return Invalid("Error due to duplicate config keys");
        string[] nulls =
        [
            .. asked
                .Changes.Where(static change => change.Operation != ConfigOperation.Delete && change.Value is null)
                .Select(static change => change.Name),
        ];
        return nulls.Length == 0 ? ApiError.None : Invalid($"Null value not supported for : {string.Join(", ", nulls)}");
    }

    private static ApiError Invalid(string reason) => new(ErrorCode.InvalidRequest, reason);
}
