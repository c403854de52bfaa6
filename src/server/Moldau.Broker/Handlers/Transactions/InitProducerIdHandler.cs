using Moldau.Broker.Controllers;
using Moldau.Broker.Coordination.Transactions;
using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>
/// InitProducerId (key 22, v0-6): assigns an id to an idempotent producer, or gives a transactional id to a producer and fences the previous
/// one.
/// </summary>
/// <remarks>
/// v3 continues a producer (KIP-360), v4 PRODUCER_FENCED, v6 two-phase commit (KIP-939). v6 may still change in Kafka and is served only with
/// <c>unstable.api.versions.enable</c>. Errors: INVALID_REQUEST (an empty transactional id, or half of an id and epoch),
/// INVALID_TRANSACTION_TIMEOUT, CONCURRENT_TRANSACTIONS, PRODUCER_FENCED (before v4 INVALID_PRODUCER_EPOCH), NOT_COORDINATOR,
/// COORDINATOR_LOAD_IN_PROGRESS (also if the controller has not assigned a block of ids, or the node has no memory for another producer),
/// COORDINATOR_NOT_AVAILABLE, TRANSACTIONAL_ID_AUTHORIZATION_FAILED, CLUSTER_AUTHORIZATION_FAILED.
/// </remarks>
internal sealed class InitProducerIdHandler(
    ProducerIdAllocator producerIds,
    TransactionCoordinator transactions,
    StateAccount memory,
    bool servesUnstable
) : ApiHandler<InitProducerIdRequest, InitProducerIdResponse>(ApiKey.InitProducerId, 0, servesUnstable ? HighestUnstable : HighestStable)
{
    private const short HighestStable = 5,
        HighestUnstable = 6;
    private const short FencedSince = 4;

    protected internal override async ValueTask HandleAsync(Context context)
    {
        InitProducerIdRequest request = context.Request;
        InitProducerIdResponse response = context.Response;
        response.ProducerId = ProducerId.None;
        response.ProducerEpoch = -1;
        ErrorCode error = Check(context);
        if (error == ErrorCode.None && (request.TransactionalId?.Length == 0 || request.ProducerId < 0 != request.ProducerEpoch < 0))
            error = ErrorCode.InvalidRequest;
        if (error != ErrorCode.None)
        {
            response.ErrorCode = (short)error;
            return;
        }

        if (request.TransactionalId is not null)
        {
            InitProducerIdResponse answer = await transactions.InitProducerIdAsync(request);
            response.ErrorCode = (short)TransactionErrors.For((ErrorCode)answer.ErrorCode, context.Version >= FencedSince);
            response.ProducerId = answer.ProducerId;
            response.ProducerEpoch = answer.ProducerEpoch;
            return;
        }

        if (!(request.ProducerId < 0 ? memory.AdmitsNew() : memory.AdmitsMore()) || await producerIds.NextAsync() is not { } id)
        {
            response.ErrorCode = (short)ErrorCode.CoordinatorLoadInProgress;
            return;
        }

        response.ProducerId = id;
        response.ProducerEpoch = 0;
    }

    // Whoever may write to a topic may also do it idempotently (KIP-679).
    private static ErrorCode Check(Context context)
    {
        if (context.Request.TransactionalId is { } transactionalId)
        {
            ErrorCode error = context.Check(ResourceType.TransactionalId, transactionalId);
            return
                error == ErrorCode.None
                && context.Request.Enable2Pc
                && !context.Access.Allows(AclOperation.TwoPhaseCommit, ResourceType.TransactionalId, transactionalId)
                ? ErrorCode.TransactionalIdAuthorizationFailed
                : error;
        }

        return context.Access.IsRestricted && context.Access.AllowsOnAny(AclOperation.Write, ResourceType.Topic)
            ? ErrorCode.None
            : context.Check(ResourceType.Cluster, Access.ClusterName);
    }
}
