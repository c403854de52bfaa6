using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Moldau.Client.EntityFrameworkCore.Adding;
using Moldau.Client.EntityFrameworkCore.Sending;
using Moldau.Client.EntityFrameworkCore.Tables;
using Moldau.Client.Producing;

namespace Moldau.Client.EntityFrameworkCore;

/// <summary>
/// Adds records to the changes of a context. They are sent if the database commits them, and exactly once for consumers with
/// <c>read_committed</c>. No method waits for Kafka or a schema registry. Like its context, not thread-safe.
/// </summary>
/// <example><code>
/// db.Orders.Add(order);
/// outbox.Add("orders", order.Id, order);
/// await db.SaveChangesAsync();
/// </code></example>
public class Outbox : IOutbox
{
    /// <summary>The header with the message id, a UUID as text.</summary>
    public const string MessageIdHeader = "message-id";

    private readonly Func<DbContext> resolve;
    private readonly OutboxParts parts;

    private protected Outbox(Func<DbContext> resolve, OutboxParts parts) => (this.resolve, this.parts) = (resolve, parts);

    // Resolved at the first use, because the context or one of its interceptors may take the outbox in its constructor.
    private DbContext Db => field ??= resolve();

    /// <inheritdoc/>
    public Guid Add<TKey, TValue>(string topic, TKey? key, TValue? value, DateTimeOffset? at = null) =>
        Add(new ProducerRecord<TKey, TValue>(key, value) { Topic = topic }, at);

    /// <inheritdoc/>
    public Guid Add<TKey, TValue>(ProducerRecord<TKey, TValue> record, DateTimeOffset? at = null, Guid? messageId = null)
    {
        Database.TableOf<KafkaOutboxRecord>(Db, nameof(KafkaModelExtensions.AddOutboxTables));
        KafkaOutboxRecord row = parts.Format.ToRow(record, at, messageId);
        PendingRecords.Of(Db, parts).Add(row, hasChosenId: messageId is not null);
        return row.MessageId;
    }

    /// <inheritdoc/>
    public Guid AddEvent(object domainEvent, DateTimeOffset? at = null)
    {
        ArgumentNullException.ThrowIfNull(domainEvent);
        Type type = domainEvent.GetType();
        return parts.Options.Events.TryGetValue(type, out var add)
            ? add(this, domainEvent, at)
            : throw new InvalidOperationException(
                $"{type.Name} has no topic: pass new OutboxOptions().MapEvent(\"TOPIC\", ({type.Name} e) => KEY) to AddOutbox"
            );
    }

    /// <inheritdoc/>
    public Guid AddTombstone<TKey>(string topic, TKey key, DateTimeOffset? at = null) => Add<TKey, byte[]>(topic, key, null, at);

    /// <inheritdoc/>
    public Task<Guid> AddAsync<TKey, TValue>(
        DbTransaction transaction,
        string topic,
        TKey? key,
        TValue? value,
        DateTimeOffset? at = null,
        CancellationToken cancellation = default
    ) => AddAsync(transaction, new ProducerRecord<TKey, TValue>(key, value) { Topic = topic }, at, null, cancellation);

    /// <inheritdoc/>
    public async Task<Guid> AddAsync<TKey, TValue>(
        DbTransaction transaction,
        ProducerRecord<TKey, TValue> record,
        DateTimeOffset? at = null,
        Guid? messageId = null,
        CancellationToken cancellation = default
    )
    {
        KafkaOutboxRecord row = parts.Format.ToRow(record, at, messageId);
        await parts.Served.CheckAsync(Db, transaction, cancellation);
        await new PlainCommands(Db, transaction).InsertAsync(row, cancellation);
        await parts.Signal.ExpectAsync(Db, transaction, cancellation);
        return row.MessageId;
    }

    /// <inheritdoc/>
    public async Task<bool> CancelAsync(Guid messageId, CancellationToken cancellation = default)
    {
        DbSet<KafkaOutboxRecord> rows = Db.Set<KafkaOutboxRecord>();
        if (
            rows.Local.FindEntry(nameof(KafkaOutboxRecord.MessageId), messageId) is
            { State: EntityState.Added, Entity.DueAtMs: > 0 } unsaved
        )
        {
            unsaved.State = EntityState.Detached;
            PendingRecords.Find(Db)?.Cancel(unsaved.Entity);
            return true;
        }

        return await Db.Rows<KafkaOutboxRecord>()
                .Where(row => row.MessageId == messageId && row.Batch <= KafkaOutboxRecord.Waiting && row.DueAtMs > 0)
                .ExecuteDeleteAsync(cancellation) > 0;
    }

    /// <inheritdoc/>
    public Task<bool> CancelAsync(DbTransaction transaction, Guid messageId, CancellationToken cancellation = default) =>
        new PlainCommands(Db, transaction).CancelAsync(messageId, cancellation);

    internal static Outbox Of(DbContext db) => new(() => db, OutboxLookup.PartsOf(db));
}

/// <summary>Represents the outbox of a type of context, for an application with several.</summary>
/// <typeparam name="TContext">The context.</typeparam>
public sealed class Outbox<TContext> : Outbox, IOutbox<TContext>
    where TContext : DbContext
{
    internal Outbox(Func<DbContext> resolve, OutboxParts parts)
        : base(resolve, parts) { }
}
