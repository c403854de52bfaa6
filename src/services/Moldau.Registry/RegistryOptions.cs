using Moldau.Schemas.Compatibility;

namespace Moldau.Registry;

/// <summary>Represents the configuration of a registry. The defaults are those of Confluent's.</summary>
public sealed record RegistryOptions
{
    /// <summary>Gets the rule for subjects without one of their own (<c>schema.compatibility.level</c>).</summary>
    public CompatibilityLevel Compatibility { get; init; } = CompatibilityLevel.Backward;

    /// <summary>Gets whether the mode can be changed (<c>mode.mutability</c>).</summary>
    public bool AllowModeChanges { get; init; } = true;

    /// <summary>Gets the id of the Kafka cluster, which clients can ask for.</summary>
    public string ClusterId { get; init; } = "";

    /// <summary>Gets the version of the program, which clients can ask for.</summary>
    public string Version { get; init; } = "";

    /// <summary>Gets the maximum number of characters in the body of a request. It must fit into a record.</summary>
    public int BodyMax { get; init; } = 1_000_000;
}
