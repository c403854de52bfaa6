using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Producers;
using Moldau.Storage.Recovery;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Logs;

/// <summary>Appends batches as the leader: sequence check, offsets, roll and one write, all under the lock of the log.</summary>
internal static class LeaderAppend
{
    /// <summary>Appends a validated batch.</summary>
    /// <exception cref="IOException">The write failed.</exception>
    public static AppendResult Append(LogState log, in ValidatedBatch batch, in AppendContext context)
    {
        AppendResult result = Append(log, batch, context, out LogSegment? unindexed);
        if (unindexed is not null)
            IndexRebuild.Begin(log, unindexed, isForced: unindexed.Damage.Length == 0);
        return result;
    }

    private static AppendResult Append(LogState log, in ValidatedBatch batch, in AppendContext context, out LogSegment? unindexed)
    {
        unindexed = null;
        TransactionMarker? marker = batch.IsControl && batch.ProducerId.Value >= 0 ? TransactionMarker.Read(batch.Bytes) : null;
        lock (log.Gate)
        {
            var start = (Offset)log.LogStartOffset;
            if (log.Directory.IsOffline)
                return AppendResult.Fail(ErrorCode.KafkaStorageError, "the log directory is offline", start);
            if (log.Closed)
                return AppendResult.Fail(ErrorCode.NotLeaderOrFollower, "the log is closed", start);
            if (context.LeaderEpoch < log.Fence)
                return AppendResult.Fail(ErrorCode.NotLeaderOrFollower, $"leader epoch {log.Fence} has begun", start);
            var header = new RecordBatchHeader(batch.Bytes.Span);
            if (log.Config.WriteMode is not WriteMode.Clients and var mode)
                return RefuseFor(mode, log, header, start);
            if (batch.Bytes.Length > log.Config.SegmentBytes)
                return AppendResult.Fail(
                    ErrorCode.RecordListTooLarge,
                    $"a batch of {batch.Bytes.Length} bytes does not fit in a segment of {log.Config.SegmentBytes}",
                    start
                );
            if (header.HasProducerId)
            {
                SequenceVerdict verdict = SequenceCheck.Check(log.Producers, header, marker, context);
                if (verdict.Error == ErrorCode.OutOfOrderSequenceNumber && EarlierBatches.Recall(log, header.ProducerId, out unindexed))
                    verdict = SequenceCheck.Check(log.Producers, header, marker, context);
                if (
                    verdict.Error == ErrorCode.OutOfOrderSequenceNumber
                    && unindexed is null
                    && EarlierBatches.Find(log, context.LeaderEpoch, header, out unindexed) is { } older
                )
                    return Duplicate(older, context, start);
                // Clients retry after this error, but not after a sequence error.
                if (unindexed is not null)
                    return AppendResult.Fail(
                        ErrorCode.KafkaStorageError,
                        $"segment {unindexed.BaseOffset} or its indexes are being repaired; they are needed to check the sequence",
                        start
                    );
                if (verdict.Error != ErrorCode.None)
                    return AppendResult.Fail(verdict.Error, verdict.Message!, start);
                if (verdict.Duplicate is { } duplicate)
                    return Duplicate(duplicate, context, start);
                if (verdict.IsFirst && batch.Objection is null && !TryAddProducer(log, header, context))
                    return AppendResult.Fail(ErrorCode.KafkaStorageError, NewProducers.Refusal, start);
            }

            return batch.Objection is { } objection ? Refuse(objection, log, header, start) : Write(log, batch, context, marker);
        }
    }

    // The producer repeats the batch until a sealed log is open. Those behind it must not overtake it then.
    private static AppendResult RefuseFor(WriteMode mode, LogState log, in RecordBatchHeader batch, Offset start)
    {
        if (mode == WriteMode.Mirror)
            return AppendResult.Fail(ErrorCode.PolicyViolation, "only its mirror writes to this log", start);
        log.Directory.NewProducers.Admit(log.Partition, batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence, isPossible: false);
        return AppendResult.Fail(ErrorCode.NotLeaderOrFollower, "the mirror topic is being made writable", start);
    }

    // An undecided batch is repeated, and those behind it must not overtake it.
    private static AppendResult Refuse(ProduceFailure objection, LogState log, in RecordBatchHeader batch, Offset start)
    {
        bool isFinal = objection.Error == ErrorCode.InvalidRecord;
        if (batch.HasProducerId && !log.Producers.Knows(batch.ProducerId))
            log.Directory.NewProducers.Admit(log.Partition, batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence, isPossible: isFinal);
        return AppendResult.Fail(objection, start) with { IsUndecided = !isFinal };
    }

    // Coordinators are never refused: their batches belong to transactions that have begun.
    private static bool TryAddProducer(LogState log, in RecordBatchHeader batch, in AppendContext context)
    {
        if (
            context.Origin == AppendOrigin.Client
            && !log.Producers.Knows(batch.ProducerId)
            && !log.Directory.NewProducers.Admit(log.Partition, batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence)
        )
            return false;
        log.Producers.Reserve();
        return true;
    }

    private static AppendResult Write(LogState log, in ValidatedBatch batch, in AppendContext context, in TransactionMarker? marker)
    {
        // The clock is read with the lock held, so that append times do not run backwards.
        long now = log.Directory.NowMs;
        AssignedBatch assigned = ProduceValidator.AssignOffsets(batch, (Offset)log.End.Offset, context.LeaderEpoch, now);
        var shape = new AppendShape(assigned.BaseOffset, assigned.LastOffset, assigned.MaxTimestampMs);
        LogAppend.Write(log, batch.Bytes.Span, shape, [marker], now);
        return new AppendResult
        {
            BaseOffset = assigned.BaseOffset,
            LastOffset = assigned.LastOffset,
            LogAppendTimeMs = assigned.LogAppendTimeMs,
            AppendedMs = now,
            MaxTimestampMs = assigned.MaxTimestampMs,
            LogStartOffset = (Offset)log.LogStartOffset,
            LeaderEpoch = context.LeaderEpoch,
            RecordErrors = [],
        };
    }

    private static AppendResult Duplicate(in ProducedBatch duplicate, in AppendContext context, Offset start) =>
        new()
        {
            BaseOffset = (Offset)duplicate.FirstOffset,
            LastOffset = (Offset)duplicate.LastOffset,
            LogAppendTimeMs = duplicate.TimestampMs,
            LogStartOffset = start,
            LeaderEpoch = context.LeaderEpoch,
            IsDuplicate = true,
            RecordErrors = [],
        };
}
