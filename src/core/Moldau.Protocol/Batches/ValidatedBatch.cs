using Moldau.Protocol.Compression;

namespace Moldau.Protocol.Batches;

/// <summary>
/// A batch that can be appended after <see cref="ProduceValidator.AssignOffsets"/> has written its offsets. Its bytes are those of the
/// payload, unless the topic requires another codec.
/// In that case they are in a pooled buffer that <see cref="Dispose"/> returns.
/// </summary>
public readonly struct ValidatedBatch : IDisposable
{
    private readonly PooledBuffer? reencoded;

    internal ValidatedBatch(Memory<byte> bytes, PooledBuffer? reencoded, in RecordTally tally, TimestampType timestampType)
    {
        Bytes = bytes;
        this.reencoded = reencoded;
        RecordBatchHeader header = new(bytes.Span);
        RecordCount = header.Count!.Value;
        Compression = header.Compression;
        ProducerId = header.ProducerId;
        ProducerEpoch = header.ProducerEpoch;
        BaseSequence = header.BaseSequence;
        LastSequence = header.LastSequence;
        IsTransactional = header.IsTransactional;
        IsControl = header.IsControl;
        TimestampType = timestampType;
        MaxTimestampMs = tally.MaxTimestampMs;
        IndexOfMaxTimestamp = tally.IndexOfMaxTimestamp;
    }

    /// <summary>Gets the bytes to write.</summary>
    public Memory<byte> Bytes { get; }

    /// <summary>Gets the number of records, at least 1. Their offsets are consecutive.</summary>
    public int RecordCount { get; }

    /// <summary>Gets the codec of <see cref="Bytes"/>.</summary>
    public CompressionType Compression { get; }

    /// <summary>Gets the producer id; -1 without idempotence.</summary>
    public ProducerId ProducerId { get; }

    /// <summary>Gets the producer's epoch; -1 without idempotence.</summary>
    public short ProducerEpoch { get; }

    /// <summary>Gets the first record's sequence number; -1 without idempotence.</summary>
    public int BaseSequence { get; }

    /// <summary>Gets the last record's sequence number.</summary>
    public int LastSequence { get; }

    /// <summary>Gets whether the records belong to a transaction.</summary>
    public bool IsTransactional { get; }

    /// <summary>Gets whether the records are control records.</summary>
    public bool IsControl { get; }

    /// <summary>Gets the meaning of the timestamps in the log.</summary>
    public TimestampType TimestampType { get; }

    /// <summary>
    /// Gets the maximum create time in ms, or -1. With log append time, <see cref="ProduceValidator.AssignOffsets"/> replaces it by the
    /// append time.
    /// </summary>
    public long MaxTimestampMs { get; }

    /// <summary>Gets the index of the first record with the maximum create time; -1 if no record has one.</summary>
    public int IndexOfMaxTimestamp { get; }

    /// <summary>
    /// Gets the refusal by <see cref="ProduceValidationOptions.Check"/>; null if there is none. It does not apply if the batch is a retry of
    /// one in the log, which only the log knows.
    /// </summary>
    public ProduceFailure? Objection { get; internal init; }

    /// <summary>Gets whether the batch was compressed with another codec and has its own buffer.</summary>
    public bool IsReencoded => reencoded is not null;

    /// <summary>Returns the buffer of a re-encoded batch to the pool. Call it after the append.</summary>
    public void Dispose() => reencoded?.Dispose();
}

/// <summary>Offsets and timestamps of an appended batch, for the response and the log's indexes.</summary>
/// <param name="BaseOffset">Offset of the first record.</param>
/// <param name="LastOffset">Offset of the last record.</param>
/// <param name="MaxTimestampMs">Maximum timestamp of the batch in ms; -1 for none.</param>
/// <param name="OffsetOfMaxTimestamp">Offset of the first record with the maximum timestamp; -1 for none.</param>
/// <param name="LogAppendTimeMs">Append time if the topic uses log append time; otherwise -1.</param>
public readonly record struct AssignedBatch(
    Offset BaseOffset,
    Offset LastOffset,
    long MaxTimestampMs,
    Offset OffsetOfMaxTimestamp,
    long LogAppendTimeMs
);
