using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Client.Producing;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Client.Transactions;

/// <summary>
/// Numbers the batches of the current transaction, and adds their partitions to it before they are sent, unless brokers do that
/// (<see cref="TransactionSession.HasOwnEpochs"/>). The accumulator's lock guards the state.
/// </summary>
/// <remarks>
/// The first record that fails makes the transaction fail: it cannot be committed, and its other batches are not sent any more. Unlike an
/// idempotent producer, a transactional one never raises its epoch itself, because another producer may have the next one.
/// </remarks>
internal sealed class TransactionPartitions(
    Cluster cluster,
    Accumulator accumulator,
    TransactionRequests requests,
    TransactionFailures failures,
    Signal work
) : IBatchNumbering
{
    private const short LastProduceWithSharedEpoch = 11,
        FirstProduceWithOwnEpochs = 12;

    private readonly BackgroundTask request = new(cluster.Scheduler, work);
    private readonly HashSet<TopicPartition> added = [];
    private readonly HashSet<TopicPartition> missing = [];
    private CancellationTokenSource stopping = new();
    private TransactionSession session = TransactionSession.None;
    private volatile Exception? failure;
    private volatile bool isStopped;
    private volatile bool hasBegun;

    /// <summary>Gets the source of the exceptions of failed transactions.</summary>
    public TransactionFailures Failures => failures;

    /// <summary>Gets whether a broker may know of the transaction.</summary>
    public bool HasBegun => hasBegun;

    /// <summary>Gets a token that is cancelled when the transaction is aborted.</summary>
    public CancellationToken Stopping => stopping.Token;

    /// <inheritdoc/>
    public KafkaException? LastFailure => failure as KafkaException;

    /// <inheritdoc/>
    public KafkaException? Refusal => failure is not null || isStopped ? failures.Of(failure) : null;

    /// <summary>Begins a transaction, after all batches of the last one have ended.</summary>
    public void Begin(TransactionSession next)
    {
        lock (accumulator.Gate)
        {
            session = next;
            failures.Begin();
            added.Clear();
            missing.Clear();
            stopping = new CancellationTokenSource();
            hasBegun = false;
            failure = null;
            isStopped = false;
        }
    }

    /// <summary>Notes that the coordinator will know of the transaction, by other requests than those for partitions.</summary>
    public void MarkBegun() => hasBegun = true;

    /// <summary>Makes the transaction fail. The first reason counts.</summary>
    public void Fail(Exception reason)
    {
        lock (accumulator.Gate)
        {
            // Only the first failure wakes the sender, which may report the others itself.
            if (failure is not null)
                return;
            failure = reason;
        }

        work.Set();
    }

    /// <summary>Fails the remaining batches, and ends the calls that wait for metadata or memory.</summary>
    public void Stop()
    {
        isStopped = true;
        stopping.Cancel();
        work.Set();
    }

    /// <inheritdoc/>
    public bool TryIdentify(PartitionQueue queue)
    {
        if (failure is not null || isStopped)
            return false;
        if (!session.HasOwnEpochs && !added.Contains(queue.Partition))
        {
            missing.Add(queue.Partition);
            return false;
        }

        queue.Identify(session.Identity);
        hasBegun = true;
        return true;
    }

    /// <inheritdoc/>
    public void RequestIfMissing(CancellationToken cancellation)
    {
        if (request.IsRunning)
            return;
        TopicPartition[] wanted;
        TransactionSession current;
        CancellationToken stopped;
        lock (accumulator.Gate)
        {
            if (missing.Count == 0 || failure is not null || isStopped)
                return;
            wanted = [.. missing];
            missing.Clear();
            (current, stopped) = (session, stopping.Token);
            hasBegun = true;
        }

        request.Start("transaction partitions", () => AddAsync(current, wanted, stopped, cancellation));
    }

    /// <inheritdoc/>
    public short VersionFor(KafkaConnection connection, short highest) =>
        session.HasOwnEpochs
            ? connection.VersionOf(ApiKey.Produce, FirstProduceWithOwnEpochs, highest)
            : connection.VersionOf(ApiKey.Produce, Math.Min(highest, LastProduceWithSharedEpoch));

    private async Task AddAsync(
        TransactionSession current,
        TopicPartition[] wanted,
        CancellationToken stopped,
        CancellationToken cancellation
    )
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stopped, cancellation);
        try
        {
            await requests.AddPartitionsAsync(current, wanted, either.Token);
            lock (accumulator.Gate)
            {
                if (!stopped.IsCancellationRequested)
                    added.UnionWith(wanted);
            }
        }
        catch (OperationCanceledException)
        {
            // The transaction was aborted, or the producer is closed.
        }
        catch (KafkaException e)
        {
            if (!stopped.IsCancellationRequested)
                Fail(e);
        }
    }
}
