using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Transactions;

/// <summary>
/// Handles InitProducerId: gives a transactional id to a producer, which fences the previous one. An open transaction of that is aborted
/// first, and the request is repeated (KIP-98, KIP-360).
/// </summary>
internal sealed class ProducerInitialization(
    TransactionConfig config,
    TransactionTable table,
    TransactionEnding ending,
    IProducerIds producerIds,
    IShardContext context
)
{
    // The ids whose former epoch is not remembered yet. The completion of a write follows some time after its commit.
    private readonly HashSet<string> writing = new(StringComparer.Ordinal);

    public void Initialize(InitProducerIdRequest request, ReplyToken token, CoordinatorResult result)
    {
        ErrorCode error = TryInitialize(request, result, out Transaction? next);
        if (error == ErrorCode.None)
            result.AnswerWhenCommitted(
                token,
                new InitProducerIdResponse { ProducerId = next!.Producer, ProducerEpoch = next.Epoch },
                Refused
            );
        else if (result.HasWrites)
            result.AnswerWhenCommitted(token, Refused(error), Refused);
        else
            result.Answer(token, Refused(error));
    }

    private static InitProducerIdResponse Refused(ErrorCode error) =>
        new()
        {
            ErrorCode = (short)error,
            ProducerId = ProducerId.None,
            ProducerEpoch = -1,
        };

    private ErrorCode TryInitialize(InitProducerIdRequest request, CoordinatorResult result, out Transaction? next)
    {
        next = null;
        if (Refuse(request) is not ErrorCode.None and var refused)
            return refused;
        if (table.Find(request.TransactionalId!) is not { } current)
            return context.AdmitsNew() ? TryCreate(request, result, out next) : CoordinatorErrors.NoMemory;
        if (table.IsPending(current) || writing.Contains(current.Id))
            return table.PendingError;
        if (current.IsPrepared)
            return ErrorCode.ConcurrentTransactions;
        bool continues = request.ProducerId >= 0;
        if (continues && !IsKnown(current, new ProducerId(request.ProducerId), request.ProducerEpoch))
            return ErrorCode.ProducerFenced;
        if (current.Status == TransactionStatus.Ongoing)
            return Abort(current, continues, result);
        return TryReplace(current, request, continues, result, out next);
    }

    private ErrorCode Abort(Transaction current, bool continues, CoordinatorResult result)
    {
        if (ending.Fence(current, result) is not ErrorCode.None and var refusal)
            return refusal;
        // A producer that continues has given up its own transaction.
        if (!continues)
            result.Report(TransactionEvents.Replaced(current));
        return ErrorCode.ConcurrentTransactions;
    }

    private ErrorCode Refuse(InitProducerIdRequest request)
    {
        if (request.Enable2Pc && !config.AllowsTwoPhaseCommit)
            return ErrorCode.TransactionalIdAuthorizationFailed;
        // Kafka 4.4 does not implement it either.
        if (request.KeepPreparedTxn)
            return ErrorCode.UnsupportedVersion;
        return request.Enable2Pc || (request.TransactionTimeoutMs > 0 && request.TransactionTimeoutMs <= config.MaxTimeoutMs)
            ? ErrorCode.None
            : ErrorCode.InvalidTransactionTimeout;
    }

    private static int TimeoutMsOf(InitProducerIdRequest request) =>
        request.Enable2Pc ? TransactionTimeouts.NoTimeout : request.TransactionTimeoutMs;

    private ErrorCode TryCreate(InitProducerIdRequest request, CoordinatorResult result, out Transaction? next)
    {
        next = null;
        ProducerId producer = producerIds.Take();
        if (producer == ProducerId.None)
            return ErrorCode.CoordinatorLoadInProgress;
        next = new Transaction
        {
            Id = request.TransactionalId!,
            Producer = producer,
            Previous = producer,
            Epoch = 0,
            TimeoutMs = TimeoutMsOf(request),
            UpdatedMs = result.NowMs,
        };
        Write(next, former: -1, result);
        return ErrorCode.None;
    }

    // The producer id may have changed with the answer that the producer has missed.
    private static bool IsKnown(Transaction current, ProducerId producer, short epoch) =>
        producer == current.Producer || (producer == current.Previous && Transaction.IsLastEpoch(epoch));

    private ErrorCode TryReplace(
        Transaction current,
        InitProducerIdRequest request,
        bool continues,
        CoordinatorResult result,
        out Transaction? next
    )
    {
        next = current with
        {
            Previous = current.Producer,
            Next = ProducerId.None,
            TimeoutMs = TimeoutMsOf(request),
            Status = TransactionStatus.Empty,
            Partitions = new HashSet<TopicPartition>(),
            StartMs = -1,
            UpdatedMs = result.NowMs,
        };
        short former = continues ? current.Epoch : (short)-1;
        if (current.IsExhausted && (!continues || request.ProducerEpoch == current.Epoch))
        {
            ProducerId producer = producerIds.Take();
            if (producer == ProducerId.None)
                return ErrorCode.CoordinatorLoadInProgress;
            next = next with { Producer = producer, Epoch = 0 };
        }
        else if (!continues || request.ProducerEpoch == current.Epoch)
        {
            next = next with { Epoch = (short)(current.Epoch + 1) };
        }
        else if (request.ProducerEpoch == table.FormerEpochOf(current))
        {
            // The producer has missed the answer to its last request. Nobody has replaced it since.
            former = request.ProducerEpoch;
        }
        else
        {
            return ErrorCode.ProducerFenced;
        }

        Write(next, former, result);
        return ErrorCode.None;
    }

    private void Write(Transaction next, short former, CoordinatorResult result)
    {
        result.Append(next.ToRecord(context.Cluster.FeatureLevel(TransactionVersions.FeatureName)));
        writing.Add(next.Id);
        result.WhenCompleted(
            (_, _) =>
            {
                writing.Remove(next.Id);
                table.Remember(next, former);
            }
        );
    }
}
