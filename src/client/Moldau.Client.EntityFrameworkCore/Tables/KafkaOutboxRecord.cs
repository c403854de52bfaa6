namespace Moldau.Client.EntityFrameworkCore.Tables;

// The entity types are public and not sealed, because compiled models and lazy-loading proxies require that of all types in a model.

/// <summary>Represents a row of the outbox. Use <see cref="Outbox"/> and <see cref="OutboxAdmin"/> to change the table.</summary>
public class KafkaOutboxRecord
{
    /// <summary>The <see cref="Batch"/> of a row that the relay has not taken yet.</summary>
    internal const long Waiting = 0;

    /// <summary>The <see cref="Batch"/> of a row that was refused, and of the later rows of its key.</summary>
    internal const long Parked = -1;

    /// <summary>Gets the position in the order of insertion, which the database assigns.</summary>
    public long Id { get; internal set; }

    /// <summary>Gets the id that the record has in the header <see cref="Outbox.MessageIdHeader"/>.</summary>
    public Guid MessageId { get; internal set; }

    /// <summary>Gets the number of the batch in which the row is sent; 0 while it waits, -1 while it is parked or held back.</summary>
    public long Batch { get; internal set; }

    /// <summary>Gets when a scheduled record is due, in milliseconds since 1970; 0 if it is not scheduled.</summary>
    public long DueAtMs { get; internal set; }

    /// <summary>Gets when the row was added, in milliseconds since 1970.</summary>
    public long AddedAtMs { get; internal set; }

    /// <summary>Gets a hash of topic and key; null if the record has no key or is scheduled, and so has no order.</summary>
    public long? KeyHash { get; internal set; }

    /// <summary>Gets the size of the record.</summary>
    public int Bytes { get; internal set; }

    /// <summary>Gets the topic.</summary>
    public string Topic { get; internal set; } = "";

    /// <summary>Gets the partition; null if the producer chooses it.</summary>
    public int? Partition { get; internal set; }

    /// <summary>Gets the timestamp in milliseconds since 1970; null for the time of sending.</summary>
    public long? TimestampMs { get; internal set; }

    /// <summary>Gets the serialized key; null if the record has none.</summary>
    public byte[]? Key { get; internal set; }

    /// <summary>Gets the serialized value; null for a tombstone.</summary>
    public byte[]? Value { get; internal set; }

    /// <summary>Gets the encoded headers, without the message id; null if there are none.</summary>
    public byte[]? Headers { get; internal set; }

    /// <summary>Gets whether the key still lacks the id of its schema.</summary>
    public bool IsKeyDraft { get; internal set; }

    /// <summary>Gets whether the value still lacks the id of its schema.</summary>
    public bool IsValueDraft { get; internal set; }

    /// <summary>Gets why the record was refused; null if it was not.</summary>
    public string? Error { get; internal set; }
}
