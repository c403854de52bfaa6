using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Transactions;

/// <summary>Represents the transaction coordinator of one partition of <c>__transaction_state</c> (KIP-98, KIP-890).</summary>
/// <remarks>
/// A transaction is decided by a record, PrepareCommit or PrepareAbort. When that is committed, the producer gets its answer, and the leaders
/// of the partitions get markers. A last record follows when all have written theirs.
/// </remarks>
public sealed class TransactionShard : ICoordinatorShard
{
    private readonly TransactionConfig config;
    private readonly IShardContext context;
    private readonly TransactionTable table;
    private readonly TransactionEnding ending;
    private readonly ProducerInitialization initialization;
    private readonly TransactionPartitions partitions;
    private readonly TransactionWaits waits;
    private readonly MarkerDelivery markers;
    private readonly TransactionTimeouts timeouts;
    private readonly TransactionListing listing;

    /// <summary>Initializes the shard of a partition whose records have yet to be replayed.</summary>
    public TransactionShard(TransactionConfig config, IProducerIds producerIds, IShardContext context)
    {
        (this.config, this.context) = (config, context);
        table = new TransactionTable(Undo, context);
        ending = new TransactionEnding(table, producerIds, context);
        initialization = new ProducerInitialization(config, table, ending, producerIds, context);
        partitions = new TransactionPartitions(table, context);
        waits = new TransactionWaits(table);
        markers = new MarkerDelivery(table, waits, context);
        timeouts = new TransactionTimeouts(config, table, ending, context);
        listing = new TransactionListing(table, markers);
    }

    /// <inheritdoc/>
    public UndoLog Undo { get; } = new();

    /// <summary>Gets the number of decided transactions with a marker for a partition without a leader. Any thread may read it.</summary>
    public int MarkersWithoutLeader => markers.WithoutLeader;

    /// <summary>Gets the number of transactions whose completion could not be written and is repeated. Any thread may read it.</summary>
    public int UnwrittenCompletions => markers.Uncompleted;

    /// <inheritdoc/>
    public long StateBytes => table.Bytes;

    internal TransactionTable Table => table;

    /// <inheritdoc/>
    public void Replay(long offset, ProducerId producer, CoordinatorRecord record) => table.Replay(offset, record);

    /// <inheritdoc/>
    public void ReplayGap() => table.ReplayGap();

    /// <inheritdoc/>
    public CoordinatorResult? OnCommitted(long nowMs, long offset)
    {
        table.Committed = Math.Max(table.Committed, offset);
        return waits.OnCommitted(nowMs, markers.Begin(nowMs, offset));
    }

    /// <inheritdoc/>
    public CoordinatorResult OnLoaded(long nowMs)
    {
        table.Loaded();
        var result = new CoordinatorResult(nowMs);
        result.SetTimer(new TransactionTimeoutTimer(), config.TimeoutCheckMs);
        result.SetTimer(new IdExpirationTimer(), config.ExpirationCheckMs);
        return result;
    }

    /// <inheritdoc/>
    public CoordinatorResult OnUnloaded(long nowMs)
    {
        var result = new CoordinatorResult(nowMs);
        waits.GiveUp(null, result);
        return result;
    }

    /// <inheritdoc/>
    public CoordinatorResult OnTimer(long nowMs, TimerKey timer) =>
        (TransactionTimer)timer switch
        {
            MarkerTimer due => CoordinatorResult.Of(nowMs, result => markers.Retry(due.TransactionalId, result)),
            WaitTimer due => CoordinatorResult.Of(nowMs, result => waits.GiveUp(due.Token, result)),
            MarkerHoldTimer => markers.Release(nowMs, null, out _),
            TransactionTimeoutTimer => CoordinatorResult.Of(nowMs, timeouts.AbortOverdue),
            IdExpirationTimer => CoordinatorResult.Of(nowMs, timeouts.DeleteExpired),
        };

    /// <summary>Returns the filters that name no state.</summary>
    public static IEnumerable<string> UnknownStates(IEnumerable<string> filters) => TransactionListing.UnknownStates(filters);

    /// <summary>Handles InitProducerId for a transactional id. Answered with an <see cref="InitProducerIdResponse"/>.</summary>
    public CoordinatorResult InitProducerId(long nowMs, InitProducerIdRequest request, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs);
        initialization.Initialize(request, token, result);
        return result;
    }

    /// <summary>Adds partitions to a transaction. Answered with an <see cref="ErrorCode"/> for all of them.</summary>
    /// <param name="nowMs">The time.</param>
    /// <param name="owner">The producer.</param>
    /// <param name="added">The partitions, which exist.</param>
    /// <param name="clientVersion">The level of <c>transaction.version</c> that the producer uses.</param>
    /// <param name="token">The token to answer to.</param>
    public CoordinatorResult AddPartitions(
        long nowMs,
        in TransactionOwner owner,
        IReadOnlyCollection<TopicPartition> added,
        short clientVersion,
        ReplyToken token
    )
    {
        var result = new CoordinatorResult(nowMs);
        partitions.Add(owner, added, clientVersion, token, result);
        return result;
    }

    /// <summary>
    /// Returns whether a transaction has partitions. Answered with a list of <see cref="ErrorCode"/>, in the order of the partitions.
    /// </summary>
    public CoordinatorResult VerifyPartitions(
        long nowMs,
        in TransactionOwner owner,
        IReadOnlyList<TopicPartition> verified,
        ReplyToken token
    )
    {
        var result = new CoordinatorResult(nowMs);
        partitions.Verify(owner, verified, token, result);
        return result;
    }

    /// <summary>
    /// Handles EndTxn. Answered with an <see cref="EndTxnResponse"/> when the decision is committed; the markers follow.
    /// </summary>
    /// <param name="nowMs">The time.</param>
    /// <param name="request">The request.</param>
    /// <param name="clientVersion">The level of <c>transaction.version</c> that the producer uses.</param>
    /// <param name="token">The token to answer to.</param>
    public CoordinatorResult EndTransaction(long nowMs, EndTxnRequest request, short clientVersion, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs);
        ending.End(request, clientVersion, token, result);
        return result;
    }

    /// <summary>
    /// Waits briefly for the cause of CONCURRENT_TRANSACTIONS to end: markers that are being written, or a record that is not committed.
    /// Answered with whether it has.
    /// </summary>
    public CoordinatorResult AwaitProgress(long nowMs, string transactionalId, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs);
        waits.Add(transactionalId, token, result);
        return result;
    }

    /// <summary>
    /// Holds the markers of transactions that are decided from now on, so that logs can be cut between transactions. Answered with a
    /// <see cref="MarkerHold"/>; repeated under the same id until that is no longer <see cref="MarkerHold.Draining"/>.
    /// </summary>
    /// <param name="nowMs">The time.</param>
    /// <param name="id">Identifies the hold.</param>
    /// <param name="forMs">The time after which it ends by itself.</param>
    /// <param name="token">The token to answer to.</param>
    public CoordinatorResult HoldMarkers(long nowMs, long id, long forMs, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs);
        result.Answer(token, markers.Hold(id, forMs, result));
        return result;
    }

    /// <summary>
    /// Ends a hold. Answered with the partition and its leader epoch, which is -1 unless the hold was quiet and has lasted until now.
    /// </summary>
    public CoordinatorResult ReleaseMarkers(long nowMs, long id, ReplyToken token)
    {
        CoordinatorResult result = markers.Release(nowMs, id, out bool wasQuiet);
        result.Answer(token, (context.Partition, wasQuiet ? context.LeaderEpoch : -1));
        return result;
    }

    /// <summary>
    /// Handles ListTransactions for this shard, except the filter for names. Answered with an <see cref="ErrorCode"/> and a list of
    /// <see cref="ListTransactionsResponse.TransactionStateEntry"/>.
    /// </summary>
    public CoordinatorResult ListTransactions(long nowMs, ListTransactionsRequest request, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs);
        result.Answer(token, (ErrorCode.None, listing.List(request, nowMs)));
        return result;
    }

    /// <summary>
    /// Handles DescribeTransactions for ids of this shard. Answered with a list of
    /// <see cref="DescribeTransactionsResponse.TransactionStateEntry"/>.
    /// </summary>
    public CoordinatorResult DescribeTransactions(long nowMs, IReadOnlyList<string> transactionalIds, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs);
        result.Answer(token, transactionalIds.Select(listing.Describe).ToList());
        return result;
    }
}
