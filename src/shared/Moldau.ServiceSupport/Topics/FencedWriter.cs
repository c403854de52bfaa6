using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Security;

namespace Moldau.ServiceSupport.Topics;

/// <summary>
/// Writes changes to a topic, one at a time, in transactions with an id that all instances of a service share
/// (docs/design/who-is-in-charge.md#fenced-writer). A change is committed only if nothing was written between the records on which it was
/// decided and its own. Thread-safe.
/// </summary>
internal sealed class FencedWriter<TState>(
    KafkaClient client,
    TopicFollower<TState> follower,
    string transactionalId,
    IScheduler scheduler,
    ILogger logger
) : IAsyncDisposable
    where TState : class
{
    private const int LongestPauseMs = 250;

    // How long a node that had the id waits for an open transaction. Another node may have taken the id and crashed: taking it again ends
    // that node's transaction.
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);

    private readonly ProducerOptions options = new()
    {
        TransactionalId = transactionalId,
        Linger = TimeSpan.Zero,
        // The next producer ends a transaction that this one leaves open.
        CloseTimeout = TimeSpan.FromSeconds(1),
    };

    private readonly Permits turn = new(1);
    private Producer? producer;
    private volatile bool isInDoubt;

    /// <summary>Gets whether a change has failed, and may still appear in the topic.</summary>
    public bool IsInDoubt => isInDoubt;

    /// <summary>Decides on a change by the whole topic, and writes it. When it returns, the follower has replayed the records.</summary>
    /// <param name="decide">Returns a result and the records for a state; none if nothing changes. Other changes wait meanwhile.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <returns>The result of the last decision.</returns>
    /// <exception cref="KafkaException">The change has failed, or its outcome is unknown.</exception>
    public async Task<TResult> WriteAsync<TResult>(
        Func<TState, (TResult Result, IReadOnlyList<ProducerRecord> Records)> decide,
        CancellationToken cancellation
    )
    {
        await turn.AcquireAsync(1, cancellation);
        try
        {
            while (true)
            {
                (bool isDone, TResult? result) = await AttemptAsync(decide, cancellation);
                if (isDone)
                    return result!;
                await CloseProducerAsync();
                // At once, two nodes would take the id from each other again and again.
                await scheduler.Delay(TimeSpan.FromMilliseconds(RandomPauseMs()), cancellation);
            }
        }
        catch
        {
            // A new producer begins only when the markers of the last transaction are written.
            await CloseProducerAsync();
            throw;
        }
        finally
        {
            turn.Release(1);
        }
    }

    /// <summary>Waits for the change in progress, which has to be cancelled, and closes the producer.</summary>
    public async ValueTask DisposeAsync()
    {
        await turn.AcquireAsync(1, CancellationToken.None);
        await CloseProducerAsync();
        turn.Release(1);
    }

    // It is not done if another writer has come between, and nothing was committed.
    private async Task<(bool IsDone, TResult? Result)> AttemptAsync<TResult>(
        Func<TState, (TResult, IReadOnlyList<ProducerRecord>)> decide,
        CancellationToken cancellation
    )
    {
        try
        {
            bool hadId = producer is not null;
            await using Transaction transaction = await BeginAsync(cancellation);
            if (await ReadToEndAsync(hadId ? Patience : Timeout.InfiniteTimeSpan, cancellation) is not { } view)
                return (false, default);
            isInDoubt = false;
            (TResult result, IReadOnlyList<ProducerRecord> records) = decide(view.State);
            return (records.Count == 0 || await CommitAsync(transaction, view, records, cancellation), result);
        }
        catch (KafkaException e) when (e is ProducerFencedException || (e is TransactionFailedException && !IsRefusal(e)))
        {
            Report(e);
            return (false, default);
        }
    }

    // Others may have written until this node got the id, and the last stable offset can be below their records.
    private async Task<TopicView<TState>?> ReadToEndAsync(TimeSpan patience, CancellationToken cancellation)
    {
        TopicView<TState> known = follower.View!;
        IReadOnlyDictionary<int, long> end = await follower.EndsAsync(known, cancellation);
        using var over = new CancellationTokenSource(patience, scheduler.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancellation);
        try
        {
            return await follower.ReadToAsync(known, end, either.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    private async Task<bool> CommitAsync(
        Transaction transaction,
        TopicView<TState> view,
        IReadOnlyList<ProducerRecord> records,
        CancellationToken cancellation
    )
    {
        List<Delivery> deliveries = [];
        foreach (ProducerRecord record in records)
            deliveries.Add(await transaction.EnqueueAsync(record with { Partition = 0 }, cancellation));
        if (
            await FindOffsetAsync(deliveries[0], cancellation) is not { } first
            || await FindOffsetAsync(deliveries[^1], cancellation) is not { } last
        )
            return false;
        // The end may have come from a leader that was replaced, and writers without the id are not fenced.
        if (first < view.Position || (await follower.ReadToAsync(view, At(first), cancellation)).State != view.State)
            return false;
        WriteReceipt receipt = new(first, last);
        follower.Watch(receipt);
        isInDoubt = true;
        try
        {
            await transaction.CommitAsync(cancellation);
        }
        catch (ProducerFencedException)
        {
            // An earlier request for the commit may have succeeded. The topic tells: repeating a deletion could delete another version.
        }

        // The coordinator confirms a commit before readers get its records, and the next request has to find them on every node.
        await follower.ReadToAsync(view, At(receipt.End), cancellation);
        isInDoubt = false;
        return receipt.Problem is { } problem
            ? throw new KafkaException(
                ErrorCode.InvalidRecord,
                $"another writer has written to '{follower.Topic.Name}' during a change: {problem}"
            )
            : receipt.IsCommitted;
    }

    private static Dictionary<int, long> At(long offset) => new() { [0] = offset };

    private async Task<long?> FindOffsetAsync(Delivery delivery, CancellationToken cancellation)
    {
        try
        {
            // The offset of a batch that was repeated can be unknown.
            return (await delivery.AsTask().OrCancelled(cancellation)).Offset is >= 0 and var offset ? offset : null;
        }
        catch (KafkaException e) when (!IsRefusal(e))
        {
            Report(e);
            return null;
        }
    }

    // Another attempt would fail in the same way.
    private static bool IsRefusal(KafkaException failure) =>
        AccessErrors.IsRefusal(failure.Code)
        || failure.Code
            is ErrorCode.MessageTooLarge
                or ErrorCode.RecordListTooLarge
                or ErrorCode.InvalidRecord
                or ErrorCode.InvalidTimestamp
        || (failure.InnerException is KafkaException cause && IsRefusal(cause));

    // Instances take the id from each other all the time.
    private void Report(KafkaException failure) =>
        logger.ChangeRepeated(
            failure is ProducerFencedException ? LogLevel.Debug : LogLevel.Information,
            follower.Topic.Service,
            failure.Message
        );

    private async Task<Transaction> BeginAsync(CancellationToken cancellation)
    {
        if (producer is null)
            await CheckCompactionAsync(cancellation);
        producer ??= new Producer(client, options);
        return await producer.BeginTransactionAsync(cancellation: cancellation);
    }

    // Others may have created the topic, for example a client that only asked for it.
    private async Task CheckCompactionAsync(CancellationToken cancellation)
    {
        IReadOnlyList<ConfigEntry> settings;
        try
        {
            settings = await client.Admin.Configs.DescribeAsync(
                new ConfigResource(ConfigResourceType.Topic, follower.Topic.Name),
                cancellation: cancellation
            );
        }
        catch (KafkaException e) when (e.Code is ErrorCode.TopicAuthorizationFailed or ErrorCode.UnknownTopicOrPartition)
        {
            // The service's user may not see the settings, or the broker does not know yet that the topic was created.
            return;
        }

        if (settings.Any(static setting => setting is { Name: "cleanup.policy", Value: not "compact" }))
            throw new KafkaException(
                ErrorCode.PolicyViolation,
                $"retention would delete the {follower.Topic.Content} in the topic '{follower.Topic.Name}': set cleanup.policy=compact for it"
            );
    }

    private int RandomPauseMs()
    {
        Span<byte> random = stackalloc byte[2];
        scheduler.FillRandom(random);
        return BitConverter.ToUInt16(random) % LongestPauseMs;
    }

    private async Task CloseProducerAsync()
    {
        if (producer is { } former)
            await former.DisposeAsync();
        producer = null;
    }
}
