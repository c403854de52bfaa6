using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;

namespace Moldau.Streams.Instances;

/// <summary>Sends the records of all tasks of a thread, and commits them with their offsets: in one transaction, or one after the other.</summary>
internal sealed class ThreadOutput(KafkaClient client, ProducerOptions options, Consumer consumer, Outbox outbox)
{
    // Without a transaction, this is the only report of a record whose delivery has failed.
    private readonly List<Delivery> unconfirmed = [];
    private Producer? producer;
    private Transaction? transaction;

    /// <summary>Gets an estimate of the memory that sent records take until the commit.</summary>
    public long UnconfirmedBytes => unconfirmed.Count * 64L;

    public bool IsTransactional => options.TransactionalId is not null;

    /// <summary>Creates the producer, which ends the transaction that an earlier one with its id has left open.</summary>
    public async ValueTask OpenAsync(CancellationToken cancellation)
    {
        if (producer is not null)
            return;
        producer = new Producer(client, options with { ThrowOnUnobservedFailures = false });
        if (IsTransactional)
            transaction = await producer.BeginTransactionAsync(cancellation: cancellation);
    }

    /// <summary>Passes the records in the outbox to the producer. The timeout of a transaction begins with its first record.</summary>
    public async ValueTask SendAsync(CancellationToken cancellation)
    {
        await OpenAsync(cancellation);
        if (IsTransactional)
            transaction ??= await producer!.BeginTransactionAsync(cancellation: cancellation);
        for (int i = 0; i < outbox.Count; i++)
        {
            Delivery delivery = await (
                transaction?.EnqueueAsync(outbox[i].Record, cancellation) ?? producer!.EnqueueAsync(outbox[i].Record, cancellation)
            );
            if (outbox[i].Store is { } store)
                store.LastSent = delivery;
            if (transaction is null)
                unconfirmed.Add(delivery);
        }

        outbox.Clear();
    }

    /// <summary>Sends all records, and waits until each has been delivered or has failed.</summary>
    public async Task FlushAsync(CancellationToken cancellation)
    {
        await SendAsync(cancellation);
        await producer!.FlushAsync(cancellation);
        foreach (Delivery delivery in unconfirmed)
            await delivery;
        unconfirmed.Clear();
    }

    /// <summary>Commits, after <see cref="FlushAsync"/>. After any exception the outcome is unknown, and <see cref="CloseAsync"/> follows.</summary>
    public async Task CommitAsync(IReadOnlyCollection<CommittedOffset> offsets, CancellationToken cancellation)
    {
        if (transaction is null)
        {
            await consumer.CommitAsync(offsets, cancellation);
            return;
        }

        await transaction.AddOffsetsAsync(consumer, offsets, cancellation);
        await transaction.CommitAsync(cancellation);
        transaction = null;
    }

    /// <summary>Drops what is not committed, and the producer with it: a new one works after any failure, also after it was fenced.</summary>
    public async Task CloseAsync()
    {
        if (producer is not null)
            await producer.CloseAsync(new CancellationToken(canceled: true));
        (producer, transaction) = (null, null);
        unconfirmed.Clear();
        outbox.Clear();
    }
}
