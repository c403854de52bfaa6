using Moldau.Broker.Scheduling;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;

namespace Moldau.Broker.Coordination.Runtime;

/// <summary>
/// Writes the records of a shard's results: encodes, replays and appends them, in this order, so that everything in the log can be
/// replayed. Used by the shard's loop only.
/// </summary>
/// <param name="shard">The shard, whose state goes back to what it was if its records cannot be appended.</param>
/// <param name="log">The shard's partition.</param>
/// <param name="options">The coordinator's options.</param>
/// <param name="end">The offset up to which the shard has replayed the log.</param>
/// <param name="report">Called with the exception of a record that cannot be replayed.</param>
internal sealed class ShardWriter(
    ICoordinatorShard shard,
    ICoordinatorLog log,
    CoordinatorOptions options,
    long end,
    Action<Exception> report
) : IDisposable
{
    /// <summary>Maximum size of a coordinator's batch before its compression. Less than what can be decompressed again.</summary>
    private const int CoordinatorBatchBytes = 64 * 1024 * 1024;

    private readonly RecordBatchBuilder builder = new(BatchOptions(options, null));
    private readonly List<CoordinatorRecord> inBatch = [];
    private TransactionalWrite? transaction;

    /// <summary>Gets what counts the state; null if nothing does.</summary>
    public ShardMemory? Memory { get; init; }

    /// <summary>Gets the offset after the last record that the shard has replayed.</summary>
    public long End { get; private set; } = end;

    /// <summary>
    /// Gets whether the log has records that the shard has not replayed: an administrator may produce to an internal topic. The shard must
    /// be loaded again, and writes nothing until then.
    /// </summary>
    public bool IsOutOfSync { get; private set; }

    /// <summary>Gets the memory that the writer holds between two writes, in bytes.</summary>
    public long BufferBytes => builder.BufferBytes;

    /// <summary>
    /// Writes the records of a result, in one batch if the result is atomic, or its marker. UNKNOWN_SERVER_ERROR: a record cannot be encoded
    /// or replayed.
    /// </summary>
    public ErrorCode Append(CoordinatorResult result)
    {
        if (IsOutOfSync)
            return ErrorCode.NotLeaderOrFollower;
        ErrorCode error = result.End is { } end ? Apply(MarkerOf(end, result.NowMs), 1, null, end) : Write(result);
        // A single large write must not occupy memory for as long as the shard exists.
        if (builder.BufferBytes > options.CachedBufferBytes())
            builder.Dispose();
        return error;
    }

    public void Dispose() => builder.Dispose();

    /// <summary>Returns the control batch that ends a transaction.</summary>
    public static byte[] MarkerOf(in TransactionEnd end, long nowMs) =>
        ControlBatch.EndTxnMarker(end.Producer, end.Epoch, end.IsCommitted, end.CoordinatorEpoch, nowMs, Offset.Zero, LeaderEpoch.None);

    // Kafka's coordinators leave the sequence at 0, also in batches without a producer.
    private static RecordBatchOptions BatchOptions(CoordinatorOptions options, TransactionalWrite? transaction) =>
        new()
        {
            BaseSequence = 0,
            Compression = options.Compression,
            ProducerId = transaction?.Producer ?? ProducerId.None,
            ProducerEpoch = transaction?.Epoch ?? -1,
            IsTransactional = transaction is not null,
        };

    private ErrorCode Write(CoordinatorResult result)
    {
        transaction = result.Transaction;
        Begin();
        using var encoded = new WireWriter();
        foreach (CoordinatorRecord record in result.Records)
        {
            if (!TryEncode(record, encoded, out ReadOnlyMemory<byte> key, out NullableBytes value))
                return ErrorCode.UnknownServerError;
            long bytes = builder.SizeOfNext(result.NowMs, key, value);
            if (!result.IsAtomic && builder.Count > 0 && builder.SizeInBytes + bytes > log.BatchBytesMax)
            {
                if (Flush() is var error and not ErrorCode.None)
                    return error;
                Begin();
            }

            if (builder.SizeInBytes + bytes > UncompressedBytesMax)
                return ErrorCode.MessageTooLarge;
            builder.Append(result.NowMs, key, value);
            inBatch.Add(record);
        }

        return Flush();
    }

    // As in Kafka, a write may be larger than the largest batch if it is not when it is compressed.
    private int UncompressedBytesMax =>
        options.Compression == CompressionType.None ? log.BatchBytesMax : Math.Max(log.BatchBytesMax, CoordinatorBatchBytes);

    // A string that the coordinator has put together from others may be too long for its field.
    private static bool TryEncode(CoordinatorRecord record, WireWriter writer, out ReadOnlyMemory<byte> key, out NullableBytes value)
    {
        try
        {
            (key, value) = CoordinatorRecordCodec.Encode(record, writer);
            return true;
        }
        catch (MessageVersionException)
        {
            (key, value) = (default, default);
            return false;
        }
    }

    private void Begin()
    {
        builder.Reset(BatchOptions(options, transaction));
        inBatch.Clear();
    }

    private ErrorCode Flush()
    {
        if (inBatch.Count == 0)
            return ErrorCode.None;
        Memory<byte> batch = builder.Build();

        // Compressed records may still be too large.
        if (batch.Length > log.BatchBytesMax)
            return ErrorCode.MessageTooLarge;
        ErrorCode error = Apply(batch, inBatch.Count, transaction?.Guard);
        if (error == ErrorCode.None)
            inBatch.ForEach(options.OnAppended);
        return error;
    }

    private ErrorCode Apply(Memory<byte> batch, int records, VerificationGuard? guard, in TransactionEnd? end = null)
    {
        ErrorCode error = ErrorCode.UnknownServerError;
        shard.Undo.Begin();
        try
        {
            if (end is { } marker)
                shard.ReplayEndTransaction(End, marker.Producer, marker.IsCommitted);
            else
                ReplayBatch();
            Memory?.Count(shard.StateBytes);
            error = Append(batch, records, guard, end?.Version ?? 0);
        }
        catch (Exception e) when (LoopEvent.IsContained(e))
        {
            report(e);
        }

        if (error == ErrorCode.None)
            shard.Undo.Commit();
        else
            shard.Undo.Revert();
        Memory?.Count(shard.StateBytes);
        return error;
    }

    private void ReplayBatch()
    {
        ProducerId producer = transaction?.Producer ?? ProducerId.None;
        for (int i = 0; i < inBatch.Count; i++)
            shard.Replay(End + i, producer, inBatch[i]);
    }

    private ErrorCode Append(Memory<byte> batch, int records, VerificationGuard? guard, short transactionVersion)
    {
        CoordinatorAppend append = log.Append(batch, guard, transactionVersion);
        if (append.Error != ErrorCode.None)
            return append.Error;
        IsOutOfSync = append.BaseOffset != End;
        if (IsOutOfSync)
            return ErrorCode.NotLeaderOrFollower;
        End += records;
        return ErrorCode.None;
    }
}
