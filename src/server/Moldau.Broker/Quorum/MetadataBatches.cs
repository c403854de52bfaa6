using System.Collections.Immutable;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Raft;

namespace Moldau.Broker.Quorum;

/// <summary>
/// Encodes and decodes batches of metadata records. As in Kafka, batches are uncompressed, values are framed records, and there are no
/// keys.
/// </summary>
internal static class MetadataBatches
{
    /// <summary>Encodes records into batches with consecutive offsets.</summary>
    /// <param name="records">The records; at least one.</param>
    /// <param name="baseOffset">The offset of the first record.</param>
    /// <param name="epoch">The leader epoch.</param>
    /// <param name="timestampMs">The time of the append.</param>
    /// <param name="isAtomic">Whether to use one batch, so that the records are committed together or not at all.</param>
    /// <exception cref="MetadataBatchTooLargeException">The records of an atomic batch, or a single record, exceed the size of a
    /// batch.</exception>
    public static List<EncodedBatch> Encode(
        IReadOnlyList<MetadataRecord> records,
        long baseOffset,
        int epoch,
        long timestampMs,
        bool isAtomic
    )
    {
        Invariant.That(records.Count > 0);
        List<EncodedBatch> batches = [];
        using var builder = new RecordBatchBuilder(Options(baseOffset, epoch));
        using var writer = new WireWriter();
        foreach (MetadataRecord record in records)
        {
            byte[] value = Frame(writer, record);
            if (value.Length > Raft.Limits.BatchBytes)
                throw new MetadataBatchTooLargeException(records.Count);
            bool isFull = !isAtomic && builder.Count == Raft.Limits.RecordsPerBatch;
            if (isFull || !builder.HasRoomFor(Raft.Limits.BatchBytes, timestampMs, NullableBytes.Null, value))
            {
                if (isAtomic)
                    throw new MetadataBatchTooLargeException(records.Count);
                batches.Add(Complete(builder, baseOffset));
                baseOffset += batches[^1].Count;
                builder.Reset(Options(baseOffset, epoch));
            }

            builder.Append(timestampMs, NullableBytes.Null, value);
        }

        batches.Add(Complete(builder, baseOffset));
        return batches;
    }

    /// <summary>Encodes a record with its frame.</summary>
    public static byte[] Frame(WireWriter writer, MetadataRecord record)
    {
        writer.Reset();
        RecordFraming.WriteMetadata(writer, record.Message, record.Version);
        return writer.ToArray();
    }

    /// <summary>Checks and decodes a whole batch. Control batches have no metadata records.</summary>
    /// <exception cref="WireFormatException">A record is unknown, for example because a newer version has written it.</exception>
    /// <exception cref="RecordFormatException">The batch is damaged.</exception>
    public static CommittedBatch Decode(ReadOnlyMemory<byte> batch)
    {
        RecordBatch.EnsureValid(batch.Span);
        var header = new RecordBatchHeader(batch.Span);
        List<MetadataRecord> records = [];
        if (!header.IsControl)
        {
            foreach (Record record in RecordReader.Open(batch))
            {
                IMessage message = RecordFraming.ReadMetadata(record.Value.Memory, out short version);
                records.Add(new MetadataRecord(message, version));
            }
        }

        return new CommittedBatch(header.BaseOffset, header.LastOffset, header.LeaderEpoch, header.MaxTimestamp, batch.Length, records);
    }

    public static RecordBatchOptions Options(long baseOffset, int epoch) =>
        new() { BaseOffset = (Offset)baseOffset, LeaderEpoch = (LeaderEpoch)epoch };

    private static EncodedBatch Complete(RecordBatchBuilder builder, long baseOffset) =>
        new(baseOffset, builder.Count, builder.BuildArray());
}

/// <summary>Represents an encoded batch.</summary>
internal readonly record struct EncodedBatch(long BaseOffset, int Count, byte[] Bytes)
{
    /// <summary>Gets raft's records in the batch; empty in a batch of the controller.</summary>
    public ImmutableArray<ControlRecord> Control { get; init; } = [];
}
