namespace Moldau.Storage;

/// <summary>Describes a segment from memory. A timestamp is negative if the segment has none, or if it has not been read yet.</summary>
/// <param name="BaseOffset">The base offset.</param>
/// <param name="Bytes">The size.</param>
/// <param name="FirstTimestampMs">The largest timestamp of the first batch.</param>
/// <param name="LargestTimestampMs">The largest timestamp.</param>
public readonly record struct SegmentFacts(long BaseOffset, int Bytes, long FirstTimestampMs, long LargestTimestampMs);
