using Moldau.Protocol;

namespace Moldau.Streams;

/// <summary>Identifies an input record.</summary>
/// <param name="Partition">Its partition.</param>
/// <param name="Offset">Its offset.</param>
public readonly record struct RecordPosition(TopicPartition Partition, long Offset);
