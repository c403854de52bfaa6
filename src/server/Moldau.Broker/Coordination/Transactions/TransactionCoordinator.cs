using Microsoft.Extensions.Logging;
using Moldau.Broker.Backups.Points;
using Moldau.Broker.Controllers;
using Moldau.Broker.Coordination.Runtime;
using Moldau.Broker.Insight;
using Moldau.Broker.Scheduling;
using Moldau.Coordinators.Transactions;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Coordination.Transactions;

/// <summary>Represents the transaction coordinator of a node. Thread-safe.</summary>
internal sealed class TransactionCoordinator(
    TransactionCoordinatorOptions options,
    ProducerIdAllocator producerIds,
    IShardQuestions questions,
    IScheduler scheduler,
    Purgatory purgatory,
    ILogger logger,
    EventLog events
) : IMarkerHolds
{
    /// <summary>InitProducerId may wait for the record of an open transaction, the markers of its abort, and the record of that.</summary>
    private const int WaitsPerRequest = 3;

    /// <summary>Gets the runtime, which routes the operations of a transactional id to its shard.</summary>
    public CoordinatorRuntime<TransactionShard> Shards { get; } =
        new(
            new CoordinatorServices<TransactionShard>(
                options.Runtime with
                {
                    OnEvent = events.Add,
                },
                context => new TransactionShard(options.Transactions, producerIds, context),
                questions,
                scheduler,
                purgatory,
                logger
            )
        );

    /// <summary>Gets or sets what is called when the leader of some partitions asks whether a transaction has them.</summary>
    public Action<TransactionOwner, IReadOnlyList<TopicPartition>> Verifying { get; set; } = static (_, _) => { };

    /// <summary>Gives a transactional id to a producer.</summary>
    public async Task<InitProducerIdResponse> InitProducerIdAsync(InitProducerIdRequest request)
    {
        // Shards cannot wait for an id.
        await producerIds.PrepareAsync();
        return await ExecuteInTurnAsync(
            request.TransactionalId!,
            (shard, now, token) => shard.InitProducerId(now, request, token),
            static error => new InitProducerIdResponse
            {
                ErrorCode = (short)error,
                ProducerId = ProducerId.None,
                ProducerEpoch = -1,
            },
            static answer => (ErrorCode)answer.ErrorCode
        );
    }

    /// <summary>Commits or aborts a transaction. Completes when the decision is committed; the markers follow.</summary>
    public Task<EndTxnResponse> EndAsync(EndTxnRequest request, short clientVersion, Func<ErrorCode, EndTxnResponse> onError)
    {
        ShardOperation<TransactionShard> end = (shard, now, token) => shard.EndTransaction(now, request, clientVersion, token);
        // Where transactions share an epoch, a late duplicate that waited for its turn would end the next one.
        return clientVersion >= TransactionVersions.WithOwnEpochs
            ? ExecuteInTurnAsync(request.TransactionalId, end, onError, static answer => (ErrorCode)answer.ErrorCode)
            : Shards.ExecuteAsync(request.TransactionalId, end, onError);
    }

    /// <summary>Adds partitions to a transaction. Returns one error for all of them.</summary>
    public Task<ErrorCode> AddAsync(TransactionOwner owner, IReadOnlyCollection<TopicPartition> partitions, short clientVersion) =>
        ExecuteInTurnAsync(
            owner.TransactionalId,
            (shard, now, token) => shard.AddPartitions(now, owner, partitions, clientVersion, token),
            static error => error,
            static error => error
        );

    /// <summary>Returns whether a transaction has partitions: an error for each, in their order.</summary>
    public Task<List<ErrorCode>> VerifyAsync(TransactionOwner owner, IReadOnlyList<TopicPartition> partitions)
    {
        Verifying(owner, partitions);
        return Shards.ExecuteAsync(
            owner.TransactionalId,
            (shard, now, token) => shard.VerifyPartitions(now, owner, partitions, token),
            error => Enumerable.Repeat(error, partitions.Count).ToList()
        );
    }

    /// <inheritdoc/>
    public Task<IReadOnlyList<MarkerHold>> HoldAsync(long id, TimeSpan time) =>
        Shards.ExecuteOnAllAsync(
            (shard, now, token) => shard.HoldMarkers(now, id, (long)time.TotalMilliseconds, token),
            static _ => MarkerHold.Stuck
        );

    /// <inheritdoc/>
    public Task<IReadOnlyList<(int Partition, int Epoch)>> ReleaseAsync(long id) =>
        Shards.ExecuteOnAllAsync<(int, int)>((shard, now, token) => shard.ReleaseMarkers(now, id, token), static _ => (-1, -1));

    // A producer is answered before the markers of its transaction are written, so its next request usually finds them on their way. It is
    // repeated here as soon as it can succeed; clients and brokers would repeat it after a pause.
    private async Task<T> ExecuteInTurnAsync<T>(
        string transactionalId,
        ShardOperation<TransactionShard> operation,
        Func<ErrorCode, T> onError,
        Func<T, ErrorCode> errorOf
    )
    {
        for (int waits = 0; ; waits++)
        {
            T answer = await Shards.ExecuteAsync(transactionalId, operation, onError);
            if (errorOf(answer) != ErrorCode.ConcurrentTransactions || waits == WaitsPerRequest || !await ProgressAsync(transactionalId))
                return answer;
        }
    }

    private Task<bool> ProgressAsync(string transactionalId) =>
        Shards.ExecuteAsync(transactionalId, (shard, now, token) => shard.AwaitProgress(now, transactionalId, token), static _ => false);
}
