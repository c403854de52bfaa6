using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Transactions;

/// <summary>Represents whether a producer may end its transaction.</summary>
/// <param name="Error">NONE, or the error to answer.</param>
/// <param name="IsDone">Whether the transaction has ended as requested. The producer has missed the answer.</param>
internal readonly record struct EndVerdict(ErrorCode Error, bool IsDone = false)
{
    private static readonly EndVerdict Accepted = new(ErrorCode.None),
        Done = new(ErrorCode.None, IsDone: true),
        Wrong = new(ErrorCode.InvalidTxnState),
        Later = new(ErrorCode.ConcurrentTransactions),
        Fenced = new(ErrorCode.ProducerFenced),
        Unknown = new(ErrorCode.InvalidProducerIdMapping);

    /// <summary>Returns the verdict for a producer whose epoch is the same in all transactions.</summary>
    public static EndVerdict WithSharedEpoch(Transaction current, EndTxnRequest request)
    {
        if (current.Producer != request.ProducerId)
            return Unknown;
        if (current.Epoch != request.ProducerEpoch)
            return Fenced;
        return current.Status switch
        {
            TransactionStatus.Ongoing => Accepted,
            TransactionStatus.Empty => Wrong,
            _ => Repeated(current, request),
        };
    }

    /// <summary>
    /// Returns the verdict for a producer that gets another epoch with each end of a transaction, by which a repeated request is
    /// distinguished from the next one. A transaction without records may be aborted, but not committed: its records are lost.
    /// </summary>
    public static EndVerdict WithOwnEpochs(Transaction current, EndTxnRequest request)
    {
        // The epoch is that of the next transaction already, which may be aborted before it has any record.
        if (current.IsPrepared)
            return Later;
        bool hasNewId = current.Previous == request.ProducerId && current.Epoch == 0 && Transaction.IsLastEpoch(request.ProducerEpoch);
        if (current.Producer != request.ProducerId && !hasNewId)
            return Unknown;
        bool isDecided = current.Status is not (TransactionStatus.Empty or TransactionStatus.Ongoing);
        if (isDecided && (hasNewId || (current.Epoch == request.ProducerEpoch + 1 && current.Epoch != Transaction.FencingEpoch)))
            return Repeated(current, request);
        if (current.Epoch != request.ProducerEpoch)
            return Fenced;
        return current.Status == TransactionStatus.Ongoing || !request.Committed ? Accepted : Wrong;
    }

    private static EndVerdict Repeated(Transaction current, EndTxnRequest request)
    {
        if (current.IsPrepared)
            return Later;
        return current.Status == TransactionStatus.CompleteCommit == request.Committed ? Done : Wrong;
    }
}
