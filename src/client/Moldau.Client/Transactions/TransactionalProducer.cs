using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Client.Groups;
using Moldau.Client.Producing;
using Moldau.Client.Waiting;
using Moldau.Protocol;

namespace Moldau.Client.Transactions;

/// <summary>
/// Begins and ends the transactions of a producer, one after the other. Used by one <see cref="Transaction"/> at a time.
/// </summary>
/// <remarks>
/// Whatever has happened to a transaction, the next one begins with a state that the coordinator has confirmed: the last transaction has
/// ended (EndTxn), and the epoch is raised (InitProducerId with the former epoch, KIP-360) unless EndTxn has done that. If another producer
/// has the transactional id by then, this one is fenced.
/// </remarks>
internal sealed class TransactionalProducer(
    Cluster cluster,
    ProducerOptions options,
    Accumulator accumulator,
    TransactionPartitions partitions,
    TransactionRequests requests
)
{
    private TransactionSession session = TransactionSession.None;
    private volatile ProducerFencedException? fenced;
    private bool needsEnd,
        needsEpoch = true;

    /// <summary>Gets the reason why the transaction cannot be committed; null if nothing has failed.</summary>
    public KafkaException? Failure => partitions.Refusal;

    /// <summary>Gets whether the coordinator may have committed the transaction without a response.</summary>
    public bool MayBeCommitted { get; private set; }

    /// <summary>Gets a token that is cancelled when the transaction is aborted.</summary>
    public CancellationToken Stopping => partitions.Stopping;

    /// <summary>Begins a transaction. Sends a request only before the first one, and after one that has not ended in an orderly way.</summary>
    public async Task BeginAsync(CancellationToken cancellation)
    {
        ThrowIfFenced();
        // A request of the last transaction may still be in progress.
        await accumulator.EmptyAsync().OrCancelled(cancellation);
        try
        {
            if (needsEnd)
                await EndLastAsync(cancellation);
            if (needsEpoch)
                session = await requests.InitAsync(session.Identity, cancellation);
        }
        catch (ProducerFencedException e)
        {
            fenced = e;
            throw;
        }

        needsEpoch = false;

        MayBeCommitted = false;
        partitions.Begin(session);
    }

    /// <inheritdoc cref="TransactionPartitions.Fail"/>
    public void Fail(Exception reason) => partitions.Fail(reason);

    /// <summary>Adds offsets of a group to the transaction.</summary>
    public Task CommitOffsetsAsync(
        CommittingMember member,
        IReadOnlyCollection<Admin.CommittedOffset> offsets,
        CancellationToken cancellation
    )
    {
        partitions.MarkBegun();
        return requests.CommitOffsetsAsync(session, member, offsets, cancellation);
    }

    /// <summary>Commits the transaction, whose records were all delivered.</summary>
    /// <exception cref="KafkaException">The coordinator has refused the commit, or <see cref="MayBeCommitted"/> is set.</exception>
    public async Task CommitAsync(CancellationToken cancellation)
    {
        if (!partitions.HasBegun)
            return;
        int sent = 0;
        try
        {
            Continue(await requests.EndAsync(session, commits: true, () => sent++, cancellation), isAborted: false);
            partitions.Failures.Committed();
            MayBeCommitted = false;
        }
        catch (OperationCanceledException)
        {
            MayBeCommitted |= sent > 0;
            throw;
        }
        catch (KafkaException e)
        {
            // After a temporary error, the decision may be in the log of the coordinator or of its successor. INVALID_TXN_STATE answers only a
            // transaction that was aborted, by another producer or after its timeout: the coordinator confirms a repeated commit.
            MayBeCommitted = e.Code != ErrorCode.InvalidTxnState && (MayBeCommitted || sent > (e.IsRetriable ? 0 : 1));
            fenced ??= e as ProducerFencedException;
            throw;
        }
    }

    /// <summary>
    /// Aborts the transaction. If that takes longer than <see cref="ProducerOptions.CloseTimeout"/>, leaves it to the beginning of the next
    /// one. Does not throw.
    /// </summary>
    /// <param name="calls">The calls that append records, which the abort ends.</param>
    public async Task AbortAsync(OpenCalls calls)
    {
        partitions.Stop();
        needsEnd = needsEpoch = partitions.HasBegun;
        using var over = new CancellationTokenSource(options.CloseTimeout, cluster.Scheduler.Time);
        try
        {
            await calls.CloseAsync().OrCancelled(over.Token);
            await accumulator.EmptyAsync().OrCancelled(over.Token);
            // The sender may have begun it since.
            needsEnd = needsEpoch = partitions.HasBegun;
            if (needsEnd && fenced is null)
                await EndLastAsync(over.Token);
        }
        catch (ProducerFencedException e)
        {
            fenced = e;
        }
        catch (OperationCanceledException)
        {
            cluster.Logger.TransactionNotAborted(options.TransactionalId!, $"no response within {options.CloseTimeout}");
        }
        catch (KafkaException e)
        {
            cluster.Logger.TransactionNotAborted(options.TransactionalId!, e.Message);
        }
    }

    /// <summary>Returns the exception for a transaction that was aborted because of a failure.</summary>
    public TransactionFailedException ToFailure(KafkaException cause) =>
        cause as TransactionFailedException ?? partitions.Failures.Of(cause);

    /// <exception cref="ProducerFencedException">Another producer has replaced this one.</exception>
    public void ThrowIfFenced()
    {
        if (fenced is not null)
            throw new ProducerFencedException(options.TransactionalId!, fenced);
    }

    private async Task EndLastAsync(CancellationToken cancellation)
    {
        try
        {
            Continue(await requests.EndAsync(session, commits: false, static () => { }, cancellation), isAborted: true);
        }
        catch (KafkaException e) when (!e.IsRetriable && e is not ProducerFencedException)
        {
            // It has ended already, by a commit without a response or a timeout, or it has never begun.
        }

        needsEnd = false;
    }

    // Without own epochs, a late batch of an aborted transaction could be taken for one of the next. And a producer changes the protocol only
    // together with its epoch.
    private void Continue(TransactionSession next, bool isAborted)
    {
        needsEpoch = next.HasOwnEpochs != session.HasOwnEpochs || (isAborted && !session.HasOwnEpochs);
        session = session with { Identity = next.Identity };
    }
}
