using System.Buffers.Binary;
using Moldau.Protocol.Compression;

namespace Moldau.Protocol.Batches;

/// <summary>
/// Validates the records that a Produce request has for one partition, and prepares them for the append. <see cref="Validate"/> does
/// everything that needs no offset, before the lock of the partition is taken. <see cref="AssignOffsets"/> patches the batch in place under
/// the lock. An uncompressed batch is read in place without allocation. A compressed batch is decompressed for validation, up to a size
/// limit, and stored as it was sent. The checks have Kafka's order, so that a batch with several errors gets the same error code; the
/// additional checks come last (docs/design/requests.md#batches).
/// </summary>
public static class ProduceValidator
{
    // Holds no array between two batches.
    [ThreadStatic]
    private static PooledBuffer? decompressed;

    /// <summary>Validates records. Returns null if they can be appended.</summary>
    /// <param name="payload">The records field in the memory of the request. It may be patched in place, even if validation fails.</param>
    /// <param name="options">The configuration of the topic.</param>
    /// <param name="produceVersion">Version of the Produce request.</param>
    /// <param name="origin">Source of the batch.</param>
    /// <param name="nowMs">Current time.</param>
    /// <param name="batch">The batch, which the caller disposes after the append; default on failure.</param>
    public static ProduceFailure? Validate(
        Memory<byte> payload,
        ProduceValidationOptions options,
        short produceVersion,
        AppendOrigin origin,
        long nowMs,
        out ValidatedBatch batch
    )
    {
        batch = default;
        RecordBatchEnumerator batches = new(payload.Span);
        bool found = batches.MoveNext();
        ProduceFailure? failure = ProduceChecks.First(batches, payload.Span, found, produceVersion);
        if (failure is not null)
            return failure;
        RecordBatchHeader header = batches.Current;
        Memory<byte> bytes = payload[..header.SizeInBytes];
        batches.MoveNext();
        failure = ProduceChecks.Rest(batches, payload.Span)
            ?? ProduceChecks.Batch(bytes.Span, options, origin)
            ?? ProduceChecks.Header(header, origin);
        if (failure is not null)
            return failure;
        try
        {
            failure = Records(bytes, options, nowMs, out batch) ?? ProduceChecks.Stricter(new RecordBatchHeader(bytes.Span), batches.State);
        }
        catch (RecordFormatException corruption)
        {
            // Corrupt compressed data of a client is converted to an error code here and nowhere else.
            return corruption.Error == RecordFormatError.TooLarge
                ? new ProduceFailure(ErrorCode.MessageTooLarge, corruption.Message) { Stricter = StricterRule.DecompressedSize }
                : ProduceFailure.Corrupt(corruption.Message, StricterRule.CompressedData);
        }

        if (failure is null)
            return null;
        batch.Dispose();
        batch = default;
        return failure;
    }

    /// <summary>Writes base offset, leader epoch and, with log append time, the timestamp and a new checksum into the batch.</summary>
    /// <param name="batch">The result of <see cref="Validate"/>.</param>
    /// <param name="baseOffset">The log end offset.</param>
    /// <param name="leaderEpoch">The epoch of the leader.</param>
    /// <param name="nowMs">Current time, read under the partition's lock so that append times do not decrease.</param>
    public static AssignedBatch AssignOffsets(in ValidatedBatch batch, Offset baseOffset, LeaderEpoch leaderEpoch, long nowMs)
    {
        Span<byte> bytes = batch.Bytes.Span;
        RecordBatch.SetBaseOffset(bytes, baseOffset);
        RecordBatch.SetLeaderEpoch(bytes, leaderEpoch);
        Offset last = new(baseOffset.Value + batch.RecordCount - 1);
        if (batch.TimestampType == TimestampType.LogAppendTime)
        {
            RecordBatch.SetMaxTimestamp(bytes, TimestampType.LogAppendTime, nowMs);
            return new(baseOffset, last, nowMs, baseOffset, nowMs);
        }

        Offset latest = batch.IndexOfMaxTimestamp < 0 ? Offset.None : new(baseOffset.Value + batch.IndexOfMaxTimestamp);
        return new(baseOffset, last, batch.MaxTimestampMs, latest, LogAppendTimeMs: -1);
    }

    private static ProduceFailure? Records(Memory<byte> bytes, ProduceValidationOptions options, long nowMs, out ValidatedBatch batch)
    {
        batch = default;
        RecordBatchHeader header = new(bytes.Span);
        CompressionType source = header.Compression;
        CompressionType wanted = options.Compression ?? source;
        // Control records stay uncompressed, whatever the topic's codec is.
        if (header.IsControl && source == CompressionType.None)
            wanted = source;
        ReadOnlySpan<byte> records = bytes.Span[RecordBatchLayout.HeaderBytes..];
        PooledBuffer? plain = null;
        try
        {
            if (source != CompressionType.None)
            {
                plain = decompressed ??= new PooledBuffer();
                RecordCompression.Decompress(source, records, options.DecompressedBytesMax, plain);
                records = plain.Span;
            }

            ProduceFailure? failure = RecordTally.Walk(
                records,
                header,
                source != CompressionType.None,
                options,
                nowMs,
                out RecordTally tally
            );
            if (failure is not null)
                return failure;
            PooledBuffer? reencoded = wanted == source ? null : Reencode(bytes.Span, records, wanted, options.CompressionLevel);
            Memory<byte> result = reencoded?.Memory ?? bytes;
            if (options.TimestampType == TimestampType.CreateTime)
                RecordBatch.SetMaxTimestamp(result.Span, TimestampType.CreateTime, tally.MaxTimestampMs);
            batch = new(result, reencoded, tally, options.TimestampType) { Objection = tally.ObjectionOf(options.Check) };
            return result.Length <= options.MaxMessageBytes ? null : ProduceChecks.TooLarge(result.Length, options);
        }
        finally
        {
            plain?.Dispose();
        }
    }

    /// <summary>
    /// Compresses the records with another codec. Offsets and timestamps in records are relative, so the rest of the header stays valid.
    /// </summary>
    private static PooledBuffer Reencode(ReadOnlySpan<byte> batch, ReadOnlySpan<byte> records, CompressionType codec, int? level)
    {
        PooledBuffer target = new();
        target.Write(batch[..RecordBatchLayout.HeaderBytes]);
        RecordCompression.Compress(codec, level ?? CompressionLevels.Default(codec), records, target);
        Span<byte> result = target.Span;
        RecordBatchAttributes attributes = new RecordBatchHeader(batch).Attributes.With(codec);
        BinaryPrimitives.WriteInt32BigEndian(result[RecordBatchLayout.Length..], result.Length - RecordBatchLayout.LogOverhead);
        BinaryPrimitives.WriteInt16BigEndian(result[RecordBatchLayout.Attributes..], attributes.Value);
        RecordBatch.WriteCrc(result);
        return target;
    }
}
