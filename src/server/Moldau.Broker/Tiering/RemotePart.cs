using Moldau.Broker.Partitions;
using Moldau.Broker.Tiering.Cache;
using Moldau.Broker.Tiering.Objects;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Storage;
using Moldau.Storage.Indexes;
using Moldau.Storage.Tiers;
using Moldau.Tiering;

namespace Moldau.Broker.Tiering;

/// <summary>Reads and searches the records of a partition that are only in the tier. Thread-safe.</summary>
internal sealed class RemotePart(TieredPartition partition) : IRemotePart
{
    // So few segments are searched for aborted transactions to their end, which saves the download of a producer snapshot.
    private const int SpansWalkedMax = 4;

    private readonly ColdReads reads = partition.Services.Reads;

    public long? HighestOffset => partition.View?.Chain.End is { } end ? Math.Min(end, partition.Log.LogEndOffset) - 1 : null;

    public async ValueTask<RemoteRead> ReadAsync(ReadRange range, CancellationToken cancellation)
    {
        long offset = range.From;
        bool withAborted = range.Aborted != AbortedLookup.None;
        ColdBatches batches = new(RecordBytes.Empty, offset);
        bool isHandedOver = false;
        try
        {
            RemoteChain chain = await ChainAsync(cancellation);
            if (offset < chain.FirstAvailable(partition.Log.LogStartOffset, partition.Log.LocalStartOffset))
                return Refused(ErrorCode.OffsetOutOfRange);
            batches = await ReadAsync(chain, range, cancellation);
            IReadOnlyList<AbortedTransaction> aborted =
                withAborted && batches.Records.Length > 0 ? await AbortedAsync(offset, batches.NextOffset, cancellation) : [];
            partition.Counts.Fetches.Succeeded(batches.Records.Length);
            isHandedOver = true;
            return new RemoteRead(ErrorCode.None, batches.Records, aborted);
        }
        catch (TierException failure)
        {
            // Retention may have deleted the segment meanwhile.
            return Refused(offset < partition.Log.LogStartOffset ? ErrorCode.OffsetOutOfRange : Failed(failure));
        }
        finally
        {
            if (!isHandedOver)
                batches.Records.Region?.File.Release();
        }
    }

    public Task<FoundOffset> FindByTimeAsync(long timestampMs, CancellationToken cancellation) =>
        SearchAsync(
            async (spans, start) =>
            {
                foreach (RemoteSpan span in spans.Where(span => span.Segment.MaxTimestampMs >= timestampMs))
                {
                    TimestampedOffset? found = await WatchAsync(
                        span.Segment,
                        reads.Search.ByTimeAsync(span.Segment, timestampMs, Math.Max(start, span.From), cancellation)
                    );
                    if (found?.Offset < span.To)
                        return found;
                }

                return null;
            },
            cancellation
        );

    public Task<FoundOffset> FindLargestTimestampAsync(CancellationToken cancellation) =>
        SearchAsync(
            async (spans, start) =>
            {
                TimestampedOffset? largest = null;
                // The largest timestamp of a segment may belong to a record outside of its span, so that the next one has to be asked too.
                foreach (RemoteSpan span in spans.OrderByDescending(static span => span.Segment.MaxTimestampMs))
                {
                    if (!Outranks(span.Segment.MaxTimestampMs, span.From, largest))
                        break;
                    TimestampedOffset? found = await WatchAsync(
                        span.Segment,
                        reads.Search.LargestAsync(span.Segment, Math.Max(start, span.From), cancellation)
                    );
                    if (found is { } record && record.Offset < span.To && Outranks(record.TimestampMs, record.Offset.Value, largest))
                        largest = record;
                }

                return largest;
            },
            cancellation
        );

    private static bool Outranks(long timestampMs, long offset, TimestampedOffset? largest) =>
        largest is not { } known || timestampMs > known.TimestampMs || (timestampMs == known.TimestampMs && offset < known.Offset.Value);

    private static RemoteRead Refused(ErrorCode error) => new(error, RecordBytes.Empty, []);

    private async ValueTask<RemoteChain> ChainAsync(CancellationToken cancellation)
    {
        TierView view = partition.View ?? await partition.ReadLatestAsync(cancellation);
        return partition.MayLackSegments(view)
            ? throw new TierException("the remote log metadata lacks segments, which are being looked for in the object store")
            : view.Chain;
    }

    // A log that was compacted before it was tiered has offsets without records, also at the end of a segment.
    private async ValueTask<ColdBatches> ReadAsync(RemoteChain chain, ReadRange range, CancellationToken cancellation)
    {
        (long offset, long endOffset, int maxBytes, bool atLeastOneBatch, _) = range;
        for (int i = chain.IndexAfter(offset); i < chain.Spans.Length && chain.Spans[i].From <= offset && offset < endOffset; i++)
        {
            RemoteSpan span = chain.Spans[i];
            RemoteSegment? next =
                i + 1 < chain.Spans.Length && span.To < partition.Log.LocalStartOffset ? chain.Spans[i + 1].Segment : null;
            long end = Math.Min(endOffset, span.To);
            ColdBatches batches = await WatchAsync(
                span.Segment,
                offset,
                offset + 1,
                reads.ReadAsync(span.Segment, offset, end, maxBytes, atLeastOneBatch, next, cancellation)
            );
            if (batches.Records.Length > 0 || !atLeastOneBatch)
                return batches with { NextOffset = Math.Min(batches.NextOffset, end) };
            offset = span.To;
        }

        if (offset >= endOffset)
            return new ColdBatches(RecordBytes.Empty, offset);
        LogReadResult local = await partition.OnDiskAsync(() => partition.Log.Read((Offset)offset, maxBytes, (Offset)endOffset, true));
        return local.Error == ErrorCode.None ? new ColdBatches(local.Records, endOffset) : throw Missing(offset);
    }

    // A transaction is aborted in the segment of its marker, which may be many segments later, also on the disk (KAFKA-17801).
    private async ValueTask<IReadOnlyList<AbortedTransaction>> AbortedAsync(long from, long before, CancellationToken cancellation)
    {
        List<AbortedTransaction> aborted = [];
        while (true)
        {
            long localStart = partition.Log.LocalStartOffset;
            RemoteChain chain = await ChainAsync(cancellation);
            int firstLocal = chain.IndexAfter(localStart);
            for (int i = chain.IndexAfter(from); i < chain.Spans.Length && from < localStart && chain.Spans[i].From <= from; i++)
            {
                RemoteSegment segment = chain.Spans[i].Segment;
                long to = Math.Min(chain.Spans[i].To, localStart);
                if (Collect(await WatchAsync(segment, from, to, reads.AbortedAsync(segment, cancellation)), from, to, before, aborted))
                    return aborted;
                // Without a later abort only the producers tell that no transaction of the range is still open (KAFKA-16780).
                bool mayEnd = firstLocal - i > SpansWalkedMax && to >= before && to > segment.EndOffset;
                if (mayEnd && await WatchAsync(segment, from, to, reads.StableEndAsync(segment, cancellation)) >= before)
                    return aborted;
                from = to;
            }

            if (from < localStart)
                throw Missing(from);
            ErrorCode error = ErrorCode.None;
            IReadOnlyList<AbortedTransaction> local = await partition.OnDiskAsync(() =>
                new LocalPart(partition.Log).AbortedFrom(from, before, out error)
            );
            if (error == ErrorCode.None)
                return [.. aborted, .. local];
            // Otherwise local retention has moved more segments to the tier meanwhile.
            if (error != ErrorCode.OffsetOutOfRange)
                throw new TierException($"the aborted transactions on the disk cannot be read: {error}");
        }
    }

    // Returns whether the list is complete: transactions that are aborted later began at or after the stable offset of this one.
    private static bool Collect(IReadOnlyList<AbortedTransaction> index, long from, long to, long before, List<AbortedTransaction> aborted)
    {
        for (int i = Sorted.Floor(index, from - 1, static each => each.LastOffset) + 1; i < index.Count && index[i].LastOffset < to; i++)
        {
            AbortedTransaction transaction = index[i];
            if (transaction.FirstOffset < before)
                aborted.Add(transaction);
            if (transaction.LastStableOffset >= before)
                return true;
        }

        return false;
    }

    // Only what the disk lacks is searched, so that a search for recent records does not depend on the store.
    private async Task<FoundOffset> SearchAsync(
        Func<IEnumerable<RemoteSpan>, long, Task<TimestampedOffset?>> search,
        CancellationToken cancellation
    )
    {
        try
        {
            while (true)
            {
                (long start, long localStart) = (partition.Log.LogStartOffset, partition.Log.LocalStartOffset);
                if (start >= localStart)
                    return new FoundOffset(ErrorCode.None, null);
                TimestampedOffset? found = await search(
                    (await ChainAsync(cancellation)).After(start).TakeWhile(span => span.From < localStart),
                    start
                );
                if (found is not null || partition.Log.LocalStartOffset == localStart)
                    return new FoundOffset(ErrorCode.None, found);
            }
        }
        catch (TierException failure)
        {
            return new FoundOffset(Failed(failure), null);
        }
    }

    // Has a segment examined if a read that needs some of its offsets meets damage.
    private async ValueTask<T> WatchAsync<T>(RemoteSegment segment, long from, long to, ValueTask<T> read)
    {
        try
        {
            return await read;
        }
        catch (TierException failure) when (SegmentObjects.IsDamage(failure))
        {
            bool isLost = partition.Services.Repair.Suspect(partition, segment, failure, from, to);
            throw new TierException(failure.Message, failure.InnerException) { IsLost = isLost };
        }
    }

    // The clients of ListOffsets do not expect CORRUPT_MESSAGE, so a search names no offsets.
    private ValueTask<TimestampedOffset?> WatchAsync(RemoteSegment segment, Task<TimestampedOffset?> search) =>
        WatchAsync(segment, 0, 0, new ValueTask<TimestampedOffset?>(search));

    private ErrorCode Failed(TierException failure)
    {
        partition.Counts.Fetches.Failed(failure);
        // The examination of the segment reports damage.
        if (!SegmentObjects.IsDamage(failure))
            partition.Services.Failed(failure.IsCacheFull ? TierWork.Caching : TierWork.Reading, partition.Name, failure);
        return failure.IsLost ? ErrorCode.CorruptMessage : ErrorCode.KafkaStorageError;
    }

    private static TierException Missing(long offset) =>
        new(
            $"neither the disk nor tiered storage has offset {offset}. If its segment is lost, "
                + "'moldau topic trim' beyond it lets consumers go on, and deletes all earlier records too"
        );
}
