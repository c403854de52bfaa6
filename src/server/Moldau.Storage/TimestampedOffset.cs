using Moldau.Protocol;

namespace Moldau.Storage;

/// <summary>Represents a result of ListOffsets.</summary>
/// <param name="TimestampMs">The timestamp of the record; -1 if the result is a position and not a record.</param>
/// <param name="Offset">The offset.</param>
/// <param name="LeaderEpoch">The leader epoch of the offset; -1 if it is unknown.</param>
public readonly record struct TimestampedOffset(long TimestampMs, Offset Offset, LeaderEpoch LeaderEpoch);
