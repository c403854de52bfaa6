using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Coordination.Transactions;
using Moldau.Broker.Partitions;
using Moldau.Coordinators.Runtime;
using Moldau.Coordinators.Transactions;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>Verifies the transaction of a TxnOffsetCommit before its offsets are written (KIP-890).</summary>
/// <remarks>
/// Errors: INVALID_PRODUCER_EPOCH, INVALID_PRODUCER_ID_MAPPING, INVALID_TXN_STATE, TRANSACTION_ABORTABLE, CONCURRENT_TRANSACTIONS,
/// NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE.
/// </remarks>
internal sealed class OffsetVerification(
    GroupCoordinator groups,
    PartitionFinder partitions,
    TransactionVerifier verifier,
    Func<bool> isEnabled
)
{
    /// <summary>The first version whose producers leave it to the brokers to add the offsets to a transaction.</summary>
    private const short AddsOffsetsSince = 5;

    /// <summary>The first version whose producers know TRANSACTION_ABORTABLE.</summary>
    private const short IsAbortableSince = 4;

    /// <summary>Returns the transaction with which the offsets can be written, or the error that prevents it.</summary>
    public async ValueTask<(ErrorCode Error, TransactionalWrite Transaction)> VerifyAsync(TxnOffsetCommitRequest request, short version)
    {
        bool adds = version >= AddsOffsetsSince;
        var owner = new TransactionOwner(request.TransactionalId, new ProducerId(request.ProducerId), request.ProducerEpoch);
        if (!adds && !isEnabled())
            return (ErrorCode.None, new TransactionalWrite(owner.Producer, owner.Epoch, null));
        var offsets = new TopicPartition(TopicNames.ConsumerOffsets, groups.Shards.PartitionOf(request.GroupId));
        bool isLed =
            partitions.Find(offsets.Topic, offsets.Partition, out IPartition? hosted) == ErrorCode.None
            && hosted!.CheckLeader(LeaderEpoch.None) == ErrorCode.None;
        if (!isLed)
            return (ErrorCode.NotCoordinator, default);
        // Coordinators write without sequence numbers.
        ErrorCode error = hosted!.Writer.BeginVerification(owner.Producer, owner.Epoch, sequence: -1, adds, out VerificationGuard guard);
        if (error == ErrorCode.KafkaStorageError)
            error = CoordinatorErrors.NoMemory;
        if (error == ErrorCode.None && guard != VerificationGuard.None)
            error = ToClient((await verifier.VerifyAsync(owner, [offsets], adds))[0], version);
        return (error, new TransactionalWrite(owner.Producer, owner.Epoch, guard));
    }

    // COORDINATOR_LOAD_IN_PROGRESS makes clients repeat the request without looking for another coordinator.
    private static ErrorCode ToClient(ErrorCode error, short version) =>
        error switch
        {
            ErrorCode.ProducerFenced => ErrorCode.InvalidProducerEpoch,
            ErrorCode.TransactionAbortable when version < IsAbortableSince => ErrorCode.InvalidTxnState,
            ErrorCode.ClusterAuthorizationFailed => ErrorCode.InvalidTxnState,
            ErrorCode.NetworkException => ErrorCode.CoordinatorLoadInProgress,
            // A healthy producer gets it from a new coordinator whose log is not committed yet. Older Java producers take it for fatal.
            ErrorCode.ConcurrentTransactions when version < IsAbortableSince => ErrorCode.CoordinatorLoadInProgress,
            _ => error,
        };
}
