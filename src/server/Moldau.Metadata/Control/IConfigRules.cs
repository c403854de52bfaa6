namespace Moldau.Metadata.Control;

/// <summary>Represents an effective configuration value, as CreateTopics returns it.</summary>
/// <param name="Name">The key.</param>
/// <param name="Value">The value; null if there is none or it is a secret.</param>
/// <param name="Source">The source, in the numbers of DescribeConfigs: 1 topic, 2 broker, 3 all brokers, 4 file, 5 default.</param>
/// <param name="IsSensitive">Whether the value is a secret.</param>
/// <param name="IsReadOnly">Whether the value cannot be changed.</param>
public sealed record EffectiveConfig(string Name, string? Value, sbyte Source, bool IsSensitive, bool IsReadOnly);

/// <summary>Provides the controller with the rules for configuration keys. Implementations must be deterministic.</summary>
public interface IConfigRules
{
    /// <summary>
    /// Validates the whole configuration of a resource. Returns <see cref="ApiError.None"/>, or an error with the reason.
    /// </summary>
    /// <param name="resource">The resource. Its name may be invalid.</param>
    /// <param name="proposed">All values after the change.</param>
    /// <param name="current">All values before the change.</param>
    ApiError Validate(ConfigResource resource, IReadOnlyDictionary<string, string> proposed, IReadOnlyDictionary<string, string> current);

    /// <summary>Validates the keys of tiered storage of a topic that has passed <see cref="Validate"/>.</summary>
    /// <param name="proposed">All values after the change.</param>
    /// <param name="current">All values before the change.</param>
    /// <param name="cluster">The dynamic values for all brokers, from which the topic may have its retention and cleanup policy.</param>
    ApiError ValidateTiering(
        IReadOnlyDictionary<string, string> proposed,
        IReadOnlyDictionary<string, string> current,
        IReadOnlyDictionary<string, string> cluster
    ) => ApiError.None;

    /// <summary>Returns whether a key is a list, whose elements can be appended and subtracted.</summary>
    bool IsList(ConfigResourceType type, string name);

    /// <summary>Returns the default of a key; null if it has none.</summary>
    string? Default(ConfigResourceType type, string name);

    /// <summary>Returns the value of a topic key that is not set dynamically: from the file of the node, else the default.</summary>
    string? StaticTopicConfig(string name);

    /// <summary>Returns the effective configuration of a topic, ordered by name.</summary>
    /// <param name="topic">The values of the topic.</param>
    /// <param name="node">The dynamic values of this node.</param>
    /// <param name="cluster">The dynamic values for all brokers.</param>
    IReadOnlyList<EffectiveConfig> EffectiveTopicConfigs(
        IReadOnlyDictionary<string, string> topic,
        IReadOnlyDictionary<string, string> node,
        IReadOnlyDictionary<string, string> cluster
    );
}
