using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;

namespace Moldau.Client.EntityFrameworkCore;

/// <summary>Defines the methods of <see cref="Outbox"/>, so that a unit test can replace it.</summary>
public interface IOutbox
{
    /// <summary>Adds a record, which the next <c>SaveChanges</c> or commit of the context inserts.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="key">The key; null if the record has none.</param>
    /// <param name="value">The value; null for a tombstone.</param>
    /// <param name="at">The time at which to send the record; null for at once. Scheduled records have no order.</param>
    /// <returns>The message id.</returns>
    /// <exception cref="SerializationException">The key or value cannot be written.</exception>
    /// <exception cref="KafkaException">The record is larger than <see cref="OutboxOptions.RecordBytesMax"/> (MESSAGE_TOO_LARGE).</exception>
    /// <exception cref="InvalidOperationException">The context has unsaved records of an attempt that has failed, or no relay serves its database.</exception>
    Guid Add<TKey, TValue>(string topic, TKey? key, TValue? value, DateTimeOffset? at = null);

    /// <summary>Adds a record with headers, a partition or a timestamp.</summary>
    /// <param name="record">The record, which names its topic.</param>
    /// <param name="at">The time at which to send the record; null for at once.</param>
    /// <param name="messageId">
    /// The message id; null for a new one. The database refuses one that is in the table. An unsaved record of a failed attempt with
    /// this id is replaced.
    /// </param>
    /// <inheritdoc cref="Add{TKey, TValue}(string, TKey, TValue, DateTimeOffset?)" path="/*[self::returns or self::exception]"/>
    Guid Add<TKey, TValue>(ProducerRecord<TKey, TValue> record, DateTimeOffset? at = null, Guid? messageId = null);

    /// <summary>Adds a domain event, with the topic and the key that <see cref="OutboxOptions.MapEvent"/> has for its runtime type.</summary>
    /// <returns>The message id.</returns>
    /// <exception cref="InvalidOperationException">The type has no topic.</exception>
    Guid AddEvent(object domainEvent, DateTimeOffset? at = null);

    /// <summary>Adds a record without a value, which deletes its key from a compacted topic.</summary>
    /// <returns>The message id.</returns>
    Guid AddTombstone<TKey>(string topic, TKey key, DateTimeOffset? at = null);

    /// <summary>Inserts a record at once, in a transaction of ADO.NET or Dapper on the context's database.</summary>
    /// <inheritdoc cref="Add{TKey, TValue}(string, TKey, TValue, DateTimeOffset?)" path="/*[not(self::summary)]"/>
    Task<Guid> AddAsync<TKey, TValue>(
        DbTransaction transaction,
        string topic,
        TKey? key,
        TValue? value,
        DateTimeOffset? at = null,
        CancellationToken cancellation = default
    );

    /// <summary>Inserts a record with headers, a partition or a timestamp at once, in a transaction on the context's database.</summary>
    /// <inheritdoc cref="Add{TKey, TValue}(ProducerRecord{TKey, TValue}, DateTimeOffset?, Guid?)" path="/*[not(self::summary)]"/>
    Task<Guid> AddAsync<TKey, TValue>(
        DbTransaction transaction,
        ProducerRecord<TKey, TValue> record,
        DateTimeOffset? at = null,
        Guid? messageId = null,
        CancellationToken cancellation = default
    );

    /// <summary>Cancels a scheduled record: at once, in the context's transaction if it has one.</summary>
    /// <returns>True if the record will not be sent. False if the relay has taken it, or no scheduled record has the id.</returns>
    Task<bool> CancelAsync(Guid messageId, CancellationToken cancellation = default);

    /// <summary>Cancels a scheduled record in a transaction of ADO.NET or Dapper.</summary>
    /// <inheritdoc cref="CancelAsync(Guid, CancellationToken)" path="/returns"/>
    Task<bool> CancelAsync(DbTransaction transaction, Guid messageId, CancellationToken cancellation = default);
}

/// <summary>Defines the outbox of a type of context, for an application with several.</summary>
/// <typeparam name="TContext">The context.</typeparam>
public interface IOutbox<TContext> : IOutbox
    where TContext : DbContext;
