using Moldau.Client.Consuming;
using Moldau.Client.Sharing;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Operations.Records;

/// <summary>Represents what <see cref="RecordPrinter"/> shows of a record.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The offset.</param>
/// <param name="TimestampMs">The timestamp in milliseconds since 1970.</param>
/// <param name="Key">The key.</param>
/// <param name="Value">The value.</param>
/// <param name="Headers">The headers.</param>
/// <param name="DeliveryCount">How often a share group has delivered the record; null for other consumers.</param>
internal readonly record struct PrintedRecord(
    TopicPartition Partition,
    long Offset,
    long TimestampMs,
    NullableBytes Key,
    NullableBytes Value,
    RecordHeaders Headers,
    int? DeliveryCount
)
{
    /// <summary>Gets whether the key is the JSON of decoded data.</summary>
    public bool HasJsonKey { get; init; }

    /// <summary>Gets whether the value is the JSON of decoded data.</summary>
    public bool HasJsonValue { get; init; }

    /// <summary>Gets the state of the record's transaction, such as <c>aborted</c>; null if it is committed, or there is none.</summary>
    public string? Transaction { get; init; }

    public static PrintedRecord Of(in ConsumedRecord record) =>
        new(record.Partition, record.Offset, record.TimestampMs, record.Key, record.Value, record.Headers, null);

    public static PrintedRecord Of(in SharedRecord record) =>
        new(record.Partition, record.Offset, record.TimestampMs, record.Key, record.Value, record.Headers, record.DeliveryCount);
}
