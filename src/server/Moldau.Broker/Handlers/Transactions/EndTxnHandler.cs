using Moldau.Broker.Coordination.Transactions;
using Moldau.Broker.Requests;
using Moldau.Coordinators.Transactions;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>EndTxn (key 26, v0-5): commits or aborts a transaction. Answered when the decision is committed; the markers follow.</summary>
/// <remarks>
/// v2 PRODUCER_FENCED; v5 returns the id and epoch of the next transaction (KIP-890). Errors: INVALID_REQUEST (an empty transactional id),
/// INVALID_PRODUCER_ID_MAPPING, INVALID_TXN_STATE, CONCURRENT_TRANSACTIONS, PRODUCER_FENCED (before v2 INVALID_PRODUCER_EPOCH),
/// NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, TRANSACTIONAL_ID_AUTHORIZATION_FAILED.
/// </remarks>
internal sealed class EndTxnHandler(TransactionCoordinator transactions, StalledOffsets stalled)
    : ApiHandler<EndTxnRequest, EndTxnResponse>(ApiKey.EndTxn, 0, 5)
{
    private const short FencedSince = 2,
        OwnEpochsSince = 5;

    protected internal override async ValueTask HandleAsync(Context context)
    {
        EndTxnRequest request = context.Request;
        ErrorCode refusal = context.Check(ResourceType.TransactionalId, request.TransactionalId);
        if (refusal == ErrorCode.None && request.TransactionalId.Length == 0)
            refusal = ErrorCode.InvalidRequest;
        if (refusal == ErrorCode.None && context.Connection.IsLibrdkafka)
            stalled.Ended(request.TransactionalId);
        short clientVersion = context.Version >= OwnEpochsSince ? TransactionVersions.WithOwnEpochs : (short)0;
        EndTxnResponse answer = refusal != ErrorCode.None ? Refused(refusal) : await transactions.EndAsync(request, clientVersion, Refused);
        context.Response.ErrorCode = (short)TransactionErrors.For((ErrorCode)answer.ErrorCode, context.Version >= FencedSince);
        context.Response.ProducerId = answer.ProducerId;
        context.Response.ProducerEpoch = answer.ProducerEpoch;
    }

    private static EndTxnResponse Refused(ErrorCode error) =>
        new()
        {
            ErrorCode = (short)error,
            ProducerId = ProducerId.None,
            ProducerEpoch = -1,
        };
}
