using System.Text;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Indexes;
using Moldau.Storage.Logs;
using Moldau.Storage.Producers;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Tests.Crash;

/// <summary>Checks an open log against the acknowledged records, and its own consistency.</summary>
internal static class LogAudit
{
    /// <summary>Checks that everything acknowledged is there in order, and that nothing else is.</summary>
    public static void AssertKeeps(PartitionLog log, LogPromise promise)
    {
        Check.True(
            log.LogEndOffset >= promise.Acknowledged,
            $"{log}: ends at {log.LogEndOffset}, acknowledged up to {promise.Acknowledged}"
        );
        Check.True(
            log.LogEndOffset <= promise.Values.Length,
            $"{log}: ends at {log.LogEndOffset}, only {promise.Values.Length} were appended"
        );
        Check.True(log.LogStartOffset <= promise.Start, $"{log}: starts at {log.LogStartOffset}, promised from {promise.Start}");
        Assert.True(!log.FlushOnAppend || log.LogEndOffset == log.FlushedOffset);
        List<DecodedRecord> records = LogReading.Consume(log, log.LogEndOffset);
        foreach (DecodedRecord record in records)
            Check.Equal(promise.Values[record.Offset], Encoding.UTF8.GetString(record.Value!));
        long data = Enumerable
            .Range((int)log.LogStartOffset.Value, (int)(log.LogEndOffset - log.LogStartOffset))
            .Count(offset => promise.Values[offset].Length > 0);
        Assert.Equal(data, records.Count);
    }

    /// <summary>
    /// Checks that index entries match their batches and, unless records were deleted at the start, that the producer state follows from
    /// the batches. Producers with batches below the log start may be unknown, and a crash may undo a raised log start.
    /// </summary>
    public static void AssertConsistent(PartitionLog log, bool wholeFromStart)
    {
        log.State.Verify();
        var expected = new ProducerStateTable();
        string segments = $"{log} with the segments {string.Join(' ', log.State.Segments.Select(static each => each.BaseOffset))}";
        foreach (LogSegment segment in log.State.Segments)
            AssertIndexes(segments, segment, expected, wholeFromStart);
        if (!wholeFromStart)
            return;
        Check.Equal(string.Join('\n', Describe(expected)), string.Join('\n', Describe(log.State.Producers)));
        Assert.Equal(expected.OngoingTransactions, log.State.Producers.OngoingTransactions);
    }

    private static void AssertIndexes(string log, LogSegment segment, ProducerStateTable producers, bool wholeFromStart)
    {
        byte[] bytes = segment.Size == 0 ? [] : ReadAll(segment);
        Dictionary<int, long> places = [];
        List<AbortedTransaction> aborted = [];
        var walk = new RecordBatchEnumerator(bytes);
        long largest = -1;
        while (walk.MoveNext())
        {
            places[walk.Position] = walk.Current.LastOffset;
            largest = Math.Max(largest, walk.Current.MaxTimestamp);
            TransactionMarker? marker = walk.Current.IsControl
                ? TransactionMarker.Read(bytes.AsMemory(walk.Position, walk.CurrentBytes.Length))
                : null;
            if (producers.Apply(walk.Current, marker) is { } entry)
                aborted.Add(entry);
        }

        Assert.Equal(BatchScan.End, walk.State);
        string where = $"{log}, segment {segment.BaseOffset}";
        Check.Equal((where, largest), (where, segment.Largest.TimestampMs));
        foreach (OffsetPosition entry in segment.Offsets.All())
            Check.Equal((where, places[entry.Position]), (where, entry.Offset));
        TimestampOffset[] times = segment.Times.All();
        for (int i = 1; i < times.Length; i++)
            Assert.True(times[i].TimestampMs > times[i - 1].TimestampMs && times[i].Offset >= times[i - 1].Offset);
        foreach (TimestampOffset entry in times)
            Assert.Contains(entry.Offset, places.Values);
        if (wholeFromStart && !aborted.SequenceEqual(segment.Transactions.Entries))
            Assert.Equal(aborted, segment.Transactions.Entries);
    }

    private static byte[] ReadAll(LogSegment segment)
    {
        Storage.Files.OpenFile file = segment.Log.Acquire();
        return LogReading.Bytes(new FileRegion(file, 0, segment.Size));
    }

    // Only the last remembered batch survives a restart. Snapshots have one timestamp for it and for a marker after it.
    private static IEnumerable<string> Describe(ProducerStateTable producers) =>
        producers
            .Ordered()
            .Select(static producer =>
                $"{producer.Id} {producer.Epoch} {(producer.Last is { } last ? last with { TimestampMs = 0 } : null)} {producer.TransactionStart} {producer.CoordinatorEpoch} {producer.LastTimestampMs}"
            );
}
