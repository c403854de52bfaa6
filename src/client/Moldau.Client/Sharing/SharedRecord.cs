using Moldau.Client.Consuming;
using Moldau.Client.Telemetry;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Sharing;

/// <summary>
/// Represents a record that a share group has delivered to a consumer. No other consumer of the group gets it until it is released, or its
/// lock ends. Key, value and headers are slices of the response and keep all of it in memory: copy data that is kept for long.
/// </summary>
public readonly struct SharedRecord
{
    private readonly Record record;

    internal SharedRecord(AcquiredPartition source, in Record record, TimestampType timestampType, int leaderEpoch, int deliveryCount)
    {
        this.record = record;
        Source = source;
        TimestampType = timestampType;
        LeaderEpoch = leaderEpoch;
        DeliveryCount = deliveryCount;
    }

    /// <summary>Gets the partition.</summary>
    public TopicPartition Partition => Source?.Name ?? default;

    /// <summary>Gets the offset in the partition.</summary>
    public long Offset => record.Offset.Value;

    /// <summary>Gets how often the record was delivered, this time included.</summary>
    public int DeliveryCount { get; }

    /// <summary>Gets the timestamp in milliseconds since 1970; -1 if the record has none.</summary>
    public long TimestampMs => record.TimestampMs;

    /// <summary>Gets whether the producer or the broker has set the timestamp.</summary>
    public TimestampType TimestampType { get; }

    /// <summary>Gets the leader epoch in which the record was written; -1 if unknown.</summary>
    public int LeaderEpoch { get; }

    /// <summary>Gets the key; null if the record has none.</summary>
    public NullableBytes Key => record.Key;

    /// <summary>Gets the value; null for a tombstone.</summary>
    public NullableBytes Value => record.Value;

    /// <summary>Gets the headers.</summary>
    public RecordHeaders Headers => record.Headers;

    /// <summary>Gets the record in the form that the handlers of workers get. No bytes are copied.</summary>
    internal ConsumedRecord ForHandler => new(new AssignedPartition(Partition), 0, record, TimestampType, LeaderEpoch);

    /// <summary>Gets the delivery that contained the record.</summary>
    internal AcquiredPartition Source { get; }

    /// <inheritdoc cref="ConsumedRecord.Bytes"/>
    internal int Bytes => record.SizeInBytes;

    /// <summary>Gets what metrics and traces need.</summary>
    internal TracedRecord Traced => new(Partition, Offset, Headers, IsTombstone: !Value.HasValue);
}
