using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Storage.Producers;

/// <summary>Represents the result of a sequence check.</summary>
/// <param name="Error">The error; none if the batch may be appended or is a duplicate.</param>
/// <param name="Message">The error message.</param>
/// <param name="Duplicate">The earlier batch if this one is a duplicate.</param>
internal readonly record struct SequenceVerdict(ErrorCode Error, string? Message, ProducedBatch? Duplicate)
{
    /// <summary>Gets whether the batch may be appended, and is the first one of its producer that the log knows.</summary>
    public bool IsFirst { get; init; }
}

/// <summary>
/// Checks a batch against the state of its producer before a leader's append (KIP-98, KIP-360, KIP-890), in this order: whether it is a
/// retry, the epoch, the guard of a new transaction, the sequence. A retry has the same sequence numbers as one of the last five batches.
/// An unknown producer may start with any number, and a new epoch starts with 0. Otherwise the next number is required.
/// </summary>
internal static class SequenceCheck
{
    /// <summary>Checks a batch against the state of its producer.</summary>
    public static SequenceVerdict Check(
        ProducerStateTable states,
        in RecordBatchHeader batch,
        in TransactionMarker? marker,
        in AppendContext context
    )
    {
        ProducerState? producer = states.Find(batch.ProducerId);
        if (marker is { } end)
            return producer is null ? default : CheckMarker(producer, batch, end, context.TransactionVersion);
        bool isFromClient = context.Origin == AppendOrigin.Client;
        if (
            isFromClient
            && !batch.IsControl
            && producer?.FindDuplicate(batch.ProducerEpoch, batch.BaseSequence, batch.LastSequence) is { } duplicate
        )
            return new SequenceVerdict(ErrorCode.None, null, duplicate);
        if (producer is not null && batch.ProducerEpoch < producer.Epoch)
            return Refuse(
                ErrorCode.InvalidProducerEpoch,
                $"epoch {batch.ProducerEpoch} of producer {producer.Id} is below the last seen, {producer.Epoch}"
            );
        if (
            batch.IsTransactional
            && context.Guard is { } guard
            && producer?.HasTransaction(batch.ProducerEpoch) != true
            && states.Verifications?.Allows(batch.ProducerId, guard) != true
        )
            return Refuse(
                ErrorCode.InvalidTxnState,
                $"the transaction of producer {batch.ProducerId} has ended, or does not have this partition"
            );
        return CheckSequence(states, producer, batch, isFromClient);
    }

    private static SequenceVerdict CheckSequence(
        ProducerStateTable states,
        ProducerState? producer,
        in RecordBatchHeader batch,
        bool isFromClient
    )
    {
        if (isFromClient && states.Verifications?.CheckSequence(batch, isKnown: producer is { Count: > 0 }) is { } early)
            return Refuse(ErrorCode.OutOfOrderSequenceNumber, early);
        if (producer is null)
            return new SequenceVerdict { IsFirst = true };
        if (isFromClient && !IsNext(producer, batch))
            return Refuse(
                ErrorCode.OutOfOrderSequenceNumber,
                $"sequence {batch.BaseSequence} of producer {producer.Id} at epoch {batch.ProducerEpoch} does not follow {producer.LastSequence} at epoch {producer.Epoch}"
            );
        if (producer.TransactionStart >= 0 && !batch.IsTransactional && !batch.IsControl)
            return Refuse(ErrorCode.InvalidTxnState, $"producer {producer.Id} has a transaction open and wrote outside it");
        return default;
    }

    // Before version 2 a marker has the epoch of its transaction. Since then its epoch is the next one, and one with an earlier epoch is
    // late. The coordinator repeats a marker if it did not get the answer: it is written again, because the transaction has ended already.
    private static SequenceVerdict CheckMarker(
        ProducerState producer,
        in RecordBatchHeader batch,
        in TransactionMarker marker,
        short transactionVersion
    )
    {
        bool isRepeated = batch.ProducerEpoch == producer.Epoch && (producer.TransactionStart < 0 || producer.Epoch == short.MaxValue);
        bool isLate =
            batch.ProducerEpoch < producer.Epoch || (transactionVersion >= 2 && batch.ProducerEpoch == producer.Epoch && !isRepeated);
        if (isLate)
            return Refuse(
                ErrorCode.InvalidProducerEpoch,
                $"the marker of producer {producer.Id} has epoch {batch.ProducerEpoch}, the last seen is {producer.Epoch}"
            );
        return marker.CoordinatorEpoch < producer.CoordinatorEpoch
            ? Refuse(
                ErrorCode.TransactionCoordinatorFenced,
                $"coordinator epoch {marker.CoordinatorEpoch} for producer {producer.Id} is below the last seen, {producer.CoordinatorEpoch}"
            )
            : default;
    }

    private static bool IsNext(ProducerState producer, in RecordBatchHeader batch)
    {
        if (batch.ProducerEpoch != producer.Epoch)
            return batch.BaseSequence == 0 || producer.Epoch == -1;
        int last = producer.LastSequence;
        return batch.BaseSequence == last + 1L || (batch.BaseSequence == 0 && last == int.MaxValue);
    }

    private static SequenceVerdict Refuse(ErrorCode error, string message) => new(error, message, null);
}
