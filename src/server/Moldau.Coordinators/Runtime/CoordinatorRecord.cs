using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Runtime;

/// <summary>
/// Represents a record of a coordinator's topic: a key and a value, or a tombstone. The messages must not change afterwards: the state that
/// replays the record keeps them.
/// </summary>
/// <param name="Key">The generated key message. Keys have one version, 0; the record type is the key's API key.</param>
/// <param name="Value">The generated value message; null for a tombstone.</param>
/// <param name="ValueVersion">The version to write the value at; unused for a tombstone.</param>
public readonly record struct CoordinatorRecord(IMessage Key, IMessage? Value, short ValueVersion)
{
    /// <summary>Gets the timestamp of the record in the log, which compaction keeps; not positive if it has none.</summary>
    public long TimestampMs { get; init; }

    /// <summary>Returns a record that deletes a key.</summary>
    public static CoordinatorRecord Tombstone(IMessage key) => new(key, null, 0);
}
