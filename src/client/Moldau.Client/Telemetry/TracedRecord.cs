using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Telemetry;

/// <summary>Represents what metrics and traces need of a record, of any kind of consumer.</summary>
internal readonly record struct TracedRecord(TopicPartition Partition, long Offset, RecordHeaders Headers, bool IsTombstone);
