using Moldau.Protocol.Batches;

namespace Moldau.Client.Producing;

/// <summary>Represents a record to send. The producer copies its bytes during the call.</summary>
public readonly record struct ProducerRecord
{
    /// <summary>Initializes a record without a key.</summary>
    public ProducerRecord(string topic, NullableBytes value)
    {
        Topic = topic;
        Value = value;
    }

    /// <summary>
    /// Initializes a record with a key. Records with the same key go to the same partition, as long as the number of partitions does not
    /// change.
    /// </summary>
    public ProducerRecord(string topic, NullableBytes key, NullableBytes value)
        : this(topic, value) => Key = key;

    /// <summary>Gets the topic.</summary>
    public string Topic { get; }

    /// <summary>
    /// Gets the partition. If it is null, the producer chooses the partition by the key, or any partition for a record without a key.
    /// </summary>
    public int? Partition { get; init; }

    /// <summary>Gets the key; null if the record has none.</summary>
    public NullableBytes Key { get; init; }

    /// <summary>Gets the value; null for a tombstone.</summary>
    public NullableBytes Value { get; init; }

    /// <summary>Gets the headers.</summary>
    public ReadOnlyMemory<RecordHeader> Headers { get; init; }

    /// <summary>Gets the timestamp; null for the current time. A date in the year 1, which is that of an unset field, counts as null.</summary>
    public DateTimeOffset? Timestamp
    {
        get;
        init => field = NullIfUnset(value);
    }

    /// <summary>Gets the maximum size of the record in a batch, with lengths, attributes, timestamp delta and offset delta.</summary>
    internal int BytesMax
    {
        get
        {
            long bytes = 32L + Key.Length + Value.Length;
            foreach (RecordHeader header in Headers.Span)
                bytes += 10L + header.Key.Length + header.Value.Length;
            return (int)Math.Min(bytes, int.MaxValue);
        }
    }

    /// <summary>Returns null for a default value. That of a <see cref="DateTime"/> is shifted by the local time zone.</summary>
    internal static DateTimeOffset? NullIfUnset(DateTimeOffset? timestamp) => timestamp is { Year: 1 } ? null : timestamp;

    /// <summary>Returns headers that share no memory with others.</summary>
    internal static RecordHeader[] Copy(ReadOnlySpan<RecordHeader> headers)
    {
        RecordHeader[] copies = headers.ToArray();
        foreach (ref RecordHeader header in copies.AsSpan())
            header = new RecordHeader(header.Key.ToArray(), header.Value.ToArray());
        return copies;
    }

    /// <summary>Returns a record that shares no memory with this one, for a call that returns before the record is in the buffer.</summary>
    internal ProducerRecord Copy() => this with { Key = Key.ToArray(), Value = Value.ToArray(), Headers = Copy(Headers.Span) };
}
