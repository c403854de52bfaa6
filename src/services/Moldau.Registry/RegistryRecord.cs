namespace Moldau.Registry;

/// <summary>Represents a record of the topic <c>_schemas</c>.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The value; null for a tombstone.</param>
public readonly record struct RegistryRecord(byte[] Key, byte[]? Value)
{
    /// <summary>Gets the offset of a record that was read from the topic.</summary>
    public long? Offset { get; init; }
}
