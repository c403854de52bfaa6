using System.Collections.Immutable;

namespace Moldau.Metadata.Control;

/// <summary>Specifies a change of a configuration key. The numbers are those of the protocol.</summary>
public enum ConfigOperation : sbyte
{
    /// <summary>Sets the value.</summary>
    Set = 0,

    /// <summary>Removes the value, so that the default applies.</summary>
    Delete = 1,

    /// <summary>Adds elements to a list.</summary>
    Append = 2,

    /// <summary>Removes elements from a list.</summary>
    Subtract = 3,
}

/// <summary>Represents a change of one key.</summary>
/// <param name="Name">The key.</param>
/// <param name="Operation">The operation. It may be a number that is not defined.</param>
/// <param name="Value">The value; null for <see cref="ConfigOperation.Delete"/>.</param>
public readonly record struct ConfigChange(string Name, ConfigOperation Operation, string? Value);

/// <summary>Represents the changes of one resource.</summary>
/// <param name="Resource">The resource. Its type may be a number that is not defined.</param>
/// <param name="Changes">The changes, one for each key.</param>
public sealed record ResourceChanges(ConfigResource Resource, ImmutableArray<ConfigChange> Changes);
