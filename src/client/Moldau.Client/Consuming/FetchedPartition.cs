using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Consuming;

/// <summary>
/// Reads the fetched records of one partition step by step. Skips control records and, with read_committed, records of aborted
/// transactions. The records are copies, so that the memory of the response can be used again.
/// </summary>
internal sealed class FetchedPartition
{
    private FetchMemory? memory;
    private ReadOnlyMemory<byte> bytes;
    private readonly ConsumerOptions options;
    private readonly HashSet<long> aborting = [];
    private readonly PriorityQueue<long, long> aborted = new();
    private readonly int revision;
    private int next;
    private long nextOffset;
    private bool isOpen;
    private long batchEnd;
    private int batchEpoch;
    private TimestampType timestampType;
    private RecordReader reader;

    public FetchedPartition(
        AssignedPartition partition,
        int broker,
        FetchResponse.PartitionData data,
        FetchMemory memory,
        ConsumerOptions options
    )
    {
        this.options = options;
        this.memory = memory;
        memory.Retain();
        Partition = partition;
        Broker = broker;
        revision = partition.Revision;
        bytes = data.Records.ToMemory();
        (End, IsWhole) = FindEnd(bytes.Span, partition.NextFetch);
        if (options.IsolationLevel != IsolationLevel.ReadCommitted)
            return;
        foreach (FetchResponse.AbortedTransaction transaction in data.AbortedTransactions ?? [])
            aborted.Enqueue(transaction.ProducerId, transaction.FirstOffset);
    }

    public AssignedPartition Partition { get; }

    /// <summary>Gets the batches, until all of them were read.</summary>
    public ReadOnlySpan<byte> Batches => bytes.Span;

    /// <summary>Gets the id of the broker that has sent the records.</summary>
    public int Broker { get; }

    /// <summary>Gets whether the records still follow the position, which the caller may have set since the fetch.</summary>
    public bool IsCurrent => revision == Partition.Revision;

    /// <summary>Gets the offset behind the last complete batch, and its leader epoch.</summary>
    public (long Offset, int Epoch) End { get; }

    /// <summary>Gets or sets the records that were fetched after these; null if there are none.</summary>
    public FetchedPartition? Following { get; set; }

    /// <summary>Gets or sets whether the caller has got all earlier records, so that these are handed out next.</summary>
    public bool IsFirst { get; set; }

    /// <summary>Gets whether the records after these can be fetched already.</summary>
    public bool CanReadAhead => IsFirst && IsWhole;

    private bool IsWhole { get; }

    /// <summary>Gets the exception for damaged records at the position; null if there are none.</summary>
    public CorruptRecordsException? Damage { get; private set; }

    /// <summary>
    /// Adds up to <paramref name="count"/> records to <paramref name="target"/>, until their sizes have used up
    /// <paramref name="bytesLeft"/>, and moves the position behind them.
    /// </summary>
    /// <returns>Whether there may be more records. False also at damaged records: then <see cref="Damage"/> is set, and the position is
    /// before them.</returns>
    public bool Take(List<ConsumedRecord> target, int count, ref long bytesLeft)
    {
        try
        {
            while (count > 0)
            {
                if (!isOpen && !OpenNext())
                {
                    ReleaseMemory();
                    return false;
                }

                while (count > 0)
                {
                    if (!reader.MoveNext())
                    {
                        CloseBatch();
                        break;
                    }

                    Record record = reader.Current;
                    // The first batch may start before the requested position.
                    if (record.Offset.Value < Partition.Position)
                        continue;
                    if (record.Offset.Value > Partition.Position)
                        Partition.NoteGap(isCompacted: true);
                    target.Add(new ConsumedRecord(Partition, revision, record, timestampType, batchEpoch));
                    Partition.HandOut(record.Offset.Value, batchEpoch);
                    bytesLeft -= record.SizeInBytes;
                    count = bytesLeft > 0 ? count - 1 : 0;
                }
            }

            return true;
        }
        catch (RecordFormatException e)
        {
            long position = Partition.Position;
            long behind = Math.Max(nextOffset, position + 1);
            Damage = new CorruptRecordsException(
                Partition.Partition,
                position,
                behind,
                $"{Partition.Partition} at offset {position}: {e.Message}. Seek to {behind} to skip the damaged records",
                e
            );
            return false;
        }
    }

    // The end is unknown behind damaged batches, and behind those of message formats before Kafka 0.11.
    private static ((long Offset, int Epoch) End, bool IsWhole) FindEnd(ReadOnlySpan<byte> batches, (long Offset, int Epoch) start)
    {
        (long Offset, int Epoch) end = start;
        while (true)
        {
            BatchScan scan = RecordBatch.Probe(batches, out int size);
            if (scan != BatchScan.Batch)
                return (end, scan != BatchScan.Corrupt && end.Offset > start.Offset);
            RecordBatchHeader header = new(batches[..size]);
            if (header.IsLegacy)
                return (end, false);
            end = (header.LastOffset.Value + 1, header.LeaderEpoch.Value);
            batches = batches[size..];
        }
    }

    private bool OpenNext()
    {
        while (true)
        {
            ReadOnlyMemory<byte> rest = bytes[next..];
            BatchScan scan = RecordBatch.Probe(rest.Span, out int size);
            if (scan == BatchScan.Corrupt)
                throw new RecordFormatException(RecordFormatError.Batch, "there is no record batch");
            // The size limit of a fetch may end the response inside a batch.
            if (scan != BatchScan.Batch)
                return false;
            ReadOnlyMemory<byte> batch = rest[..size];
            next += size;
            // In a damaged header the last offset can have any value.
            nextOffset = Math.Max(Partition.Position, new RecordBatchHeader(batch.Span).LastOffset.Value) + 1;
            if (options.CheckCrcs)
                RecordBatch.EnsureValid(batch.Span);
            if (IsSkipped(batch))
            {
                RecordBatchHeader skipped = new(batch.Span);
                if (skipped.BaseOffset.Value > Partition.Position)
                    Partition.NoteGap(isCompacted: true);
                Partition.Advance(Math.Max(Partition.Position, skipped.LastOffset.Value + 1), skipped.LeaderEpoch.Value);
                continue;
            }

            Open(batch);
            return true;
        }
    }

    private void Open(ReadOnlyMemory<byte> batch)
    {
        RecordBatchHeader header = new(batch.Span);
        batchEnd = header.IsLegacy ? -1 : header.LastOffset.Value + 1;
        batchEpoch = header.LeaderEpoch.Value;
        timestampType = header.TimestampType;
        reader = RecordReader.OpenCopying(batch);
        isOpen = true;
    }

    private void CloseBatch()
    {
        isOpen = false;
        reader.Dispose();
        reader = default;
        // Compaction can remove the last records of a batch.
        if (batchEnd <= Partition.Position)
            return;
        Partition.NoteGap(isCompacted: true);
        Partition.Advance(batchEnd, batchEpoch);
    }

    private void ReleaseMemory()
    {
        (bytes, next) = (default, 0);
        memory?.Release();
        memory = null;
    }

    private bool IsSkipped(ReadOnlyMemory<byte> batch)
    {
        RecordBatchHeader header = new(batch.Span);
        if (header.IsLegacy)
            return false;
        if (options.IsolationLevel == IsolationLevel.ReadCommitted && header.HasProducerId)
        {
            while (aborted.TryPeek(out long producer, out long first) && first <= header.LastOffset.Value)
            {
                aborted.Dequeue();
                aborting.Add(producer);
            }

            if (header.IsControl && ControlTypeOf(batch) == ControlRecordType.Abort)
                aborting.Remove(header.ProducerId.Value);
            else if (header.IsTransactional && !header.IsControl && aborting.Contains(header.ProducerId.Value))
                return true;
        }

        return header.IsControl || options.SkipsBatch?.Invoke(batch) == true;
    }

    private static ControlRecordType? ControlTypeOf(ReadOnlyMemory<byte> batch)
    {
        using RecordReader control = RecordReader.Open(batch);
        foreach (Record record in control)
            return record.ControlType;
        return null;
    }
}
