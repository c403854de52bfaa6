using Moldau.Client.Telemetry;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Consuming;

/// <summary>
/// Represents a record that a consumer has read. Key, value and headers are slices of an array with some records of the same batch, up to 32
/// KiB or one record, and keep all of it in memory.
/// </summary>
public readonly struct ConsumedRecord
{
    private readonly Record record;
    private readonly int revision;

    /// <summary>Initializes a record, for a test that passes it to a handler.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="offset">The offset in the partition.</param>
    /// <param name="key">The key; null if the record has none.</param>
    /// <param name="value">The value; null for a tombstone.</param>
    /// <param name="headers">The headers.</param>
    /// <param name="timestamp">The timestamp; null if the record has none.</param>
    public ConsumedRecord(
        TopicPartition partition,
        long offset,
        NullableBytes key,
        NullableBytes value,
        ReadOnlySpan<RecordHeader> headers = default,
        DateTimeOffset? timestamp = null
    )
    {
        using var builder = new RecordBatchBuilder(new RecordBatchOptions { BaseOffset = new Offset(offset) });
        builder.Append(timestamp?.ToUnixTimeMilliseconds() ?? -1, key, value, headers);
        using RecordReader records = RecordReader.Open(builder.BuildArray());
        records.MoveNext();
        record = records.Current;
        Source = new AssignedPartition(partition);
        LeaderEpoch = -1;
    }

    internal ConsumedRecord(AssignedPartition source, int revision, in Record record, TimestampType timestampType, int leaderEpoch)
    {
        this.record = record;
        this.revision = revision;
        Source = source;
        TimestampType = timestampType;
        LeaderEpoch = leaderEpoch;
    }

    /// <summary>Gets the partition.</summary>
    public TopicPartition Partition => Source?.Partition ?? default;

    /// <summary>Gets the offset in the partition.</summary>
    public long Offset => record.Offset.Value;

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

    /// <summary>Gets the state of the partition from which the record was fetched.</summary>
    internal AssignedPartition Source { get; }

    /// <summary>Gets whether the partition is still assigned, and its position was not set since the fetch.</summary>
    internal bool IsCurrent => Source.Revision == revision;

    /// <summary>Gets the size of the decompressed record, with its headers.</summary>
    internal int Bytes => record.SizeInBytes;

    /// <summary>Gets what metrics and traces need.</summary>
    internal TracedRecord Traced => new(Partition, Offset, Headers, IsTombstone: !Value.HasValue);

    /// <summary>Marks the record and all records before it as finished.</summary>
    internal void Finish() => Source.Finish(Offset + 1, LeaderEpoch);

    /// <summary>Sets the position back, so that the record is handed out again.</summary>
    internal void PutBack() => Source.Rewind(Offset, LeaderEpoch);
}
