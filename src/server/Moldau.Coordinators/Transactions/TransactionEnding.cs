using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Transactions;

/// <summary>
/// Decides transactions: at the request of their producer (EndTxn), or when it is replaced or too slow. The decision is a record; markers
/// follow when it is committed.
/// </summary>
internal sealed class TransactionEnding(TransactionTable table, IProducerIds producerIds, IShardContext context)
{
    private short ServerVersion => context.Cluster.FeatureLevel(TransactionVersions.FeatureName);

    /// <summary>Handles EndTxn.</summary>
    /// <param name="request">The request.</param>
    /// <param name="clientVersion">The level of <c>transaction.version</c> that the producer uses.</param>
    /// <param name="token">The token to answer to.</param>
    /// <param name="result">The result to add to.</param>
    public void End(EndTxnRequest request, short clientVersion, ReplyToken token, CoordinatorResult result)
    {
        ErrorCode error = TryEnd(request, clientVersion, result, out Transaction? ended);
        EndTxnResponse answer = Answer(error, error == ErrorCode.None && clientVersion >= TransactionVersions.WithOwnEpochs ? ended : null);
        // A repeated request finds the transaction complete only after its decision was committed.
        if (result.HasWrites)
            result.AnswerWhenCommitted(token, answer, static failure => Answer(failure, null));
        else
            result.Answer(token, answer);
    }

    /// <summary>
    /// Aborts the transaction of a producer, which cannot write any more. Returns COORDINATOR_LOAD_IN_PROGRESS if that has to be repeated.
    /// </summary>
    public ErrorCode Fence(Transaction current, CoordinatorResult result) =>
        Decide(
            current with
            {
                Epoch = EpochToFence(current),
            },
            TransactionStatus.PrepareAbort,
            // A new producer id would be open to a producer that is fenced already, as to one that has missed the answer.
            ServerVersion >= TransactionVersions.WithOwnEpochs
            && current.Epoch != Transaction.FencingEpoch
                ? ServerVersion
                : (short)0,
            result,
            out _
        );

    /// <summary>Returns the state of a decided transaction whose markers are written.</summary>
    public static Transaction AfterMarkers(Transaction decided, long nowMs)
    {
        bool changesProducer = decided.HasOwnEpochs && decided.Next != ProducerId.None;
        return decided with
        {
            Status = decided.Status == TransactionStatus.PrepareCommit ? TransactionStatus.CompleteCommit : TransactionStatus.CompleteAbort,
            Previous = decided.Producer,
            Producer = changesProducer ? decided.Next : decided.Producer,
            Epoch =
                decided.PrecedesGap ? Transaction.FencingEpoch
                : changesProducer ? (short)0
                : decided.Epoch,
            Next = ProducerId.None,
            Partitions = new HashSet<TopicPartition>(),
            UpdatedMs = nowMs,
        };
    }

    private static EndTxnResponse Answer(ErrorCode error, Transaction? ended) =>
        new()
        {
            ErrorCode = (short)error,
            ProducerId = ended?.Producer ?? ProducerId.None,
            ProducerEpoch = ended?.Epoch ?? -1,
        };

    private ErrorCode TryEnd(EndTxnRequest request, short clientVersion, CoordinatorResult result, out Transaction? ended)
    {
        ended = table.Find(request.TransactionalId);
        if (ended is null)
            return ErrorCode.InvalidProducerIdMapping;
        EndVerdict verdict =
            clientVersion >= TransactionVersions.WithOwnEpochs
                ? EndVerdict.WithOwnEpochs(ended, request)
                : EndVerdict.WithSharedEpoch(ended, request);
        if (verdict.Error != ErrorCode.None && table.IsPending(ended))
            return table.PendingError;
        if (verdict.IsDone || verdict.Error != ErrorCode.None)
            return verdict.Error;
        TransactionStatus status = request.Committed ? TransactionStatus.PrepareCommit : TransactionStatus.PrepareAbort;
        ErrorCode error = Decide(ended, status, clientVersion, result, out Transaction? decided);
        ended = decided is null ? ended : AfterMarkers(decided, result.NowMs);
        return error;
    }

    // With own epochs the decision itself increases the epoch. Without, the epoch is increased here.
    private short EpochToFence(Transaction current) =>
        ServerVersion >= TransactionVersions.WithOwnEpochs || current.Epoch == Transaction.FencingEpoch
            ? current.Epoch
            : (short)(current.Epoch + 1);

    private ErrorCode Decide(
        Transaction current,
        TransactionStatus status,
        short clientVersion,
        CoordinatorResult result,
        out Transaction? decided
    )
    {
        decided = null;
        bool hasOwnEpochs = clientVersion >= TransactionVersions.WithOwnEpochs;
        ProducerId next = ProducerId.None;
        if (hasOwnEpochs && current.IsExhausted)
        {
            next = producerIds.Take();
            if (next == ProducerId.None)
                return ErrorCode.CoordinatorLoadInProgress;
        }

        decided = current with
        {
            Status = status,
            Previous = current.Producer,
            Next = next,
            Epoch = hasOwnEpochs && current.Epoch < Transaction.FencingEpoch ? (short)(current.Epoch + 1) : current.Epoch,
            StartMs = current.Status == TransactionStatus.Ongoing ? current.StartMs : result.NowMs,
            UpdatedMs = result.NowMs,
            ClientVersion = clientVersion,
        };
        result.Append(decided.ToRecord(ServerVersion));
        return ErrorCode.None;
    }
}
