using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Sharing;

/// <summary>
/// Reads the records of a partition that the consumer has acquired. The response has whole batches, also with records of other consumers, and
/// the acquired ranges include offsets without a record.
/// </summary>
internal sealed class AcquiredRecordReader
{
    private readonly AcquiredPartition target;
    private readonly ShareFetchResponse.PartitionData data;
    private readonly ShareFetchResponse.AcquiredRecordsEntry[] ranges;
    private int current;
    private long next;

    /// <summary>Initializes a reader for one partition of a response.</summary>
    public AcquiredRecordReader(AcquiredPartition target, ShareFetchResponse.PartitionData data)
    {
        this.target = target;
        this.data = data;
        ranges = [.. data.AcquiredRecords.OrderBy(static range => range.FirstOffset)];
        next = ranges.Length > 0 ? ranges[0].FirstOffset : 0;
    }

    private bool IsAtEnd => current == ranges.Length;

    /// <summary>Adds the records to the partition, and acknowledges the offsets that have none.</summary>
    /// <param name="checkCrcs">Whether to verify the checksums of the batches.</param>
    /// <returns>The exception for damaged records, which are released; null if there are none.</returns>
    public CorruptRecordsException? Read(bool checkCrcs)
    {
        CorruptRecordsException? damage = null;
        try
        {
            ReadBatches(data.Records.ToMemory(), checkCrcs);
        }
        catch (RecordFormatException e)
        {
            damage = new CorruptRecordsException(
                target.Name,
                next,
                next + 1,
                $"{target.Name} at offset {next}: {e.Message}. The share group delivers the records again, up to its delivery limit",
                e
            );
        }

        SkipTo(long.MaxValue, (sbyte)Acknowledgement.Release);
        return damage;
    }

    private void ReadBatches(ReadOnlyMemory<byte> batches, bool checkCrcs)
    {
        while (!IsAtEnd)
        {
            BatchScan scan = RecordBatch.Probe(batches.Span, out int size);
            if (scan == BatchScan.Corrupt)
                throw new RecordFormatException(RecordFormatError.Batch, "there is no record batch");
            if (scan != BatchScan.Batch)
                return;
            ReadOnlyMemory<byte> batch = batches[..size];
            if (checkCrcs)
                RecordBatch.EnsureValid(batch.Span);
            RecordBatchHeader header = new(batch.Span);
            long end = header.LastOffset.Value + 1;
            if (!header.IsControl)
                ReadRecords(batch, header.TimestampType, header.LeaderEpoch.Value, header.Compression);
            // Compaction removes records, and markers are not for the caller.
            SkipTo(end, PendingAcknowledgements.Gap);
            batches = batches[size..];
        }
    }

    private void ReadRecords(ReadOnlyMemory<byte> batch, TimestampType timestampType, int epoch, CompressionType compression)
    {
        // Records outlive the reader: the buffer of a decompressed batch is left to the garbage collector instead of the pool.
        foreach (Record record in RecordReader.Open(batch, compression == CompressionType.None ? null : new PooledBuffer()))
        {
            SkipTo(record.Offset.Value, PendingAcknowledgements.Gap);
            if (IsAtEnd)
                return;
            if (next != record.Offset.Value)
                continue;
            target.Add(new SharedRecord(target, record, timestampType, epoch, ranges[current].DeliveryCount));
            Advance();
        }
    }

    private void SkipTo(long offset, sbyte type)
    {
        while (!IsAtEnd && next < offset)
        {
            target.Skip(next, type);
            Advance();
        }
    }

    private void Advance()
    {
        if (next++ < ranges[current].LastOffset)
            return;
        if (++current < ranges.Length)
            next = ranges[current].FirstOffset;
    }
}
