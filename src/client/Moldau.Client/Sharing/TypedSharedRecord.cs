using System.Diagnostics.CodeAnalysis;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Sharing;

/// <summary>Represents a record that a share group has delivered to a <see cref="ShareConsumer{TKey, TValue}"/>.</summary>
/// <typeparam name="TKey">The type of the key.</typeparam>
/// <typeparam name="TValue">The type of the value.</typeparam>
public readonly struct SharedRecord<TKey, TValue>
{
    /// <summary>Initializes a record from its bytes and what was read from them.</summary>
    /// <param name="source">The record as bytes, with its position and headers.</param>
    /// <param name="key">The key; null if the record has none.</param>
    /// <param name="value">The value; null for a tombstone.</param>
    internal SharedRecord(in SharedRecord source, TKey? key, TValue? value)
    {
        Source = source;
        Key = key;
        ValueOrDefault = value;
    }

    /// <summary>Gets the record as bytes.</summary>
    public SharedRecord Source { get; }

    /// <summary>Gets the partition.</summary>
    public TopicPartition Partition => Source.Partition;

    /// <summary>Gets the offset in the partition.</summary>
    public long Offset => Source.Offset;

    /// <summary>Gets how often the record was delivered, this time included.</summary>
    public int DeliveryCount => Source.DeliveryCount;

    /// <summary>Gets the timestamp; null if the record has none.</summary>
    public DateTimeOffset? Timestamp => Source.TimestampMs < 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(Source.TimestampMs);

    /// <summary>Gets the headers.</summary>
    public RecordHeaders Headers => Source.Headers;

    /// <summary>Gets the key; null, or the default of a value type, if the record has none.</summary>
    public TKey? Key { get; }

    /// <summary>Gets whether the record has a value. A record without one is a tombstone, which deletes the key.</summary>
    [MemberNotNullWhen(true, nameof(ValueOrDefault))]
    public bool HasValue => ValueOrDefault is not null && Source.Value.HasValue;

    /// <summary>Gets the value.</summary>
    /// <exception cref="InvalidOperationException">The record is a tombstone. Check <see cref="HasValue"/> if the topic has them.</exception>
    public TValue Value =>
        HasValue
            ? ValueOrDefault
            : throw new InvalidOperationException(
                $"{Partition}, offset {Offset}: the record has no value (a tombstone, which deletes its key). Check HasValue before Value"
            );

    /// <summary>Gets the value; null, or the default of a value type, for a tombstone.</summary>
    public TValue? ValueOrDefault { get; }
}
