using System.Buffers.Binary;
using Moldau.Protocol.Compression;

namespace Moldau.Protocol.Batches;

/// <summary>The checks of <see cref="ProduceValidator"/> for batches and their headers. Each returns null if the check passes.</summary>
internal static class ProduceChecks
{
    // Produce requests below this version may not carry zstd (KIP-110).
    private const short ZstdProduceVersion = 7;

    /// <summary>Checks that the payload starts with a batch in a supported format.</summary>
    public static ProduceFailure? First(
        scoped in RecordBatchEnumerator batches,
        ReadOnlySpan<byte> payload,
        bool found,
        short produceVersion
    )
    {
        if (!found)
        {
            if (batches.State == BatchScan.Corrupt)
                return Corruption(batches, payload, first: true);
            return ProduceFailure.Invalid("the records contain no complete batch");
        }

        RecordBatchHeader header = batches.Current;
        if (header.Magic != 2)
            return ProduceFailure.Invalid($"batches with magic {header.Magic} cannot be appended; 2 is required");
        if (produceVersion < ZstdProduceVersion && header.Compression == CompressionType.Zstd)
            return new ProduceFailure(
                ErrorCode.UnsupportedCompressionType,
                $"zstd requires Produce version {ZstdProduceVersion} or later, not {produceVersion}"
            );
        return null;
    }

    /// <summary>Checks that there is only one batch.</summary>
    public static ProduceFailure? Rest(scoped in RecordBatchEnumerator batches, ReadOnlySpan<byte> payload) =>
        batches.State switch
        {
            BatchScan.Batch => ProduceFailure.Invalid("the records contain more than one batch"),
            BatchScan.Corrupt => Corruption(batches, payload, first: false),
            _ => null,
        };

    /// <summary>Checks offset, size, checksum and codec of the batch.</summary>
    public static ProduceFailure? Batch(ReadOnlySpan<byte> batch, ProduceValidationOptions options, AppendOrigin origin)
    {
        RecordBatchHeader header = new(batch);
        if (origin == AppendOrigin.Client && header.BaseOffset.Value != 0)
            return ProduceFailure.Invalid($"the base offset of a producer's batch must be 0, not {header.BaseOffset}");
        if (batch.Length > options.MaxMessageBytes)
            return TooLarge(batch.Length, options);
        if (!RecordBatch.IsValid(batch))
            return ProduceFailure.Corrupt("the checksum of the batch is wrong");
        return header.Compression > CompressionType.Zstd
            ? ProduceFailure.Corrupt($"unknown compression codec {(int)header.Compression}", StricterRule.CodecId)
            : null;
    }

    /// <summary>Checks counts, flags and sequence number of the header.</summary>
    public static ProduceFailure? Header(RecordBatchHeader header, AppendOrigin origin)
    {
        int count = header.Count!.Value;
        if (count <= 0)
            return ProduceFailure.Invalid($"invalid record count {count}");
        if (header.LastOffsetDelta != count - 1)
            return ProduceFailure.Invalid($"the last offset delta is {header.LastOffsetDelta}, but the number of records is {count}");
        if (origin != AppendOrigin.Client)
            return null;
        if (header.IsControl)
            return ProduceFailure.Invalid("clients cannot write control records");
        return header.HasProducerId && header.BaseSequence < 0
            ? ProduceFailure.Invalid($"invalid sequence number {header.BaseSequence} of producer {header.ProducerId}")
            : null;
    }

    /// <summary>Checks that Kafka does not make (docs/design/requests.md#batches).</summary>
    public static ProduceFailure? Stricter(RecordBatchHeader header, BatchScan rest)
    {
        if (rest == BatchScan.TornTail)
            return ProduceFailure.Invalid("bytes after the batch are not a batch", StricterRule.StrayBytes);
        if (header.Attributes.HasReservedBits)
            return ProduceFailure.Invalid(
                $"reserved bits are set in the attributes 0x{header.Attributes.Value:x4}",
                StricterRule.ReservedAttributes
            );
        return header.Attributes.HasDeleteHorizon
            ? ProduceFailure.Invalid("only the log cleaner can set a delete horizon", StricterRule.DeleteHorizon)
            : null;
    }

    public static ProduceFailure TooLarge(int size, ProduceValidationOptions options) =>
        new(ErrorCode.MessageTooLarge, $"the batch has {size} bytes, but max.message.bytes is {options.MaxMessageBytes}");

    private static ProduceFailure Corruption(scoped in RecordBatchEnumerator batches, ReadOnlySpan<byte> payload, bool first)
    {
        RecordFormatException corruption = batches.Corruption();
        bool overflow =
            BinaryPrimitives.ReadInt32BigEndian(payload[(batches.Position + RecordBatchLayout.Length)..])
            > int.MaxValue - RecordBatchLayout.LogOverhead;
        return ProduceFailure.Corrupt(
            corruption.Message,
            overflow ? StricterRule.BatchLength : StricterRule.None,
            inResponse: first && corruption.Error == RecordFormatError.Batch
        );
    }
}
