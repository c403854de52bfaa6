using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Records;

/// <summary>
/// Reads the last N selected records of each assigned partition, keeps the newest N of them by timestamp, and leaves the consumer at the
/// end of the partitions.
/// </summary>
internal sealed class LastRecords(Session session, Consumer consumer, IsolationLevel isolation, RecordSelection selection)
{
    private const int Growth = 8;

    private static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(1);

    private List<ConsumedRecord> found = [];

    /// <summary>Reads the newest records before the ends. Partitions that cannot be read are left out.</summary>
    public async Task<IReadOnlyList<ConsumedRecord>> ReadAsync(int count, PartitionEnds ends)
    {
        Dictionary<TopicPartition, long> last = ends.Readable.ToDictionary(static partition => partition, ends.Of);
        Dictionary<TopicPartition, Search> open = (await ListAsync(last.Keys, OffsetSpec.Earliest)).ToDictionary(
            static start => start.Partition,
            start => new Search(start.Offset, last[start.Partition], count)
        );
        Array.ForEach([.. consumer.Assignment], consumer.Pause);

        // Filters, compaction and transaction markers leave gaps, so each round reads a longer range before that of the previous round.
        for (long span = count; !session.Cancellation.IsCancellationRequested; span *= Growth)
        {
            await CloseFinishedAsync(open, count);
            if (open.Count == 0)
                break;
            foreach (TopicPartition stalled in await ReadRangesAsync(open, span, count, ends))
                open.Remove(stalled);
        }

        // Records written in the meantime are read again by the caller.
        foreach ((TopicPartition partition, long end) in last)
            consumer.Seek(partition, end);
        Array.ForEach([.. consumer.Assignment], consumer.Resume);
        return found;
    }

    // Enough matches in one partition say nothing about the others, whose newer matches may lie further from their ends. But the leader
    // knows the first offset that is as new as the oldest record found, and nothing before that offset can replace it.
    private async Task CloseFinishedAsync(Dictionary<TopicPartition, Search> open, int count)
    {
        foreach ((TopicPartition partition, _) in open.Where(static each => each.Value.IsFinished).ToArray())
            open.Remove(partition);
        if (open.Count == 0 || found.Count < count || found[0].TimestampMs is not (>= 0 and var oldestMs))
            return;
        var oldest = DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(oldestMs, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));
        foreach (ListedOffset first in await ListAsync(open.Keys, OffsetSpec.At(oldest)))
        {
            Search search = open[first.Partition];
            search.First = Math.Max(search.First, first.Offset);
            if (first.Offset < 0 || search.IsFinished)
                open.Remove(first.Partition);
        }
    }

    // Returns the partitions whose range could not be read.
    private async Task<TopicPartition[]> ReadRangesAsync(Dictionary<TopicPartition, Search> open, long span, int count, PartitionEnds ends)
    {
        foreach ((TopicPartition partition, Search search) in open)
        {
            consumer.Seek(partition, search.BeginRange(span));
            consumer.Resume(partition);
        }

        TopicPartition[] stalled = await PollRangesAsync(open, count);
        found = Newest(found.Concat(open.Values.SelectMany(static search => search.EndRange())), count);
        if (stalled.Length == 0 || session.Cancellation.IsCancellationRequested)
            return stalled;
        Array.ForEach(stalled, consumer.Pause);
        await ends.LeaveOutLostAsync(consumer, stalled);
        if (stalled.Intersect(ends.Readable).ToArray() is [var slow, ..] all)
            Terminal.Warning(
                $"--last: {slow}{(all.Length > 1 ? " and others" : "")} did not answer in time, so later records may be missing"
            );
        return stalled;
    }

    private async Task<TopicPartition[]> PollRangesAsync(Dictionary<TopicPartition, Search> open, int count)
    {
        HashSet<TopicPartition> reading = [.. open.Keys];
        long progressAt = session.Time.GetTimestamp();
        // A partition that has lost its leader meanwhile must not hold up the others for ever.
        while (
            reading.Count > 0 && !session.Cancellation.IsCancellationRequested && session.Time.GetElapsedTime(progressAt) < session.Timeout
        )
        {
            IReadOnlyList<ConsumedRecord> polled = await consumer.PollAsync(PollTimeout, session.Cancellation);
            selection.OnFetched();
            foreach (ConsumedRecord record in polled)
            {
                Search search = open[record.Partition];
                if (record.Offset < search.To && await selection.IncludesAsync(record) && search.Take(record))
                    found.Add(record);
            }

            if (polled.Count > 0)
                progressAt = session.Time.GetTimestamp();
            if (found.Count > 2 * count + 1000)
                found = Newest(found, count);
            foreach (TopicPartition done in reading.Where(partition => consumer.Position(partition) >= open[partition].To).ToArray())
            {
                reading.Remove(done);
                consumer.Pause(done);
            }
        }

        return [.. reading];
    }

    private async Task<IEnumerable<ListedOffset>> ListAsync(IEnumerable<TopicPartition> partitions, OffsetSpec spec) =>
        (await session.Admin.Partitions.ListOffsetsAsync(partitions, spec, isolation, session.Cancellation)).Where(static each =>
            each.Error == ErrorCode.None
        );

    private static List<ConsumedRecord> Newest(IEnumerable<ConsumedRecord> records, int count) =>
        [
            .. records
                .OrderBy(static record => record.TimestampMs)
                .ThenBy(static record => record.Partition, TopicOrder.Partitions)
                .ThenBy(static record => record.Offset)
                .TakeLast(count),
        ];

    /// <summary>Represents the search for the last matches of one partition, in ranges from its end towards its start.</summary>
    private sealed class Search(long first, long end, int count)
    {
        // Matches that later matches in the same range can still replace.
        private readonly Queue<ConsumedRecord> candidates = new();
        private long from = end;
        private int wanted = count;

        /// <summary>Gets or sets the lowest offset that is worth reading.</summary>
        public long First { get; set; } = first;

        /// <summary>Gets the end of the current range.</summary>
        public long To { get; private set; }

        public bool IsFinished => wanted == 0 || from <= First;

        /// <summary>Moves to the range before the current one, and returns its first offset.</summary>
        public long BeginRange(long span)
        {
            (To, from) = (from, Math.Max(First, from - span));
            return from;
        }

        /// <summary>Notes a match. Returns true if it is certainly among the last ones; otherwise <see cref="EndRange"/> may return it.</summary>
        public bool Take(in ConsumedRecord record)
        {
            bool isCertain = To - record.Offset <= wanted;
            if (isCertain)
                wanted--;
            else
                candidates.Enqueue(record);
            if (candidates.Count > wanted)
                candidates.Dequeue();
            return isCertain;
        }

        /// <summary>Returns the other matches of the range that are among the last ones.</summary>
        public ConsumedRecord[] EndRange()
        {
            ConsumedRecord[] matches = [.. candidates];
            candidates.Clear();
            wanted -= matches.Length;
            return matches;
        }
    }
}
