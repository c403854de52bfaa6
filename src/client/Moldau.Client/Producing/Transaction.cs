using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Client.Transactions;
using Moldau.Client.Waiting;

namespace Moldau.Client.Producing;

/// <summary>
/// Represents a transaction: consumers with <see cref="IsolationLevel.ReadCommitted"/> get all of its records after
/// <see cref="CommitAsync"/>, or none. A transaction that is disposed without a commit is aborted, and so is one of which a record has
/// failed in any way, also if the caller has caught the exception. Records can be added by several threads.
/// </summary>
/// <example>
/// <code>
/// await using var producer = new Producer(client, new ProducerOptions { TransactionalId = "orders-1" });
/// await using Transaction transaction = await producer.BeginTransactionAsync();
/// await transaction.EnqueueAsync(new ProducerRecord("orders", "an order"u8.ToArray()));
/// await transaction.EnqueueAsync(new ProducerRecord("invoices", "its invoice"u8.ToArray()));
/// await transaction.CommitAsync();
/// </code>
/// </example>
public sealed class Transaction : IAsyncDisposable
{
    private readonly Producer producer;
    private readonly Cluster cluster;
    private readonly TransactionalProducer transactions;
    private readonly ConsumerTransactions? consumer;
    private readonly OpenCalls calls = new();
    private readonly CancellationToken aborted;
    private IReadOnlyCollection<CommittedOffset> offsets = [];
    private bool isPrepared;
    private TaskCompletionSource? ending;
    private volatile bool hasEnded;

    internal Transaction(Producer producer, Cluster cluster, TransactionalProducer transactions, ConsumerTransactions? consumer)
    {
        this.producer = producer;
        this.cluster = cluster;
        this.transactions = transactions;
        this.consumer = consumer;
        aborted = transactions.Stopping;
        consumer?.Begin();
    }

    /// <summary>Gets whether the transaction was committed or aborted.</summary>
    internal bool HasEnded => hasEnded;

    /// <summary>Gets a task that completes when the commit or abort in progress has returned; null if there is none.</summary>
    internal Task? Ending => Volatile.Read(ref ending)?.Task;

    /// <summary>
    /// Appends a record to the buffer, as <see cref="Producer.EnqueueAsync"/> does. The returned <see cref="Delivery"/> need not be
    /// awaited:
    /// <see cref="CommitAsync"/> throws if a record was not delivered.
    /// </summary>
    /// <exception cref="InvalidOperationException">The transaction has ended.</exception>
    /// <exception cref="TransactionFailedException">An earlier record has failed.</exception>
    /// <exception cref="KafkaException">The record cannot be sent, as with <see cref="Producer.EnqueueAsync"/>. The transaction cannot be
    /// committed, as after any other exception.</exception>
    public ValueTask<Delivery> EnqueueAsync(in ProducerRecord record, CancellationToken cancellation = default) =>
        AddAsync(record.Topic, record, static (producer, record, token) => producer.AppendAsync(record, token), cancellation);

    /// <summary>Sends a record and waits for its delivery. To send many records, use <see cref="EnqueueAsync"/>.</summary>
    /// <exception cref="InvalidOperationException">The transaction has ended.</exception>
    /// <exception cref="KafkaException">The record was not delivered. The transaction cannot be committed, as after any other
    /// exception.</exception>
    public async Task<DeliveryReport> ProduceAsync(ProducerRecord record, CancellationToken cancellation = default)
    {
        Delivery delivery = await EnqueueAsync(record, cancellation);
        try
        {
            return await delivery.AsTask().OrCancelled(cancellation);
        }
        catch (OperationCanceledException e)
        {
            // The record is still sent, but a caller that repeats the call would commit it twice.
            if (calls.TryEnter())
                ExitWith(e);
            throw;
        }
    }

    /// <summary>
    /// Adds offsets of a consumer's group, with their metadata, to a transaction that was begun without a consumer. For a caller that keeps
    /// polled records for later, and has to commit less than it has polled. The positions of the consumer do not change, also after an
    /// abort: continue at <see cref="GroupAdmin.StableOffsetsAsync"/> with <c>Seek</c>.
    /// </summary>
    /// <param name="consumer">The consumer, with <see cref="ConsumerOptions.AutoCommit"/> set to false. The group accepts the offsets only
    /// while it is a member (KIP-447). No other call of it may be in progress, except the poll that has called a rebalance
    /// listener.</param>
    /// <param name="offsets">The offsets, each of which is that of the next record to read.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="InvalidOperationException">The transaction has ended or was begun with a consumer, or the consumer has no group,
    /// commits automatically or reads from another cluster.</exception>
    /// <exception cref="TransactionFailedException">The offsets were refused, for example because the consumer has lost a partition. The
    /// transaction cannot be committed, as after any other exception.</exception>
    public async Task AddOffsetsAsync(
        Consumer consumer,
        IReadOnlyCollection<CommittedOffset> offsets,
        CancellationToken cancellation = default
    )
    {
        if (!calls.TryEnter())
            throw Ended();
        try
        {
            if (this.consumer is not null)
                throw new InvalidOperationException(
                    "the transaction commits all records that its consumer has returned: to choose the offsets, begin it without a consumer"
                );
            ThrowIfFailed();
            consumer.Transactions.CheckCluster(cluster);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(aborted, cancellation);
            await consumer.Transactions.AddAsync(offsets, transactions.CommitOffsetsAsync, either.Token);
        }
        catch (Exception e)
        {
            ExitWith(e);
            if (e is KafkaException refusal and not (ProducerFencedException or TransactionFailedException))
                throw transactions.ToFailure(refusal);
            throw;
        }

        calls.Exit();
    }

    /// <summary>
    /// Delivers all records and commits them, together with the offsets of the consumer that was passed to
    /// <see cref="Producer.BeginTransactionAsync"/>.
    /// </summary>
    /// <param name="cancellation">
    /// Stops waiting. It is unknown then whether the transaction is committed, as after a timeout: another call finds out.
    /// </param>
    /// <exception cref="TransactionFailedException">The transaction was aborted, because of the first failure, which is its inner
    /// exception. Repeat its work in a new one.</exception>
    /// <exception cref="ProducerFencedException">Another producer with the same transactional id has started. Close this one.</exception>
    /// <exception cref="KafkaException">The coordinator has not responded within <see cref="ClientOptions.OperationTimeout"/>. Call the
    /// method again to find out whether the transaction is committed.</exception>
    /// <exception cref="InvalidOperationException">The transaction has ended, or its consumer reads from another cluster.</exception>
    public async Task CommitAsync(CancellationToken cancellation = default)
    {
        BeginToEnd();
        try
        {
            using CallGuard.Scope call = consumer?.Enter() ?? default;
            await EndWithCommitAsync(call.IsNested, cancellation);
        }
        finally
        {
            LeaveEnd();
        }
    }

    /// <summary>
    /// Aborts the transaction: its records are not returned to consumers with <see cref="IsolationLevel.ReadCommitted"/>, and its consumer
    /// returns the records again that it has read. If the coordinator cannot be reached, it aborts the transaction after
    /// <see cref="ProducerOptions.TransactionTimeout"/>, or when the next one begins.
    /// </summary>
    /// <exception cref="InvalidOperationException">The transaction has ended.</exception>
    public async Task AbortAsync()
    {
        BeginToEnd();
        try
        {
            await transactions.AbortAsync(calls);
            hasEnded = true;
            using CallGuard.Scope call = consumer?.Enter() ?? default;
            End(transactions.MayBeCommitted ? TransactionOutcome.Unknown : TransactionOutcome.Aborted);
        }
        finally
        {
            LeaveEnd();
        }
    }

    /// <summary>Aborts the transaction unless it has ended.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!hasEnded)
            await AbortAsync();
    }

    /// <summary>
    /// Runs a call that adds a record, from its first step until the record is in the buffer. All records take this way: the transaction
    /// ends only after the call, and fails if the call does.
    /// </summary>
    /// <param name="topic">The topic of the record.</param>
    /// <param name="state">The record, and what else <paramref name="add"/> needs.</param>
    /// <param name="add">Appends the record to the producer.</param>
    /// <param name="cancellation">The token of the caller.</param>
    internal ValueTask<Delivery> AddAsync<TState>(
        string topic,
        in TState state,
        Func<Producer, TState, CancellationToken, ValueTask<Delivery>> add,
        CancellationToken cancellation
    )
    {
        if (!calls.TryEnter())
            throw Ended();
        ValueTask<Delivery> appending;
        try
        {
            ThrowIfFailed();
            appending = add(producer, state, cancellation);
        }
        catch (Exception e)
        {
            producer.CountUnsent(topic, e);
            ExitWith(e);
            throw;
        }

        if (!appending.IsCompletedSuccessfully)
            return producer.Admit(topic, WaitAsync(appending));
        calls.Exit();
        return appending;
    }

    private async Task EndWithCommitAsync(bool isNested, CancellationToken cancellation)
    {
        try
        {
            if (!isPrepared)
                await PrepareAsync(isNested, cancellation);
            await transactions.CommitAsync(cancellation);
        }
        catch (KafkaException e) when (!transactions.MayBeCommitted)
        {
            await transactions.AbortAsync(calls);
            End(TransactionOutcome.Aborted);
            transactions.ThrowIfFenced();
            throw transactions.ToFailure(e);
        }

        End(TransactionOutcome.Committed);
    }

    private async Task PrepareAsync(bool isNested, CancellationToken cancellation)
    {
        ThrowIfFailed();
        await calls.CloseAsync().OrCancelled(cancellation);
        await producer.FlushAsync(cancellation);
        ThrowIfFailed();
        consumer?.CheckCluster(cluster);
        if (consumer is not null)
            offsets = await consumer.CommitAsync(isNested, transactions.CommitOffsetsAsync, cancellation);
        isPrepared = true;
    }

    private void BeginToEnd()
    {
        if (Interlocked.CompareExchange(ref ending, new(TaskCreationOptions.RunContinuationsAsynchronously), null) is not null)
            throw new InvalidOperationException("another call ends the transaction already");
        if (!hasEnded)
            return;
        LeaveEnd();
        throw Ended();
    }

    private void LeaveEnd() => Interlocked.Exchange(ref ending, null)!.SetResult();

    private void End(TransactionOutcome outcome)
    {
        hasEnded = true;
        consumer?.End(outcome, offsets);
    }

    private static InvalidOperationException Ended() =>
        new("the transaction has ended: begin another one with Producer.BeginTransactionAsync");

    private void ThrowIfFailed()
    {
        if (transactions.Failure is { } failure)
            throw failure;
    }

    private async ValueTask<Delivery> WaitAsync(ValueTask<Delivery> appending)
    {
        Delivery delivery;
        try
        {
            delivery = await appending;
        }
        catch (Exception e)
        {
            ExitWith(e);
            throw;
        }

        calls.Exit();
        return delivery;
    }

    // In this order: a commit that waits for the call must see its failure. After an abort, the next transaction may have begun.
    private void ExitWith(Exception failure)
    {
        if (!aborted.IsCancellationRequested)
            transactions.Fail(failure);
        calls.Exit();
    }
}
