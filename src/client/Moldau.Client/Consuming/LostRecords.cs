using Moldau.Protocol;

namespace Moldau.Client.Consuming;

/// <summary>Represents offsets that retention or <c>DeleteRecords</c> has removed before a consumer has read them.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The first of the offsets, which was the position of the consumer.</param>
/// <param name="NextOffset">The offset after them, which is the start of the log.</param>
public sealed record LostRecords(TopicPartition Partition, long Offset, long NextOffset);
