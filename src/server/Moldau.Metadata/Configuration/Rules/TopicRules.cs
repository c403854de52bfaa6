using Moldau.Protocol;

namespace Moldau.Metadata.Configuration.Rules;

/// <summary>Checks the configuration of topics.</summary>
internal static class TopicRules
{
    /// <summary>Returns INVALID_REQUEST or INVALID_TOPIC_EXCEPTION for the name, and INVALID_CONFIG for an invalid key or value.</summary>
    public static ApiError Check(string topic, IReadOnlyDictionary<string, string> proposed, ConfigLayers layers)
    {
        if (topic.Length == 0)
            return new ApiError(ErrorCode.InvalidRequest, "Default topic resources are not allowed.");
        if (TopicNames.Reject(topic) is { } reason)
            return new ApiError(ErrorCode.InvalidTopicException, reason);
        ApiError error = CatalogRules.Check(ConfigCatalog.Topic, proposed);
        if (error.IsFailure)
            return error;
        return SchemaKeys.Objection(topic, proposed) is { } objection ? Invalid(objection) : CheckTogether(layers.Topic(proposed));
    }

    /// <summary>
    /// Checks that the values are consistent. The node's own configuration must pass too, because topics fall back to it.
    /// </summary>
    public static ApiError CheckTogether(ConfigValues values)
    {
        long shortest = values.Get(TopicKeys.MinCompactionLagMs),
            longest = values.Get(TopicKeys.MaxCompactionLagMs);
        if (shortest > longest)
        {
            return Invalid(
                $"{TopicKeys.MinCompactionLagMs.Name} ({shortest}) must not be more than {TopicKeys.MaxCompactionLagMs.Name} ({longest})"
            );
        }

        return ApiError.None;
    }

    private static ApiError Invalid(string reason) => new(ErrorCode.InvalidConfig, reason);
}
