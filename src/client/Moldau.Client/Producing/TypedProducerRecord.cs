using Moldau.Protocol.Batches;

namespace Moldau.Client.Producing;

/// <summary>Represents a record to send with a <see cref="Producer{TKey, TValue}"/>.</summary>
/// <typeparam name="TKey">The type of the key.</typeparam>
/// <typeparam name="TValue">The type of the value.</typeparam>
/// <param name="Key">The key; null if the record has none. Records with the same key go to the same partition.</param>
/// <param name="Value">The value; null for a tombstone.</param>
public readonly record struct ProducerRecord<TKey, TValue>(TKey? Key, TValue? Value)
{
    /// <summary>Gets the topic; null for that of the producer.</summary>
    public string? Topic { get; init; }

    /// <inheritdoc cref="ProducerRecord.Partition"/>
    public int? Partition { get; init; }

    /// <inheritdoc cref="ProducerRecord.Headers"/>
    public ReadOnlyMemory<RecordHeader> Headers { get; init; }

    /// <inheritdoc cref="ProducerRecord.Timestamp"/>
    public DateTimeOffset? Timestamp
    {
        get;
        init => field = ProducerRecord.NullIfUnset(value);
    }
}
