using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Indexes;
using Moldau.Storage.Logs;
using Record = Moldau.Protocol.Batches.Record;

namespace Moldau.Storage.Tests;

/// <summary>Reads a log as a consumer does: in successive fetches, ignoring records below the requested offset.</summary>
internal static class LogReading
{
    /// <summary>Returns the aborted transactions within a read result.</summary>
    public static IReadOnlyList<AbortedTransaction> AbortedTransactions(this PartitionLog log, Offset from, in LogReadResult read) =>
        log.AbortedTransactions(from, (Offset)long.MaxValue, read, mayWait: true, out _)!;

    /// <summary>Returns what the transaction indexes have for a range; nothing if they cannot be read.</summary>
    public static IReadOnlyList<AbortedTransaction> AbortedTransactions(this PartitionLog log, Offset from, Offset upperBound) =>
        GuardedReads.Run(log, state => LogReader.Aborted(state, from, upperBound), []);

    /// <summary>Returns the first record at or after a timestamp; null if none is found.</summary>
    public static TimestampedOffset? OffsetForTimestamp(this PartitionLog log, long timestampMs) =>
        log.OffsetForTimestamp(timestampMs, out _);

    /// <summary>Returns all entries of an index.</summary>
    public static T[] All<T>(this SortedIndex<T> index)
        where T : struct => [.. Enumerable.Range(0, index.File.Count).Select(slot => index.Entry(index.File.Read(), slot))];

    /// <summary>
    /// Returns all records that a consumer gets, without control records and, with <paramref name="committed"/>, without those of aborted
    /// transactions.
    /// </summary>
    public static List<DecodedRecord> Consume(PartitionLog log, Offset upperBound, bool committed = false, int bytesMax = 700)
    {
        var records = new List<DecodedRecord>();
        Offset at = log.LogStartOffset;
        while (at < upperBound)
        {
            LogReadResult read = log.Read(at, bytesMax, upperBound, atLeastOneBatch: true);
            Check.True(read.Error == ErrorCode.None, $"{read.Error} at offset {at}. {string.Join("; ", log.Damage)}");
            if (read.SizeInBytes == 0)
                return records;
            byte[] bytes = Bytes(read);
            var aborted = committed ? log.AbortedTransactions(at, read) : [];
            Offset next = Take(bytes, at, [.. aborted], records);
            Assert.True(next > at, "each read returns later records");
            at = next;
        }

        return records;
    }

    /// <summary>Returns whether a producer has an open transaction in the log.</summary>
    public static bool HasOngoingTransaction(this PartitionLog log, ProducerId id) =>
        log.ActiveProducers().Any(producer => producer.ProducerId == id && producer.CurrentTransactionStartOffset >= 0);

    /// <summary>Returns the bytes of a read and releases its file.</summary>
    public static byte[] Bytes(in LogReadResult read) => read.Records.Region is { } region ? Bytes(region) : [];

    /// <summary>Returns the bytes of a region and releases its file.</summary>
    public static byte[] Bytes(in FileRegion region)
    {
        try
        {
            return region.ReadAll();
        }
        finally
        {
            region.File.Release();
        }
    }

    private static Offset Take(
        byte[] bytes,
        Offset from,
        List<Moldau.Storage.Indexes.AbortedTransaction> aborted,
        List<DecodedRecord> records
    )
    {
        var next = from;
        var walk = new RecordBatchEnumerator(bytes);
        while (walk.MoveNext())
        {
            RecordBatchHeader header = walk.Current;
            next = (Offset)(header.LastOffset + 1);
            if (header.IsControl)
                continue;
            long first = header.BaseOffset,
                producer = header.ProducerId;
            if (
                header.IsTransactional
                && aborted.Exists(entry => entry.ProducerId == producer && entry.FirstOffset <= first && first <= entry.LastOffset)
            )
                continue;
            foreach (Record record in RecordReader.Open(bytes.AsMemory(walk.Position, walk.CurrentBytes.Length)))
            {
                if (record.Offset >= from)
                    records.Add(record.ToDecoded());
            }
        }

        return next;
    }
}
