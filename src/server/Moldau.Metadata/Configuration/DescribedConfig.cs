namespace Moldau.Metadata.Configuration;

/// <summary>Represents one of the places and names under which a value is set.</summary>
/// <param name="Name">The key.</param>
/// <param name="Value">The value; null if it is a secret.</param>
/// <param name="Source">Where the value is set.</param>
public readonly record struct ConfigSynonym(string Name, string? Value, ConfigSource Source);

/// <summary>Represents a key with its effective value, as DescribeConfigs returns it.</summary>
/// <param name="Name">The key.</param>
/// <param name="Value">The effective value; null if there is none, or if it is a secret.</param>
/// <param name="Source">The source of the value.</param>
/// <param name="IsReadOnly">Whether the value can be changed only with a restart.</param>
/// <param name="IsSensitive">Whether the value is a secret.</param>
/// <param name="Type">The type of the value.</param>
/// <param name="Documentation">The meaning of the key; null if the key is unknown.</param>
/// <param name="Synonyms">All places where the value is set, in order of precedence.</param>
public sealed record DescribedConfig(
    string Name,
    string? Value,
    ConfigSource Source,
    bool IsReadOnly,
    bool IsSensitive,
    ConfigType Type,
    string? Documentation,
    IReadOnlyList<ConfigSynonym> Synonyms
);
